// Rows as bytes, between the keyspace in memory and live.db. Rows of the table `keys`:
//
//   0  u8   kind                             16  f64  id
//   1  u8   type, as in schema.ts            24  f64  version
//   2  u16  slot                             32  i64  expires_ms, when the flag says so
//   4  u32  length of the name               40  f64  space
//   8  u32  length of the value              48       name, value, zeros up to a multiple of 8
//  12  u32  flags
//
// Rows of elements of collections have other numbers in the same places:
//
//   1  u8   code of the type                 24  f64  collection
//  16  f64  number of the element            40  f64  detail; NaN: none
//
// All integers have the byte order of the machine, little-endian, because rows never leave it. Both
// sides read whole words, so every row begins at a multiple of 8.

/** The file has no row with this id yet. Loaded rows have this kind, too. */
export const insertKind = 1;
/**
 * The row exists: expiry, version and value are new. Name, slot and space never change for an id.
 */
export const updateKind = 2;
/** As `updateKind`, but the value in the file stays. */
export const updateHeadKind = 3;

/** An element that is new or has changed. All elements are loaded in this form. */
export const putElementKind = 4;
export const removeElementKind = 5;
/** All elements of a collection that no longer exists. */
export const dropElementsKind = 6;
/**
 * The collection gets all elements of another one, whose number is in the place of the element's.
 */
export const copyElementsKind = 7;
/** Elements by number, up to the one before `detail`. */
export const removeRangeKind = 8;
/** The summary of elements that have left memory: see cold-range-rows.ts. */
export const coldRangeKind = 9;

export const expiresFlag = 1;
/**
 * The value is not packed here: it is passed separately (`Disk.writeLong`), it was left in the file
 * (`Disk.load`), or it is NULL. Its length is in the head all the same; 0 for NULL.
 */
export const noValueFlag = 2;
/**
 * The value is a number, packed as f64: that of a collection, which its elements have in their
 * rows.
 */
export const numberFlag = 4;
/** The length of a value with `numberFlag`. */
export const numberBytes = 8;

export const rowHeadBytes = 48;

/** Whether a slice of rows is of elements. No slice has both. */
export function isOfElements(rows: Uint8Array): boolean {
  return (rows[0] as number) >= putElementKind;
}

/** The size of a whole row. */
export function rowByteLength(nameLength: number, valueLength: number): number {
  return (rowHeadBytes + nameLength + valueLength + 7) & ~7;
}
