import assert from 'node:assert/strict'
import { test } from 'node:test'
import { asStratalogError, StratalogError } from '@stratalog/proto'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { type EpochEnd, RecordRead, type RecordReadOptions, type RecordReads } from '../../partition/kafka-read-path.ts'
import { BrokerTraffic, PartitionTraffic } from '../../partition/traffic.ts'
import { FetchMemory } from '../../runtime/fetch-memory.ts'
import { Listeners } from '../../runtime/listeners.ts'
import { memoryConnection, memoryContext } from '../../testing/memory-stream-call.ts'
import { BatchFetcher, type BatchRequest, type BatchResponse } from './batch-fetcher.ts'
import type { FetchablePartition } from './partition-fetch.ts'

/** Batches of one offset each, of the given sizes. */
class MemoryRecords implements FetchablePartition, RecordReads {
  readonly sizes: number[]
  readonly records: RecordReads = this
  error: StratalogError | null = null
  epochEnd: EpochEnd | null = null
  readCount = 0
  readonly listeners: Listeners = new Listeners()
  readonly traffic = new PartitionTraffic(new BrokerTraffic())

  constructor(...sizes: number[]) {
    this.sizes = sizes
  }

  onAdvance(listener: () => void): () => void {
    return this.listeners.add(listener)
  }

  add(...sizes: number[]): void {
    this.sizes.push(...sizes)
    this.listeners.notify()
  }

  range = () => ({ start: 0, end: this.sizes.length, stableEnd: this.sizes.length, leaderEpoch: 3 })
  hasRecordsAt = (offset: number) => offset < this.sizes.length
  fault = () => this.error
  positionError = async (offset: number) =>
    offset > this.sizes.length ? new StratalogError('OFFSET_OUT_OF_RANGE') : null
  endOfEpoch = async () => this.epochEnd
  readCached = () => null
  findRange = async () => null
  continuesEpoch = () => false
  epochAt = () => 3
  tiers = () => ({ localStart: 0, remoteEnd: null })

  async read(offset: number, maxBytes: number, { admission }: RecordReadOptions = {}): Promise<RecordRead> {
    this.readCount++
    const chunks: Buffer[] = []
    let bytes = 0
    let next = offset
    for (const size of this.sizes.slice(offset)) {
      if (chunks.length > 0 && bytes + size > maxBytes) break
      chunks.push(Buffer.alloc(size))
      bytes += size
      next++
    }
    if (admission?.admit(bytes) === false) return new RecordRead({ chunks: [], nextOffset: offset, source: 'disk' }, [])
    return new RecordRead({ chunks, nextOffset: next, source: 'disk' }, [])
  }
}

const MEMORY_BYTES = 1_000_000

function fetcherOf(...partitions: MemoryRecords[]) {
  const clock = new ManualClock()
  const memory = new FetchMemory(MEMORY_BYTES, clock)
  const connection = memoryConnection(1e9, null, memory)
  const abortion = new AbortController()
  const fetcher = new BatchFetcher({
    find: ({ partition }) => partitions[partition] ?? new StratalogError('UNKNOWN_TOPIC_OR_PARTITION'),
    errorOf: asStratalogError,
    throttle: { onLiveReadStart: () => undefined, onLiveReadEnd: () => undefined },
    clock,
  })
  const fetch = (request: Partial<BatchRequest>, offsets: readonly number[] = partitions.map(() => 0)) => {
    const queries = offsets.map((offset, partition) => {
      return {
        topic: 't',
        partition,
        topicId: Buffer.alloc(0),
        offset,
        leaderEpoch: -1,
        lastEpoch: -1,
        maxBytes: 1_000,
        isolation: 'committed' as const,
      }
    })
    const limits = { maxWaitMs: 500, minBytes: 1, maxBytes: 1_000_000 }
    return fetcher.fetch(memoryContext(connection, abortion.signal), { queries, ...limits, ...request })
  }
  return { clock, memory, connection, abortion, fetcher, fetch }
}

const bytesOf = ({ partitions }: BatchResponse): number[] =>
  partitions.map(({ chunks }) => chunks.reduce((sum, { length }) => sum + length, 0))

test('partitions are read in request order until the response is full; the first batch may have any size', async () => {
  const { fetch, memory } = fetcherOf(new MemoryRecords(400, 400, 400), new MemoryRecords(700), new MemoryRecords(300))
  const response = await fetch({ maxBytes: 1_200 })
  assert.deepEqual(bytesOf(response), [800, 0, 0])
  assert.deepEqual(bytesOf(await fetch({ maxBytes: 1_500 })), [800, 700, 0])
  assert.deepEqual(bytesOf(await fetch({ maxBytes: 2_000 })), [800, 700, 300])
  assert.deepEqual(bytesOf(await fetch({ maxBytes: 10 })), [400, 0, 0])
  assert.deepEqual(bytesOf(await fetch({ maxBytes: 10, maxWaitMs: 0 }, [3])), [0])
  assert.equal(memory.usedBytes, 800 + 1_500 + 1_800 + 400)
  response.release()
  assert.equal(memory.usedBytes, 1_500 + 1_800 + 400)
})

test('a partition stays within its own limit, unless its first batch is the first of the response', async () => {
  const { fetch } = fetcherOf(new MemoryRecords(5_000, 10), new MemoryRecords(5_000), new MemoryRecords(10))
  assert.deepEqual(bytesOf(await fetch({})), [5_000, 0, 10])
})

test('a request waits for its minimum bytes across all partitions, and reads nothing twice', async () => {
  const partitions = [new MemoryRecords(100), new MemoryRecords()]
  const { fetch, clock } = fetcherOf(...partitions)
  let response: BatchResponse | null = null
  void fetch({ minBytes: 300 }).then((found) => (response = found))
  await settled()
  partitions[1]!.add(100)
  await settled()
  assert.equal(response, null)
  partitions[0]!.add(100)
  await settled()
  assert.deepEqual(bytesOf(response!), [200, 100])
  assert.deepEqual([partitions[0]!.readCount, partitions[1]!.readCount], [2, 1])
  assert.equal(clock.timerCount, 0)
  for (const { listeners } of partitions) {
    const before = partitions[0]!.readCount
    listeners.notify()
    await settled()
    assert.equal(partitions[0]!.readCount, before, 'the listener was removed')
  }
})

test('a fetch returns the available data when it times out', async () => {
  const { fetch, clock } = fetcherOf(new MemoryRecords(100))
  let response: BatchResponse | null = null
  void fetch({ minBytes: 300 }).then((found) => (response = found))
  await settled()
  await clock.advance(499)
  assert.equal(response, null)
  await clock.advance(1)
  assert.deepEqual(bytesOf(response!), [100])
  assert.deepEqual(bytesOf(await fetch({ maxWaitMs: 0 }, [1])), [0])
})

test('errors are returned immediately, including those that occur during the wait', async () => {
  const partitions = [new MemoryRecords(), new MemoryRecords()]
  const { fetch } = fetcherOf(...partitions)
  const codes = async (response: Promise<BatchResponse>) =>
    (await response).partitions.map(({ error }) => error?.code ?? null)
  assert.deepEqual(await codes(fetch({}, [0, 0, 0])), [null, null, 'UNKNOWN_TOPIC_OR_PARTITION'])
  assert.deepEqual(await codes(fetch({}, [0, 7])), [null, 'OFFSET_OUT_OF_RANGE'])
  const waiting = codes(fetch({}))
  await settled()
  partitions[1]!.error = new StratalogError('NOT_LEADER_OR_FOLLOWER')
  partitions[1]!.listeners.notify()
  assert.deepEqual(await waiting, [null, 'NOT_LEADER_OR_FOLLOWER'])
})

test('a waiting fetch completes when the broker stops or the client disconnects', async () => {
  const first = fetcherOf(new MemoryRecords())
  const stopped = first.fetch({})
  await settled()
  first.fetcher.endWaits()
  assert.deepEqual(bytesOf(await stopped), [0])
  const second = fetcherOf(new MemoryRecords())
  const left = second.fetch({})
  await settled()
  second.abortion.abort()
  assert.deepEqual(bytesOf(await left), [0])
})

test('responses are small under memory pressure, and no reader waits', async () => {
  const { fetch, connection } = fetcherOf(new MemoryRecords(60_000, 60_000))
  connection.fetchAccount.open().add(MEMORY_BYTES - 1)
  const queries = [{ topic: 't', partition: 0, topicId: Buffer.alloc(0), offset: 0, leaderEpoch: -1, lastEpoch: -1 }]
  const response = await fetch({
    queries: queries.map((query) => ({ ...query, maxBytes: 1e6, isolation: 'committed' })),
  })
  assert.deepEqual(bytesOf(response), [60_000])
})

test('a request waits for memory, and then gets a batch that is larger than the limit', async () => {
  const { fetch, connection, memory } = fetcherOf(new MemoryRecords(3 * MEMORY_BYTES))
  const other = connection.fetchAccount.chargeSending(MEMORY_BYTES)
  const response = fetch({})
  await settled()
  assert.deepEqual([memory.isContended, memory.usedBytes], [true, MEMORY_BYTES])
  other.release()
  assert.deepEqual(bytesOf(await response), [3 * MEMORY_BYTES])
  assert.equal(memory.usedBytes, 3 * MEMORY_BYTES)
})

test('a wait for memory ends at the deadline, on cancellation and at shutdown', async () => {
  for (const cause of ['deadline', 'cancellation', 'shutdown'] as const) {
    const { fetch, connection, memory, clock, abortion, fetcher } = fetcherOf(new MemoryRecords(100))
    connection.fetchAccount.open().add(MEMORY_BYTES)
    const response = fetch({})
    await settled()
    if (cause === 'deadline') await clock.advance(500)
    else if (cause === 'cancellation') abortion.abort()
    else fetcher.endWaits()
    assert.deepEqual(bytesOf(await response), [0], cause)
    assert.deepEqual([memory.isContended, memory.usedBytes], [false, MEMORY_BYTES], cause)
  }
})

test('an idle long poll holds no memory, and one below its minimum size responds when others wait', async () => {
  const partition = new MemoryRecords()
  const { fetch, connection, memory } = fetcherOf(partition)
  const response = fetch({ minBytes: 900, maxWaitMs: 60_000 })
  await settled()
  assert.equal(memory.usedBytes, 0)
  partition.add(100)
  await settled()
  assert.equal(memory.usedBytes, 100)
  connection.fetchAccount.open().add(MEMORY_BYTES)
  void connection.fetchAccount.open().wait(1_000)
  assert.deepEqual(bytesOf(await response), [100])
})
