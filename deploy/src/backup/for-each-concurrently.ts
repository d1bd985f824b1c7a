/** Bounded concurrency for the requests of a backup or restore. */
import { mapConcurrently } from '@stratalog/proto'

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
  await mapConcurrently(items, task, countMax)
}
