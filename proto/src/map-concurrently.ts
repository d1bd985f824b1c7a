/** Maps items with an async function and bounded concurrency. */

const DEFAULT_CONCURRENCY = 32

type Task<Item, Result> = (item: Item) => Promise<Result>

/**
 * Runs `task` for each item, at most `concurrency` (default: 32) at a time, and returns the results in the order of the
 * items. After a failure no further task starts, and the promise rejects with that failure once no task is running.
 */
export async function mapConcurrently<Item, Result>(
  items: Iterable<Item>,
  ...rest: [task: Task<Item, Result>] | [concurrency: number, task: Task<Item, Result>]
): Promise<Result[]> {
  const [concurrency, task] = rest.length === 1 ? [DEFAULT_CONCURRENCY, rest[0]] : rest
  const list = [...items]
  const results = new Array<Result>(list.length)
  const failures: unknown[] = []
  const remaining = list.entries()
  const work = async (): Promise<void> => {
    for (const [index, item] of remaining) {
      if (failures.length > 0) return
      try {
        results[index] = await task(item)
      } catch (error) {
        failures.push(error)
      }
    }
  }
  await Promise.all(Array.from({ length: Math.min(concurrency, list.length) }, work))
  if (failures.length > 0) throw failures[0]
  return results
}
