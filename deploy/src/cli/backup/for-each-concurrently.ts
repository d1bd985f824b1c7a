/** Bounded concurrency for the requests of a backup or restore. */

/** Maximum number of concurrent group, topic or queue requests. */
export const REQUESTS_IN_FLIGHT_MAX = 8

/**
 * Runs `task` for each item, at most `countMax` concurrently. Rejects with the first failure, once no task is running.
 */
export async function forEachConcurrently<Item>(
  items: readonly Item[],
  countMax: number,
  task: (item: Item) => Promise<void>,
): Promise<void> {
  const remainingItems = items.values()
  const failures: unknown[] = []
  const work = async (): Promise<void> => {
    for (const item of remainingItems) {
      if (failures.length > 0) return
      try {
        await task(item)
      } catch (error) {
        failures.push(error)
      }
    }
  }
  await Promise.all(Array.from({ length: Math.min(countMax, items.length) }, work))
  if (failures.length > 0) throw failures[0]
}
