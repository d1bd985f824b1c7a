/**
 * Helpers for asserting that an operation does not wait for a timer, without measuring time. The test sets that timer
 * to {@link NEVER_MS}, and awaits the operation with {@link completes}.
 */

/** Longer than any test waits, and within the range of every timeout option. */
export const NEVER_MS = 600_000
/** An operation that takes this long is considered hung. No correct run comes close, even on a busy machine. */
const DEADLINE_MS = 120_000

/** Settles like `operation`, or rejects with `what` in the message if it hangs. */
export async function completes<Result>(operation: Promise<Result>, what: string): Promise<Result> {
  let timer: NodeJS.Timeout | undefined
  const deadline = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${what} did not complete within ${DEADLINE_MS} ms`)), DEADLINE_MS)
  })
  try {
    return await Promise.race([operation, deadline])
  } finally {
    clearTimeout(timer)
  }
}
