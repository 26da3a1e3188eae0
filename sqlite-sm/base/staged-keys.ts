// `holt undo` builds a large value under a temporary key, and renames it when it is complete.

/** Search indexes ignore the keys that begin with it, so that no search finds half a value. */
export const stagedKeyPrefix = 'holt-undo-staging:';
