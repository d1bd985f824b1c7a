/**
 * The fault `scattered-flips`: corrupts a different committed batch on several replicas of one partition, up to all of
 * them. Every batch keeps an intact copy, so the replicas must repair each other without being rebuilt.
 */
import { RECORD_BATCH_OVERHEAD_BYTES } from '@stratalog/proto/records'
import type { Random } from 'raft-ts/testing'
import { COMPACTED_TOPIC } from './compacted-ledger.ts'
import { storedBatches } from './flipped-bits.ts'
import { groupOf } from './observer.ts'
import type { SimBroker } from './sim-broker.ts'
import type { SimCluster } from './sim-cluster.ts'

/** The corrupt batches are chosen from this many of the newest ones half of the time, so that they are neighbours. */
const NEWEST_BATCH_COUNT = 5

/** Returns whether the fault had an effect. */
export function flipScatteredBits(cluster: SimCluster, random: Random): boolean {
  const brokers = [...cluster.brokers.values()]
  if (!brokers.every((broker) => broker.isHealthy())) return false
  const partitions = [...random.pick(brokers).partitions()].filter(({ topic }) => topic !== COMPACTED_TOPIC)
  const group = groupOf(random.pick(partitions))
  const replicas = brokers.flatMap((broker) =>
    [...broker.partitions()].filter((each) => groupOf(each) === group).map((partition) => ({ broker, partition })),
  )
  const endOffset = Math.min(
    ...replicas.map(({ broker, partition }) => Math.min(partition.committedEnd, broker.durableFlushedEnd(group))),
  )
  // The last batch is excluded: without a later batch or a recovery point, nothing reveals a corrupt epoch in it.
  const batchesOf = (broker: SimBroker) =>
    storedBatches(broker.disk, broker.directoryOf(group)!, endOffset).slice(0, -1)
  if (endOffset === 0 || replicas.length < 2) return false
  const offsets = batchesOf(replicas[0]!.broker).map(({ baseOffset }) => baseOffset)
  const candidates = random.shuffled(random.chance(0.5) ? offsets : offsets.slice(-NEWEST_BATCH_COUNT))
  if (candidates.length < replicas.length) return false
  for (const [index, { broker }] of random.shuffled(replicas).entries()) {
    const batch = batchesOf(broker).find(({ baseOffset }) => baseOffset === candidates[index])
    if (batch === undefined || (index > 0 && random.chance(0.2))) continue
    const byte = random.below(random.chance(0.5) ? RECORD_BATCH_OVERHEAD_BYTES : batch.sizeBytes)
    broker.flipBit(group, batch.path, batch.position + byte, random.below(8), 'repairable')
    if (random.chance(0.5)) continue
    broker.kill()
    cluster.world.after(random.below(3000), () => broker.start())
  }
  return true
}
