/** Administrative operations that clients must not notice: moving leaderships and replicas, and draining brokers. */
import { setTimeout as sleep } from 'node:timers/promises'
import { isStratalogError } from '@stratalog/client'
import { type FaultContext, type FaultKind, pick, shuffled } from './fault.ts'

const DEFAULT_DURATION = { holdMsMin: 500, holdMsMax: 4000 } as const
const CALL_OPTIONS = { timeoutMs: 10_000 } as const
const RETRY_TIMEOUT_MS = 30_000
const REPLICA_COUNT = 3

export const MEMBERSHIP_FAULTS = {
  transfer: {
    ...DEFAULT_DURATION,
    text: 'leaderships transferred to other brokers, three in a row',
    brokersMin: 3,
    begin: async ({ cluster, partitions, random }) => {
      const moves: string[] = []
      for (const { topic, partition } of shuffled(random, partitions).slice(0, 3)) {
        const replicas = await replicasOf(topic, partition, cluster)
        const to = pick(random, replicas)
        const rejectionText = await retryOperation(() =>
          cluster.client.admin.transferLeader(topic, partition, to, CALL_OPTIONS),
        )
        moves.push(`${topic}-${partition} to ${to}${rejectionText}`)
      }
      return { detail: moves.join(', '), end: async () => {} }
    },
  },
  drain: {
    ...DEFAULT_DURATION,
    text: 'a broker put into maintenance, stopped, started and returned to service',
    brokersMin: 3,
    begin: async ({ cluster, random }) => {
      const broker = pick(random, cluster.brokers)
      const { admin } = cluster.client
      const rejectionText = await retryOperation(() => admin.drainBroker(broker.brokerId, {}, CALL_OPTIONS))
      const shouldStop = random() < 0.5
      if (shouldStop) await broker.stop()
      const end = async (): Promise<void> => {
        await broker.start()
        const undoRejection = await retryOperation(() =>
          admin.drainBroker(broker.brokerId, { undo: true }, CALL_OPTIONS),
        )
        if (undoRejection !== '') throw new Error(`${broker.name} could not be returned to service${undoRejection}`)
      }
      return { detail: `${broker.name}${rejectionText}${shouldStop ? ', stopped' : ''}`, end }
    },
  },
  move: {
    ...DEFAULT_DURATION,
    text: 'a partition moved to other brokers',
    brokersMin: REPLICA_COUNT + 1,
    begin: async ({ cluster, partitions, random }) => {
      const { topic, partition } = pick(random, partitions)
      const replicas = shuffled(random, cluster.ids).slice(0, REPLICA_COUNT)
      const move = { topic, partition, replicas }
      const rejectionText = await retryOperation(() => cluster.client.admin.movePartition(move, CALL_OPTIONS))
      return { detail: `${topic}-${partition} to ${replicas.join(' ')}${rejectionText}`, end: async () => {} }
    },
  },
  'move-cancelled': {
    ...DEFAULT_DURATION,
    text: 'a partition moved to other brokers, and the move cancelled',
    brokersMin: REPLICA_COUNT + 1,
    holdMsMin: 0,
    holdMsMax: 300,
    begin: async ({ cluster, partitions, random }) => {
      const { topic, partition } = pick(random, partitions)
      const replicas = shuffled(random, cluster.ids).slice(0, REPLICA_COUNT)
      const { admin } = cluster.client
      const rejectionText = await retryOperation(() =>
        admin.movePartition({ topic, partition, replicas }, CALL_OPTIONS),
      )
      const end = async (): Promise<void> => {
        // Rejected if the move has already finished.
        await retryOperation(() => admin.cancelMove(topic, partition, CALL_OPTIONS))
      }
      return { detail: `${topic}-${partition} to ${replicas.join(' ')}${rejectionText}`, end }
    },
  },
} as const satisfies Record<string, FaultKind>

async function replicasOf(topic: string, partition: number, cluster: FaultContext['cluster']): Promise<number[]> {
  const [metadata] = await cluster.client.admin.describeTopics([topic], CALL_OPTIONS)
  return [...(metadata?.partitions.find((each) => each.partition === partition)?.replicas ?? cluster.ids)]
}

/**
 * Retries an operation, because a cluster that has not recovered yet may reject it temporarily.
 * @returns '' on success; otherwise a suffix for the fault's description that names the final error.
 */
async function retryOperation(operation: () => Promise<unknown>): Promise<string> {
  const deadlineMs = performance.now() + RETRY_TIMEOUT_MS
  for (;;) {
    try {
      await operation()
      return ''
    } catch (error) {
      if (!isStratalogError(error)) throw error
      if (!error.retriable || performance.now() > deadlineMs) return ` (refused: ${error.code})`
      await sleep(200)
    }
  }
}
