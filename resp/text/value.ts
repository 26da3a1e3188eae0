// A reply as a client receives it, with its type. Numbers stay text, so they keep all their digits.

export type Value =
  | { readonly type: 'null' }
  | { readonly type: 'bulk' | 'status' | 'error' | 'verbatim'; readonly bytes: Uint8Array }
  | { readonly type: 'integer' | 'double' | 'bignum' | 'boolean'; readonly text: string }
  | Aggregate;

export interface Aggregate {
  readonly type: 'array' | 'set' | 'push' | 'map';
  /** In a map, keys and values alternate. */
  readonly items: Value[];
}

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export function decode(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

/** Empty for null and aggregates. */
export function textOf(value: Value | undefined): string {
  if (value === undefined) return '';
  if ('bytes' in value) return decode(value.bytes);
  return 'text' in value ? value.text : '';
}

/** Empty for anything but an aggregate. */
export function itemsOf(value: Value | undefined): Value[] {
  return value !== undefined && 'items' in value ? value.items : [];
}
