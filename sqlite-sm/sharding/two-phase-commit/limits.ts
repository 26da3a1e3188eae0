// Limits of a command or transaction over several groups, which base ports enforce.

/**
 * Leaders go through the keys several times without a pause, and their followers must not miss them
 * for long.
 */
export const crossGroupKeysMax = 100_000;
/** Each is copied several times without a pause. As many as one command may have. */
export const crossGroupArgumentsMax = 1024 * 1024;
