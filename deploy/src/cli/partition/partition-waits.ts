/** The wait condition of `partition move --wait`. */
import type { AdminClient, PartitionDescription } from '@stratalog/client'
import type { Obstacle, PendingChange } from '../output/waiting.ts'
import { noSuchPartition } from './no-such-partition.ts'
import { describeLag } from './replica-table.ts'

/**
 * Creates the wait condition for a move. The move is complete when the replicas are on the brokers listed in `to`.
 * The condition's result is the broker ids of the replicas, with the preferred leader first.
 */
export function pendingMove(
  admin: AdminClient,
  { topic, partition, to }: { readonly topic: string; readonly partition: number; readonly to: readonly number[] },
): PendingChange<{ readonly replicas: number[] }> {
  const describePartition = async (): Promise<PartitionDescription> => {
    const described = await admin.describePartitions({ topics: [topic] })
    const description = described.find((each) => each.partition === partition)
    if (description === undefined) throw noSuchPartition(topic, partition, described.length)
    return description
  }
  return {
    poll: async () => {
      const { replicas, targetReplicas } = await describePartition()
      const replicaBrokerIds = replicas.map(({ brokerId }) => brokerId)
      return targetReplicas.length === 0 && sameBrokers(replicaBrokerIds, to) ? { replicas: replicaBrokerIds } : null
    },
    explain: async () => whyNotMoved(await describePartition(), to),
  }
}

function whyNotMoved(description: PartitionDescription, to: readonly number[]): Obstacle {
  const { replicas, targetReplicas, leaderId } = description
  const name = `${description.topic}-${description.partition}`
  const currentReplicas = replicas.map(({ brokerId }) => brokerId).join(',')
  if (!sameBrokers(targetReplicas, to)) {
    const reason = `${name} is on ${currentReplicas} and is not moving to ${to.join(',')}: the move was cancelled or changed`
    return { reason, hint: 'run the command again to move it' }
  }
  if (leaderId === null) {
    const hint = `if this lasts, start enough of the brokers ${currentReplicas}: the move then continues automatically`
    return { reason: `${name} has no leader: it is electing one, or no majority of its replicas is up`, hint }
  }
  const laggingReplicas = replicas.filter(({ brokerId, caughtUp }) => to.includes(brokerId) && !caughtUp)
  const offlineBrokerIds = laggingReplicas.filter(({ live }) => !live).map(({ brokerId }) => brokerId)
  if (offlineBrokerIds.length > 0) {
    const hint = `start it: the move then continues automatically; \`stratalog partition move-cancel\` cancels it`
    return {
      reason: `${name} needs a replica on broker ${offlineBrokerIds.join(', ')}, which has not started replicating or is unreachable`,
      hint,
    }
  }
  const lagTexts = laggingReplicas.map(describeLag)
  return { reason: `${name}: ${lagTexts.join(', ') || 'the old replicas are being removed'}`, hint: null }
}

function sameBrokers(left: readonly number[], right: readonly number[]): boolean {
  return left.length === right.length && left.every((brokerId) => right.includes(brokerId))
}
