// What writes and events do to a key, according to the manual. It uses no code of Holt.

/** The fields of a stream entry. */
export type FeedEvent = Readonly<Record<string, string>>;

type Fields = Readonly<Record<string, string>>;

/** Undefined if the key does not exist. A string has the single field ''. */
export type State = { readonly fields: Fields; readonly expires: boolean } | undefined;

export interface Change {
  /** Its event has one of these names. */
  readonly events: readonly string[];
  readonly apply: (before: State) => State;
}

/** The only field of a hash that expires, which it always does. */
export const expiringField = 'soon';

export const expiries: readonly Change[] = [
  { events: ['expired'], apply: (state) => (state?.expires ? undefined : state) },
  { events: ['hexpired', 'expired'], apply: (state) => withoutField(state, expiringField) },
];

export function withField(state: State, name: string, value: string): State {
  return { fields: { ...state?.fields, [name]: value }, expires: state?.expires ?? false };
}

export function withoutField(state: State, name: string): State {
  if (state?.fields[name] === undefined) return state;
  const { [name]: _, ...fields } = state.fields;
  return Object.keys(fields).length === 0 ? undefined : { ...state, fields };
}

/** Equal for equal states. */
export function textOf(state: State): string {
  if (state === undefined) return 'nothing';
  return sorted(state.fields) + (state.expires ? ' with an expiry' : '');
}

/** What a reader does to keep a copy. */
export function applyEvent(state: State, event: FeedEvent): State {
  if (event.op === 'delete') return undefined;
  const fields = { ...('partial' in event && state?.fields), ...fieldsOf(event, 'new') };
  for (const name of Object.keys(fieldsOf(event, 'removed'))) delete fields[name];
  return { fields, expires: 'expires' in event };
}

/** Whether the event reports exactly this change. */
export function describes(event: FeedEvent, before: State, after: State): boolean {
  const existing = after ?? before;
  if (existing === undefined) return false;
  const isListed = (name: string): boolean =>
    !('partial' in event) || `new:${name}` in event || `removed:${name}` in event;
  const old = Object.entries(before?.fields ?? {}).filter(([name]) => isListed(name));
  return (
    event.op === (after === undefined ? 'delete' : before === undefined ? 'create' : 'update') &&
    event.type === ('' in existing.fields ? 'string' : 'hash') &&
    sorted(fieldsOf(event, 'old')) === sorted(Object.fromEntries(old)) &&
    textOf(applyEvent(before, event)) === textOf(after)
  );
}

function fieldsOf(event: FeedEvent, side: 'old' | 'new' | 'removed'): Fields {
  const pairs = Object.entries(event).filter(([name]) => name.split(':')[0] === side);
  return Object.fromEntries(pairs.map(([name, value]) => [name.slice(side.length + 1), value]));
}

function sorted(fields: Fields): string {
  return JSON.stringify(fields, Object.keys(fields).sort());
}
