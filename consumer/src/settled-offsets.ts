/** Finds the ends of partitions that include all committed records, which an open transaction can hide. */
import { type Client, delay } from '@stratalog/client'
import type { TopicPartition } from '@stratalog/proto'

type Offsets = Awaited<ReturnType<Client['admin']['listOffsets']>>

const TRANSACTION_POLL_MS = 50

/** Waits for the transactions that are open now, and returns the offsets in order. Errors: those of `listOffsets`. */
export async function settledOffsets(
  { admin }: Client,
  partitions: readonly TopicPartition[],
  signal: AbortSignal,
): Promise<Offsets> {
  const queries = partitions.map(({ topic, partition }) => ({ topic, partition, position: 'latest' as const }))
  for (let first: Offsets | null = null; ; await delay(TRANSACTION_POLL_MS, signal)) {
    const ends = await admin.listOffsets(queries, { signal })
    for (const { error } of ends) if (error !== null) throw error
    first ??= ends
    if (ends.every(({ lastStableOffset = Infinity }, index) => lastStableOffset >= first![index]!.highWatermark))
      return ends
  }
}
