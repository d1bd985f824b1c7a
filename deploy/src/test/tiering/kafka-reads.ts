/** Kafka requests to one broker, for the tests of tiered storage. All concern partition 0 unless stated otherwise. */
import type { KafkaWireClient } from '@stratalog/broker/testing'
import { Fetch, type FetchResponse, kafkaErrorName, ListOffsets, OffsetForLeaderEpoch, Produce } from '@stratalog/kafka'
import { decodeBatchSync, iterateBatches } from '@stratalog/proto/records'

export type FetchedPartition = FetchResponse['responses'][number]['partitions'][number]

export const SPECIAL_TIMESTAMPS = {
  latest: -1,
  earliest: -2,
  max: -3,
  earliestLocal: -4,
  latestTiered: -5,
  pending: -6,
}

/** @returns the batch's offset, or the error's name. */
export async function produce(kafka: KafkaWireClient, topic: string, records: Buffer): Promise<number | string> {
  const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }]
  const { responses } = await kafka.call(Produce, 12, { acks: -1, timeoutMs: 10_000, topicData })
  const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!
  return errorCode === 0 ? baseOffset : kafkaErrorName(errorCode)
}

/** Fetches as a read-committed client, from one offset per topic. */
export async function fetch(
  kafka: KafkaWireClient,
  offsets: Readonly<Record<string, number>>,
  { maxWaitMs = 10_000, minBytes = 1 } = {},
): Promise<FetchedPartition[]> {
  const topics = Object.entries(offsets).map(([topic, fetchOffset]) => {
    return { topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 8e6 }] }
  })
  const { responses } = await kafka.call(Fetch, 12, { maxWaitMs, minBytes, maxBytes: 5e7, isolationLevel: 1, topics })
  return responses.map(({ partitions }) => partitions[0]!)
}

/** Reads up to the last stable offset, and filters aborted records as Kafka's Java consumer does. */
export async function readCommitted(kafka: KafkaWireClient, topic: string, from: number): Promise<number[]> {
  const offsets: number[] = []
  for (let position = from; ;) {
    // A large minimum makes one response collect several reads.
    const [found] = await fetch(kafka, { [topic]: position }, { maxWaitMs: 100, minBytes: 5e7 })
    if (found!.errorCode !== 0) throw new Error(kafkaErrorName(found!.errorCode))
    const upcoming = [...(found!.abortedTransactions ?? [])]
    const aborting = new Set<number | null>()
    for (const { position: at, header } of iterateBatches(found!.records!)) {
      while (upcoming.length > 0 && upcoming[0]!.firstOffset <= header.lastOffset)
        aborting.add(upcoming.shift()!.producerId)
      if (header.control) aborting.delete(header.producerId)
      else if (!header.transactional || !aborting.has(header.producerId)) {
        for (const { offset } of decodeBatchSync(found!.records!, at)) if (offset >= position) offsets.push(offset)
      }
      position = header.lastOffset + 1
    }
    if (position >= found!.lastStableOffset) return offsets
  }
}

export async function listOffset(kafka: KafkaWireClient, topic: string, timestamp: number): Promise<number> {
  const topics = [{ name: topic, partitions: [{ partitionIndex: 0, timestamp }] }]
  const { errorCode, offset } = (await kafka.call(ListOffsets, 11, { replicaId: -1, topics })).topics[0]!.partitions[0]!
  if (errorCode !== 0) throw new Error(kafkaErrorName(errorCode))
  return offset
}

export async function epochEnd(kafka: KafkaWireClient, topic: string, leaderEpoch: number): Promise<number> {
  const topics = [{ topic, partitions: [{ partition: 0, leaderEpoch }] }]
  return (await kafka.call(OffsetForLeaderEpoch, 4, { replicaId: -1, topics })).topics[0]!.partitions[0]!.endOffset
}
