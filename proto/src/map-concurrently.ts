/** Maps items with an async function and bounded concurrency. */

const DEFAULT_CONCURRENCY = 32

/**
 * Runs `task` for each item, at most `concurrency` at a time, and returns the results in the order of the items. After a
 * failure no further task starts, and the promise rejects with that failure once no task is running.
 */
export async function mapConcurrently<Item, Result>(
  items: readonly Item[],
  task: (item: Item) => Promise<Result>,
  concurrency: number = DEFAULT_CONCURRENCY,
): Promise<Result[]> {
  const results = new Array<Result>(items.length)
  const failures: unknown[] = []
  const remaining = items.entries()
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
  await Promise.all(Array.from({ length: Math.min(concurrency, items.length) }, work))
  if (failures.length > 0) throw failures[0]
  return results
}
