// What is shown is in the fragment of the address, so links and the back button work.

type Name = 'view' | 'db' | 'pattern' | 'type' | 'key' | 'path' | 'index' | 'prefix' | 'token';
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
  return linkTo({ ...currentRoute(), ...changes });
}
