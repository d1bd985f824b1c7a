/**
 * Cases that compare Stratalog's responses to Fetch, ListOffsets and OffsetForLeaderEpoch with Kafka's: the returned
 * batches, the reported end offsets, and the errors when nothing can be read.
 */
import {
  type Draft,
  Fetch,
  type FetchRequest,
  ListOffsets,
  OffsetForLeaderEpoch,
  type OffsetForLeaderEpochRequest,
} from '@stratalog/kafka'
import { iterateBatches } from '@stratalog/proto/records'
import { sessionCases } from './fetch-session-cases.ts'
import { type RequestCase, type RequestTarget, requestCase } from './request-case.ts'
import { batchOf, createTopic, produce } from './topics.ts'

const TOPIC = 'read'
const BATCH_COUNT = 3
const RECORDS_PER_BATCH = 4
const END_OFFSET = BATCH_COUNT * RECORDS_PER_BATCH
const PARTITION_BYTES = 2 ** 20
const UNKNOWN_TOPIC_ID = 'ab'.repeat(16)

type Partition = Draft<FetchRequest['topics'][number]['partitions'][number]>

type EpochPartition = Draft<OffsetForLeaderEpochRequest['topics'][number]['partitions'][number]>

interface FetchSpec extends Partition {
  readonly version?: number
  readonly request?: Draft<FetchRequest>
  readonly topic?: string
}

/** Fetches from partition 0. Returns the base offsets of the batches, and the partition's end offsets. */
async function fetchSummary(
  { connection }: RequestTarget,
  { version = 11, request = {}, topic = TOPIC, ...partition }: FetchSpec,
) {
  const partitions = [{ partition: 0, partitionMaxBytes: PARTITION_BYTES, ...partition }]
  const query = { maxWaitMs: 100, minBytes: 1, topics: [{ topic, partitions }], ...request }
  const { errorCode, sessionId, responses } = await connection.call(Fetch, version, query)
  const found = responses[0]?.partitions[0]
  if (found === undefined) return { errorCode, sessionId }
  const { highWatermark, lastStableOffset, logStartOffset, abortedTransactions, preferredReadReplica } = found
  const batches = [...iterateBatches(found.records ?? Buffer.alloc(0))].map(({ header }) => header.baseOffset)
  const ends = { highWatermark, lastStableOffset, logStartOffset, preferredReadReplica }
  // With an error, Kafka returns either an empty list of aborted transactions or null.
  const aborted = found.errorCode === 0 ? { abortedTransactions } : {}
  return { errorCode, partitionError: found.errorCode, batches, ...ends, ...aborted }
}

async function listOffset(
  { connection }: RequestTarget,
  timestamp: number,
  version = 7,
  isolationLevel = 0,
  topic = TOPIC,
) {
  const topics = [{ name: topic, partitions: [{ partitionIndex: 0, timestamp }] }]
  const response = await connection.call(ListOffsets, version, { replicaId: -1, isolationLevel, topics })
  const found = response.topics[0]?.partitions[0]
  return [found?.errorCode, found?.offset, found?.timestamp]
}

/** Calls `call` for each item sequentially, and returns the results. */
async function mapSequentially<Item, Result>(
  items: readonly Item[],
  call: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results = []
  for (const item of items) results.push(await call(item))
  return results
}

const basicFetchCases: readonly RequestCase[] = [
  requestCase('Fetch in its versions', async (target) => {
    await createTopic(target, TOPIC)
    for (let batch = 0; batch < BATCH_COUNT; batch++) await produce(target, TOPIC, batchOf(RECORDS_PER_BATCH))
    return mapSequentially([4, 5, 7, 11, 12], (version) => fetchSummary(target, { version, fetchOffset: 0 }))
  }),
  requestCase('an offset inside a batch gets the whole batch', (target) => fetchSummary(target, { fetchOffset: 6 })),
  requestCase('the first batch is returned even if it exceeds the limit', async (target) => [
    await fetchSummary(target, { fetchOffset: 0, partitionMaxBytes: 1 }),
    await fetchSummary(target, { fetchOffset: 0, request: { maxBytes: 1 } }),
  ]),
  requestCase('at the end, beyond it and below the beginning', (target) =>
    mapSequentially([END_OFFSET, END_OFFSET + 1, -1, -5], (fetchOffset) => fetchSummary(target, { fetchOffset })),
  ),
  requestCase('committed records only', (target) =>
    fetchSummary(target, { fetchOffset: 0, request: { isolationLevel: 1 } }),
  ),
  requestCase('an epoch that is higher than the leader knows', (target) =>
    fetchSummary(target, { fetchOffset: 0, currentLeaderEpoch: 1000 }),
  ),
  requestCase('a topic or partition that does not exist, by name and by id', async (target) => {
    const partitions = [{ partition: 0, partitionMaxBytes: PARTITION_BYTES }]
    const byId = { topics: [{ topicId: UNKNOWN_TOPIC_ID, partitions }] }
    return [
      await fetchSummary(target, { topic: 'no-such-topic' }),
      await fetchSummary(target, { partition: 7 }),
      await fetchSummary(target, { version: 13, request: byId }),
    ]
  }),
  requestCase('sessions: an epoch without a session, a session that does not exist', async (target) => [
    await fetchSummary(target, { request: { sessionId: 0, sessionEpoch: 5 } }),
    await fetchSummary(target, { request: { sessionId: 12_345, sessionEpoch: 1 } }),
  ]),
  requestCase('a fetch at the end waits for max_wait_ms', async (target) => {
    const startedMs = performance.now()
    await fetchSummary(target, { fetchOffset: END_OFFSET, request: { maxWaitMs: 700 } })
    return performance.now() - startedMs >= 690
  }),
]

const validationCases: readonly RequestCase[] = [
  requestCase('Fetch with extreme limits', (target) =>
    mapSequentially<FetchSpec, unknown>(
      [
        { partitionMaxBytes: 0 },
        { request: { maxBytes: 0 } },
        { request: { minBytes: -1, maxWaitMs: -1 } },
        { request: { minBytes: 2 ** 31 - 1 } },
      ],
      (spec) => fetchSummary(target, { fetchOffset: 0, ...spec }),
    ),
  ),
  requestCase(
    'Fetch with a negative byte limit',
    (target) =>
      mapSequentially<FetchSpec, unknown>([{ partitionMaxBytes: -1 }, { request: { maxBytes: -1 } }], (spec) =>
        fetchSummary(target, spec),
      ),
    'a negative limit counts as 0',
  ),
  requestCase('ListOffsets with a negative current epoch', async ({ connection }) => {
    const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, timestamp: -1, currentLeaderEpoch: -2 }] }]
    return (await connection.call(ListOffsets, 7, { replicaId: -1, topics })).topics[0]?.partitions[0]?.errorCode
  }),
  requestCase('Fetch with a negative partition, an empty or invalid topic name, or the zero id', (target) =>
    mapSequentially<FetchSpec, unknown>(
      [{ partition: -1 }, { topic: '' }, { topic: 'a b' }, { version: 13, topic: '' }],
      (spec) => fetchSummary(target, spec),
    ),
  ),
  requestCase('Fetch with negative epochs and with a last fetched epoch from the future', (target) =>
    mapSequentially<FetchSpec, unknown>(
      [{ currentLeaderEpoch: -2 }, { lastFetchedEpoch: -2 }, { lastFetchedEpoch: 1000 }],
      (spec) => fetchSummary(target, { version: 12, fetchOffset: 0, ...spec }),
    ),
  ),
  requestCase('Fetch with a rack, a log start offset, a cluster id or the debugging replica id', (target) =>
    mapSequentially<FetchSpec, unknown>(
      [
        { request: { rackId: 'east' } },
        { logStartOffset: 99 },
        { request: { clusterId: 'other' } },
        { request: { replicaId: -2 } },
      ],
      (spec) => fetchSummary(target, { version: 12, fetchOffset: 0, ...spec }),
    ),
  ),
  requestCase('Fetch with an unknown isolation level', (target) =>
    fetchSummary(target, { request: { isolationLevel: 2 } }),
  ),
  requestCase('Fetch that lists a partition twice', async ({ connection }) => {
    const partitions = [0, 8].map((fetchOffset) => ({ partition: 0, fetchOffset, partitionMaxBytes: PARTITION_BYTES }))
    const { responses } = await connection.call(Fetch, 12, { topics: [{ topic: TOPIC, partitions }] })
    return responses.flatMap((topic) => topic.partitions.map(({ records }) => records?.length))
  }),
]

/** Returns, for each partition in the response: the error code, whether it has an epoch, and the end offset. */
async function epochEnds({ connection }: RequestTarget, partitions: EpochPartition[], topic = TOPIC, version = 4) {
  const { topics } = await connection.call(OffsetForLeaderEpoch, version, { topics: [{ topic, partitions }] })
  return topics.flatMap((each) =>
    each.partitions.map((found) => [found.errorCode, found.leaderEpoch >= 0, found.endOffset]),
  )
}

async function currentEpoch({ connection }: RequestTarget): Promise<number> {
  const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, timestamp: -1 }] }]
  return (await connection.call(ListOffsets, 7, { replicaId: -1, topics })).topics[0]!.partitions[0]!.leaderEpoch
}

const epochCases: readonly RequestCase[] = [
  requestCase('OffsetForLeaderEpoch: the current epoch in each version, and listed twice', async (target) => {
    const query = { partition: 0, leaderEpoch: await currentEpoch(target) }
    return [
      await mapSequentially([2, 3, 4], (version) => epochEnds(target, [query], TOPIC, version)),
      await epochEnds(target, [query, query]),
    ]
  }),
  requestCase('OffsetForLeaderEpoch: the undefined epoch', (target) =>
    epochEnds(target, [{ partition: 0, leaderEpoch: -1 }]),
  ),
  requestCase('OffsetForLeaderEpoch: a current epoch that is too high or negative', async (target) => {
    const leaderEpoch = await currentEpoch(target)
    return mapSequentially([1000, -2], (currentLeaderEpoch) =>
      epochEnds(target, [{ partition: 0, leaderEpoch, currentLeaderEpoch }]),
    )
  }),
  requestCase('OffsetForLeaderEpoch: unknown partitions, an invalid name, and no partitions', async (target) => [
    await epochEnds(target, [{ partition: 7 }, { partition: -1 }]),
    await epochEnds(target, [{ partition: 0 }], 'a b'),
    await epochEnds(target, []),
  ]),
]

const offsetCases: readonly RequestCase[] = [
  requestCase('ListOffsets: ends, beginnings and times', async (target) => {
    const times = [-1, -2, -3, 0, 1_700_000_000_002, 1_700_000_000_003, 1_700_000_000_004, 1_800_000_000_000]
    return mapSequentially(times, (timestamp) => listOffset(target, timestamp))
  }),
  requestCase('ListOffsets: local and tiered ends', async (target) => [
    await listOffset(target, -4, 8),
    await listOffset(target, -5, 9),
    await listOffset(target, -6, 11),
  ]),
  requestCase('ListOffsets: undefined negative timestamps', (target) =>
    mapSequentially([-7, -100], (timestamp) => listOffset(target, timestamp, 11)),
  ),
  requestCase('ListOffsets: committed records only', (target) => listOffset(target, -1, 7, 1)),
  requestCase('ListOffsets: an empty topic, and one that does not exist', async (target) => {
    await createTopic(target, 'empty')
    return [
      await mapSequentially([-1, -2, -3, 5], (timestamp) => listOffset(target, timestamp, 7, 0, 'empty')),
      await listOffset(target, -1, 7, 0, 'no-such-topic'),
    ]
  }),
  requestCase('OffsetForLeaderEpoch: a future epoch, and one that never existed', async ({ connection }) => {
    const spec = async (leaderEpoch: number, topic = TOPIC) => {
      const topics = [{ topic, partitions: [{ partition: 0, currentLeaderEpoch: -1, leaderEpoch }] }]
      const found = (await connection.call(OffsetForLeaderEpoch, 4, { topics })).topics[0]?.partitions[0]
      return [found?.errorCode, found?.leaderEpoch, found?.endOffset]
    }
    return [await spec(1000), await spec(0, 'no-such-topic')]
  }),
]

export const fetchCases: readonly RequestCase[] = [
  ...basicFetchCases,
  ...validationCases,
  ...sessionCases,
  ...offsetCases,
  ...epochCases,
]
