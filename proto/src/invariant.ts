/**
 * Assertions that are always on, in production too.
 *
 * After a broken invariant, the process's data can no longer be trusted. The error is never converted into a response:
 * it stops the partition or the process.
 */

export class InvariantError extends Error {
  override readonly name = 'InvariantError'
}

/**
 * @param detail the message, or a function that builds it. The function runs only on failure, which suits hot paths.
 */
export function invariant(condition: boolean, detail: string | (() => string)): asserts condition {
  if (!condition) throw new InvariantError(typeof detail === 'string' ? detail : detail())
}
