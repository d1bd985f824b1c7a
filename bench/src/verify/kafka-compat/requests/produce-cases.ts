/**
 * Kafka compatibility test cases for Produce, ListOffsets and InitProducerId: which batches a broker accepts, and which
 * errors it returns for the others.
 */
import { Fetch, InitProducerId, ListOffsets, Metadata, Produce } from '@stratalog/kafka'
import { encodeLeaderChange } from '@stratalog/proto/records'
import { withRetries } from '../../../with-retries.ts'
import { RawConnection } from './raw-connection.ts'
import { type RequestCase, type RequestTarget, requestCase } from './request-case.ts'
import { batchOf, createTopic, produce } from './topics.ts'

const TOPIC = 'written'
const TIMEOUT_MS = 10_000
/** A value size that exceeds the topic's limit. */
const LARGE_BYTES = 1_200_000

async function produceAndSummarize(target: RequestTarget, records: Buffer | null, version?: number, acks?: number) {
  const { errorCode, baseOffset, recordErrors } = await produce(target, TOPIC, records, version, acks)
  return { errorCode, hasOffset: baseOffset >= 0, refusedRecords: recordErrors.map(({ batchIndex }) => batchIndex) }
}

/** Allocates an unused producer id. */
async function newProducerId({ connection }: RequestTarget): Promise<number> {
  return withRetries(async () => {
    const { errorCode, producerId } = await connection.call(InitProducerId, 4, { transactionalId: null })
    if (errorCode !== 0) throw new Error(`InitProducerId: ${errorCode}`)
    return producerId
  })
}

type Step = readonly [epoch: number, sequence: number]

/** Sends batches of one record with these epochs and sequences, to a new topic. */
function sequenceCase(name: string, topic: string, steps: readonly Step[], difference?: string): RequestCase {
  return requestCase(
    `idempotent producer: ${name}`,
    async (target) => {
      await createTopic(target, topic)
      const producerId = await newProducerId(target)
      const outcomes = []
      for (const [producerEpoch, baseSequence] of steps) {
        const batch = batchOf(1, { producerId, producerEpoch, baseSequence })
        const { errorCode, baseOffset } = await produce(target, topic, batch)
        outcomes.push({ errorCode, baseOffset })
      }
      return outcomes
    },
    difference,
  )
}

function withChange(batch: Buffer, change: (batch: Buffer) => void): Buffer {
  change(batch)
  return batch
}

const rejectionCases: readonly RequestCase[] = [
  requestCase('acks: 1 and -1 are answered, others refused', async (target) => {
    await createTopic(target, TOPIC, { 'max.message.bytes': '1048588' })
    const outcomes = []
    for (const acks of [1, -1, 2, -2]) outcomes.push(await produceAndSummarize(target, batchOf(1), 9, acks))
    return outcomes
  }),
  requestCase('acks 0: no response is sent', async (target) => {
    using connection = await RawConnection.open(target.address)
    const topicData = [{ name: TOPIC, partitionData: [{ index: 0, records: batchOf(1) }] }]
    connection.send(Produce, 9, { acks: 0, timeoutMs: TIMEOUT_MS, topicData })
    return (await connection.call(Metadata, 4, { topics: [] })).topics
  }),
  requestCase('acks 0: a rejection closes the connection', async ({ address }) => {
    using connection = await RawConnection.open(address)
    const topicData = [{ name: 'no-such-topic', partitionData: [{ index: 0, records: batchOf(1) }] }]
    connection.send(Produce, 9, { acks: 0, timeoutMs: TIMEOUT_MS, topicData })
    return connection.outcome()
  }),
  requestCase('one batch per partition', async (target) => [
    await produceAndSummarize(target, Buffer.concat([batchOf(1), batchOf(1)])),
    await produceAndSummarize(target, Buffer.alloc(0)),
  ]),
  requestCase('a wrong checksum, a control batch, half a batch', async (target) => [
    await produceAndSummarize(
      target,
      withChange(batchOf(2), (batch) => batch.writeUInt8(batch.at(-1)! ^ 1, batch.length - 1)),
    ),
    await produceAndSummarize(
      target,
      encodeLeaderChange({ leaderId: 1, voterIds: [1], grantingVoterIds: [1], timestamp: 5 }),
    ),
    await produceAndSummarize(target, batchOf(2).subarray(0, 70)),
  ]),
  requestCase('a batch that is too large', async (target) =>
    produceAndSummarize(target, batchOf(1, { recordOf: () => ({ key: 'a', value: Buffer.alloc(LARGE_BYTES) }) })),
  ),
  requestCase('records without a key in a compacted topic', async (target) => {
    await createTopic(target, 'compacted', { 'cleanup.policy': 'compact' })
    const { errorCode, recordErrors } = await produce(
      target,
      'compacted',
      batchOf(2, { recordOf: () => ({ value: 'a' }) }),
    )
    return { errorCode, refusedRecords: recordErrors.map(({ batchIndex }) => batchIndex) }
  }),
  requestCase('zstd before version 7, and from it on', async (target) => [
    await produceAndSummarize(target, batchOf(1, { codec: 'zstd' }), 6),
    await produceAndSummarize(target, batchOf(1, { codec: 'zstd' }), 7),
  ]),
  requestCase('a topic or partition that does not exist, by name and by id', async ({ connection }) => {
    const partitionData = [{ index: 0, records: batchOf(1) }]
    const send = async (version: number, topic: object) => {
      const request = { acks: -1, timeoutMs: TIMEOUT_MS, topicData: [{ partitionData, ...topic }] }
      return (await connection.call(Produce, version, request)).responses[0]?.partitionResponses[0]?.errorCode
    }
    return [
      await send(12, { name: 'no-such-topic' }),
      await send(12, { name: TOPIC, partitionData: [{ index: 7, records: batchOf(1) }] }),
      await send(13, { topicId: 'ab'.repeat(16) }),
    ]
  }),
]

const offsetCases: readonly RequestCase[] = [
  requestCase('ListOffsets: the end counts a record that was acknowledged with acks=1', async (target) => {
    await createTopic(target, 'acks-1')
    let staleEndCount = 0
    for (let round = 0; round < 50; round++) {
      const { baseOffset } = await produce(target, 'acks-1', batchOf(1), 9, 1)
      const topics = [{ name: 'acks-1', partitions: [{ partitionIndex: 0, timestamp: -1 }] }]
      const response = await target.connection.call(ListOffsets, 7, { replicaId: -1, topics })
      if (response.topics[0]!.partitions[0]!.offset <= baseOffset) staleEndCount++
    }
    return staleEndCount
  }),
  ...[1, 6, 7, 8, 9, 10, 11].map((version) =>
    requestCase(`ListOffsets ${version}: every position, of records and of an unknown topic`, async (target) => {
      const name = `positions-${version}`
      await createTopic(target, name, {}, 2)
      await produce(target, name, batchOf(3))
      const results = []
      for (const [topic, partitionIndex] of [
        [name, 0],
        [name, 1],
        [name, 2],
        ['no-such-topic', 0],
      ] as const) {
        for (const timestamp of [0, -1, -2, -3, -4, -5, -6, -7]) {
          const topics = [{ name: topic, partitions: [{ partitionIndex, timestamp }] }]
          const response = await target.connection.call(ListOffsets, version, { replicaId: -1, topics })
          const found = response.topics[0]!.partitions[0]!
          results.push(`${partitionIndex} ${timestamp}: ${found.errorCode} ${found.offset >= 0} ${found.timestamp}`)
        }
      }
      return results
    }),
  ),
  requestCase('ListOffsets: a partition that is named twice', async (target) => {
    await createTopic(target, 'twice', {}, 2)
    const partitions = [0, 1, 0].map((partitionIndex) => ({ partitionIndex, timestamp: -1 }))
    const { topics } = await target.connection.call(ListOffsets, 7, {
      replicaId: -1,
      topics: [{ name: 'twice', partitions }],
    })
    return topics[0]!.partitions.map(({ partitionIndex, errorCode }) => [partitionIndex, errorCode])
  }),
]

export const produceCases: readonly RequestCase[] = [
  ...rejectionCases,
  ...offsetCases,
  requestCase('InitProducerId: a producer id without an epoch, and the reverse', async ({ connection }) => {
    const codes = []
    for (const [producerId, producerEpoch] of [
      [5, -1],
      [-1, 5],
    ] as const) {
      codes.push(
        (await connection.call(InitProducerId, 4, { transactionalId: null, producerId, producerEpoch })).errorCode,
      )
    }
    return codes
  }),
  sequenceCase('repeated batches', 'repeated', [
    ...[0, 1, 2, 3, 4, 5].map((sequence) => [0, sequence] as const),
    [0, 5],
    [0, 1],
    [0, 0],
  ]),
  sequenceCase('a gap', 'gap', [
    [0, 0],
    [0, 2],
    [0, 1],
  ]),
  sequenceCase('a higher epoch begins at 0', 'epochs', [
    [0, 0],
    [1, 3],
    [1, 0],
    [0, 1],
    [1, 1],
  ]),
  sequenceCase(
    'a producer that the partition does not know',
    'unknown-producer',
    [
      [0, 40],
      [0, 40],
      [0, 41],
    ],
    'NOT_ENOUGH_REPLICAS, then accepted when it is retried with no earlier batch in between',
  ),
  sequenceCase(
    'the second batch arrives before the first',
    'overtaking',
    [
      [0, 1],
      [0, 0],
      [0, 1],
    ],
    'a batch cannot overtake its predecessor, which Kafka would then reject for ever',
  ),
  requestCase('the sequence wraps to 0 after its greatest value', async (target) => {
    await createTopic(target, 'wrapped')
    const producer = { producerId: await newProducerId(target), producerEpoch: 0 }
    const greatest = batchOf(2, { ...producer, baseSequence: 2 ** 31 - 2 })
    // Stratalog has an unknown producer retry its first batch.
    await produce(target, 'wrapped', greatest)
    const first = await produce(target, 'wrapped', greatest)
    const second = await produce(target, 'wrapped', batchOf(1, { ...producer, baseSequence: 0 }))
    return [first.errorCode, second.errorCode, second.baseOffset]
  }),
  requestCase('what was written is read as the same bytes', async (target) => {
    await createTopic(target, 'same')
    const batch = batchOf(3, { codec: 'gzip' })
    await produce(target, 'same', batch)
    const topics = [{ topic: 'same', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 2 ** 20 }] }]
    const fetched = await target.connection.call(Fetch, 11, { maxWaitMs: 1000, minBytes: 1, topics })
    return fetched.responses[0]?.partitions[0]?.records?.subarray(17).equals(batch.subarray(17))
  }),
]
