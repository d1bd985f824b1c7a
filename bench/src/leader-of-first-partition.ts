/** Finds the leader of a topic's first partition. Retries, because a partition has no leader during an election. */
import { withRetries } from './with-retries.ts'

/** @param leaders returns the leader of each partition, or null for a partition without a leader */
export function leaderOfFirstPartition<Server>(
  topic: string,
  leaders: () => Promise<readonly (Server | null)[]>,
): Promise<Server> {
  return withRetries(async () => {
    const [leader = null] = await leaders()
    if (leader === null) throw new Error(`partition 0 of ${topic} has no leader`)
    return leader
  })
}
