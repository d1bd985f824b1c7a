/** Finds the ends of partitions that include all committed records, which an open transaction can hide. */
import { type Client, delay } from '@stratalog/client'
import type { TopicPartition } from '@stratalog/proto'

type Offsets = Awaited<ReturnType<Client['admin']['listOffsets']>>

const TRANSACTION_POLL_MS = 50

/** Returns the offsets in order. Errors: those of `listOffsets`, and of any partition. */
export async function latestOffsets(
  { admin }: Client,
  partitions: readonly TopicPartition[],
  signal: AbortSignal,
): Promise<Offsets> {
  const queries = partitions.map(({ topic, partition }) => ({ topic, partition, position: 'latest' as const }))
  const ends = await admin.listOffsets(queries, { signal })
  for (const { error } of ends) if (error !== null) throw error
  return ends
}

/** Like {@link latestOffsets}, but waits for the transactions that are open now. */
export async function settledOffsets(
  client: Client,
  partitions: readonly TopicPartition[],
  signal: AbortSignal,
): Promise<Offsets> {
  const first = await latestOffsets(client, partitions, signal)
  let ends = first
  while (ends.some(({ lastStableOffset = Infinity }, index) => lastStableOffset < first[index]!.highWatermark)) {
    await delay(TRANSACTION_POLL_MS, signal)
    ends = await latestOffsets(client, partitions, signal)
  }
  return ends
}
