// The values of Lua 5.1.
//
//   nil → undefined   boolean, number → themselves   string → a string of characters below 256
//   table, function, thread, userdata → a LuaObject
//
// A string of Lua is a string of bytes, so each character here is one byte ('latin1').

export type TypeName =
  'nil' | 'boolean' | 'number' | 'string' | 'table' | 'function' | 'thread' | 'userdata';

/** A value that has an identity. */
export abstract class LuaObject {
  abstract readonly typeName: 'table' | 'function' | 'thread' | 'userdata';
}

export type Value = undefined | boolean | number | string | LuaObject;

export function typeNameOf(value: Value): TypeName {
  if (value === undefined) return 'nil';
  return typeof value === 'object' ? value.typeName : (typeof value as 'number');
}

/** Everything but nil and false is true. */
export function isTrue(value: Value): boolean {
  return value !== undefined && value !== false;
}
