/**
 * Transfers a broker's leaderships before it stops, so that clients find the next leader without waiting for an
 * election.
 */

import type { Partition } from '../partition/partition.ts'
import { brokerOfNode } from '../replication/raft-ids.ts'
import { sleepOn } from '../runtime/clock.ts'
import type { BrokerContext } from './broker-context.ts'
import { bestSuccessor } from './eligible-leaders.ts'

const CHECK_INTERVAL_MS = 20
/**
 * The election priority for the replicas of a stopping broker. It is the lowest priority at which a replica still
 * campaigns if no other replica does.
 */
const LEAVING_PRIORITY = 1

/** A leadership that this broker transferred, with the epoch in which it led. */
interface Transfer {
  /** The id of the broker that received the leadership. */
  readonly to: number
  readonly leaderEpoch: number
}

/**
 * Resolves when this broker has no transferable leadership left, or after `timeoutMs`.
 *
 * @param servedPartitions the partitions that this broker currently serves.
 * @param mayLead whether a broker is a suitable leader.
 */
export async function transferAllLeaderships(
  { brokerId, clock }: Pick<BrokerContext, 'brokerId' | 'clock'>,
  servedPartitions: () => Iterable<Partition>,
  mayLead: (brokerId: number) => boolean,
  timeoutMs: number,
): Promise<void> {
  const transfers = new Map<Partition, Transfer>()
  /** Brokers that transferred a partition back, which means that they are stopping too. */
  const stopping = new Set<number>()
  const deadlineMs = clock.monotonicMs() + timeoutMs
  /** Starts all possible transfers. Returns true if there was nothing left to transfer. */
  const startTransfers = (): boolean => {
    let count = 0
    for (const partition of servedPartitions()) {
      const { leaderEpoch } = partition.bounds()
      const earlierTransfer = transfers.get(partition)
      if (earlierTransfer !== undefined && earlierTransfer.leaderEpoch < leaderEpoch) stopping.add(earlierTransfer.to)
      const successor = bestSuccessor(partition, brokerId, (id) => mayLead(id) && !stopping.has(id))
      if (successor === null) continue
      partition.setPriority(LEAVING_PRIORITY)
      partition.transferLeadership(successor)
      transfers.set(partition, { to: brokerOfNode(successor), leaderEpoch })
      count++
    }
    return count === 0
  }
  while (!startTransfers() && clock.monotonicMs() < deadlineMs) await sleepOn(clock, CHECK_INTERVAL_MS)
}
