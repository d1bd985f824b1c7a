/**
 * Assertions that stay on in production.
 *
 * A broken invariant means that this replica's log can no longer be trusted. The caller must stop the group instead of
 * catching the error and continuing. Invalid *input* never throws; it is rejected with a typed result.
 */

export class RaftInvariantError extends Error {
  override readonly name = 'RaftInvariantError'
}

/**
 * Throws {@link RaftInvariantError} unless `condition` holds.
 *
 * @param detail the message, or a function that builds it on failure, so that the hot path builds no strings.
 */
export function invariant(condition: boolean, detail: string | (() => string)): asserts condition {
  if (!condition) throw new RaftInvariantError(typeof detail === 'string' ? detail : detail())
}
