/** Administrative operations that clients must not notice: moving leaderships and replicas, and draining brokers. */
import { setTimeout as sleep } from 'node:timers/promises'
import { isStratalogError } from '@stratalog/client'
import { type FaultContext, type FaultKind, pick, shuffled } from './fault.ts'

const CALM = { holdMsMin: 500, holdMsMax: 4000 } as const
const CALL = { timeoutMs: 10_000 } as const
const PATIENCE_MS = 30_000
const REPLICA_COUNT = 3

export const MEMBERSHIP_FAULTS = {
  transfer: {
    ...CALM,
    text: 'leaderships transferred to other brokers, three in a row',
    brokersMin: 3,
    begin: async ({ cluster, partitions, random }) => {
      const moves: string[] = []
      for (const { topic, partition } of shuffled(random, partitions).slice(0, 3)) {
        const replicas = await replicasOf(topic, partition, cluster)
        const to = pick(random, replicas)
        const refusal = await operate(() => cluster.client.admin.transferLeader(topic, partition, to, CALL))
        moves.push(`${topic}-${partition} to ${to}${refusal}`)
      }
      return { detail: moves.join(', '), end: async () => {} }
    },
  },
  drain: {
    ...CALM,
    text: 'a broker put into maintenance, stopped, started and returned to service',
    brokersMin: 3,
    begin: async ({ cluster, random }) => {
      const broker = pick(random, cluster.brokers)
      const { admin } = cluster.client
      const refusal = await operate(() => admin.drainBroker(broker.brokerId, {}, CALL))
      const isStopped = random() < 0.5
      if (isStopped) await broker.stop()
      const end = async (): Promise<void> => {
        await broker.start()
        const stuck = await operate(() => admin.drainBroker(broker.brokerId, { undo: true }, CALL))
        if (stuck !== '') throw new Error(`${broker.name} could not be returned to service${stuck}`)
      }
      return { detail: `${broker.name}${refusal}${isStopped ? ', stopped' : ''}`, end }
    },
  },
  move: {
    ...CALM,
    text: 'a partition moved to other brokers',
    brokersMin: REPLICA_COUNT + 1,
    begin: async ({ cluster, partitions, random }) => {
      const { topic, partition } = pick(random, partitions)
      const replicas = shuffled(random, cluster.ids).slice(0, REPLICA_COUNT)
      const move = { topic, partition, replicas }
      const refusal = await operate(() => cluster.client.admin.movePartition(move, CALL))
      return { detail: `${topic}-${partition} to ${replicas.join(' ')}${refusal}`, end: async () => {} }
    },
  },
  'move-cancelled': {
    ...CALM,
    text: 'a partition moved to other brokers, and the move cancelled',
    brokersMin: REPLICA_COUNT + 1,
    holdMsMin: 0,
    holdMsMax: 300,
    begin: async ({ cluster, partitions, random }) => {
      const { topic, partition } = pick(random, partitions)
      const replicas = shuffled(random, cluster.ids).slice(0, REPLICA_COUNT)
      const { admin } = cluster.client
      const refusal = await operate(() => admin.movePartition({ topic, partition, replicas }, CALL))
      const end = async (): Promise<void> => {
        // Rejected if the move has already finished.
        await operate(() => admin.cancelMove(topic, partition, CALL))
      }
      return { detail: `${topic}-${partition} to ${replicas.join(' ')}${refusal}`, end }
    },
  },
} as const satisfies Record<string, FaultKind>

async function replicasOf(topic: string, partition: number, cluster: FaultContext['cluster']): Promise<number[]> {
  const [metadata] = await cluster.client.admin.describeTopics([topic], CALL)
  return [...(metadata?.partitions.find((each) => each.partition === partition)?.replicas ?? cluster.ids)]
}

/**
 * Retries until the operation succeeds (returns '') or is rejected permanently (returns the reason). A cluster that has
 * not recovered yet may reject it temporarily.
 */
async function operate(operation: () => Promise<unknown>): Promise<string> {
  const deadlineMs = performance.now() + PATIENCE_MS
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
