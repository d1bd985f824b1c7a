/**
 * Assertions that are always on, in production too.
 *
 * After a broken invariant, the process's data can no longer be trusted. The error is never converted into a response:
 * it stops the partition or the process.
 */

export class InvariantError extends Error {
  override readonly name = 'InvariantError'
}

/** @param detail text, or a function that makes it only on failure, so that hot paths build no strings. */
export function invariant(condition: boolean, detail: string | (() => string)): asserts condition {
  if (!condition) throw new InvariantError(typeof detail === 'string' ? detail : detail())
}
