// The steps that memory and library functions cost a script. Replicas must end a script at the same
// point, so a released price never changes.

export const prices = {
  /** Of new memory. */
  bytesPerStep: 64,
  largeBytesPerStep: 16,
  /** An error that `pcall` or `xpcall` catches. */
  error: 50,
  decodedJsonEscape: 20,
  encodedJsonEscape: 20,
  /** Each conversion of `string.format`. */
  format: 20,
  /** The digits of a fraction take longer. */
  fraction: 100,
} as const;
