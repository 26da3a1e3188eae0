// What is shown is in the fragment of the address, so links, reloads and the back button work.

/** Each name, with those whose values lose their meaning when it changes. */
const dependents = {
  view: [],
  db: [],
  token: [],
  prefix: [],
  pattern: ['page', 'scan'],
  type: ['page', 'scan'],
  /** How many key names the list of keys reads. */
  scan: ['page'],
  /** The page of the view's list: of keys, streams or hits. */
  page: [],
  key: ['path', 'part', 'format', 'near'],
  path: ['part'],
  /** The page of a value. */
  part: [],
  format: [],
  index: ['query', 'near', 'field', 'page', 'failed'],
  query: ['page'],
  /** A vector, or the document or element whose vector is meant. */
  near: ['part'],
  field: [],
  /** The page of an index's failed documents, once they are listed. */
  failed: [],
} as const;

type Name = keyof typeof dependents;
export type Route = { readonly [name in Name]?: string | undefined };

export function currentRoute(): Route {
  return Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
}

export function currentDatabase(): number {
  return Number(currentRoute().db ?? 0);
}

/** The address of a view in the current database. */
export function linkTo(route: Route): string {
  const entries = Object.entries({ db: currentRoute().db, ...route });
  const given = entries.filter(([, value]) => value !== undefined) as string[][];
  return `#${new URLSearchParams(given)}`;
}

/** The address of the current view with some changes. */
export function linkWith(changes: Route): string {
  const outdated = (Object.keys(changes) as Name[]).flatMap<Name>((name) => dependents[name]);
  const cleared = Object.fromEntries(outdated.map((name) => [name, undefined]));
  return linkTo({ ...currentRoute(), ...cleared, ...changes });
}

/** The cursors that lead to the current page of a list, and a function that turns the page. */
export type Trail = readonly [cursors: string[], turnTo: (cursors: string[]) => void];

export function trailIn(name: 'page' | 'part' | 'failed'): Trail {
  const turnTo = (cursors: string[]): void => {
    const list = new URLSearchParams(cursors.map((cursor) => ['at', cursor]));
    location.assign(linkWith({ [name]: `${list}` }));
  };
  return [new URLSearchParams(currentRoute()[name]).getAll('at'), turnTo];
}
