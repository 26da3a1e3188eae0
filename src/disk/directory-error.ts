/** The fault of a data directory, with advice for the operator. */
export class DirectoryError extends Error {
  override name = 'DirectoryError';
}
