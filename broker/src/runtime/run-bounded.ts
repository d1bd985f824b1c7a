/**
 * Calls `task` for every item, at most `concurrencyMax` concurrently. After a failure, starts no more tasks, waits for
 * those in flight, and then rejects with the error of a failed task.
 */

export async function runBounded<T>(
  items: Iterable<T>,
  concurrencyMax: number,
  task: (item: T) => Promise<void>,
): Promise<void> {
  const iterator = items[Symbol.iterator]()
  let hasFailed = false
  const worker = async (): Promise<void> => {
    for (let next = iterator.next(); !next.done && !hasFailed; next = iterator.next()) {
      try {
        await task(next.value)
      } catch (error) {
        hasFailed = true
        throw error
      }
    }
  }
  const workers = await Promise.allSettled(Array.from({ length: concurrencyMax }, worker))
  for (const result of workers) if (result.status === 'rejected') throw result.reason
}
