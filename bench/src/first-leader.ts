/** Finds the leader of a topic's first partition, which has none for a moment while its leadership moves. */
import { retried } from './retried.ts'

/** @param leaders by partition; null = it has none. */
export function firstLeader<Server>(
  topic: string,
  leaders: () => Promise<readonly (Server | null)[]>,
): Promise<Server> {
  return retried(async () => {
    const [leader = null] = await leaders()
    if (leader === null) throw new Error(`partition 0 of ${topic} has no leader`)
    return leader
  })
}
