/** Ends a search. The client gets the message, after `ERR`. */
export class QueryError extends Error {
  override readonly name = 'QueryError';
}
