/**
 * Tests plain-record reads on in-memory logs: waiting holds no memory, cancelled reads leak nothing, and no partition
 * starves.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { StratalogError, stratalog } from '@stratalog/proto'
import { lastOffsetOf, RecordBatchBuilder, stampBatch } from '@stratalog/proto/records'
import { BrokerTraffic, PartitionTraffic } from '../../partition/traffic.ts'
import { FetchAccount, FetchMemory } from '../../runtime/fetch-memory.ts'
import { TokenBucket } from '../../runtime/token-bucket.ts'
import { memoryConnection, memoryContext } from '../../testing/memory-stream-call.ts'
import { LinkedRequests } from '../../testing/network/linked-requests.ts'
import { rawIdentity } from '../../testing/network/raw-peer.ts'
import { type FetchPosition, PartitionReader, type ReadablePartition } from '../fetch/partition-reader.ts'
import { ReplayThrottle } from '../fetch/replay-throttle.ts'
import type { ErrorCallback } from '../leader-error-delay.ts'
import { RecordFetcher } from './fetch-records.ts'
import { LeaderRecords, serveLeaderRecords } from './leader-records.ts'
import { LocalRecords } from './local-records.ts'
import type { PartitionRecords, RecordQuery, RecordRequest } from './record-types.ts'

const LATEST = 'latest'
const NO_BYTES = Buffer.alloc(0)
const UNLIMITED = new TokenBucket({ nowMs: () => 0 }, 0)
const THROTTLE = new ReplayThrottle({
  rate: UNLIMITED,
  rateUnderLoad: UNLIMITED,
  writeCount: () => 0,
  clock: { nowMs: () => 0, schedule: () => () => undefined },
})
const OPTIONS = {
  toClientError: (error: unknown) => error as StratalogError,
  errorDelay: { report: (error: StratalogError, done: ErrorCallback) => done(error) },
}
const BUDGET_BYTES = 1 << 20

/** A log of batches with one record each. */
class MemoryPartition implements ReadablePartition {
  /** Whether another replica leads, which this one does not know yet. */
  isDeposed = false
  readonly #batches: Buffer[] = []
  readonly #listeners = new Set<() => void>()
  readonly traffic = new PartitionTraffic(new BrokerTraffic())

  get listenerCount(): number {
    return this.#listeners.size
  }

  write(value: string, headerCount = 0): void {
    const builder = new RecordBatchBuilder()
    builder.append({ value, headers: Array.from({ length: headerCount }, () => ({ key: '', value: null })) })
    const batch = builder.buildSync()
    stampBatch(batch, 0, this.#batches.length, 1)
    this.#batches.push(batch)
    for (const listener of this.#listeners) listener()
  }

  bounds() {
    const end = this.#batches.length
    return {
      logStartOffset: 0,
      readableFrom: 0,
      highWatermark: end,
      readableEnd: end,
      visibleEnd: end,
      logEndOffset: end,
      leaderEpoch: 1,
    }
  }

  async read(offset: number) {
    const bytes = this.#batches[offset] ?? null
    return { bytes, nextOffset: bytes === null ? offset : lastOffsetOf(bytes, 0) + 1 }
  }

  state() {
    return { kind: 'serving' } as const
  }

  committedBounds() {
    return this.bounds()
  }

  readCommitted(offset: number) {
    return this.read(offset)
  }

  anyReplicaState() {
    return this.state()
  }

  resumeOffset(offset: number) {
    return offset
  }

  async assertHasBatch() {}

  leadership() {
    const confirmLeadership = async (): Promise<void> => {
      if (this.isDeposed) throw new StratalogError('NOT_LEADER_OR_FOLLOWER')
    }
    return { confirmLeadership }
  }

  checkEpoch() {
    return null
  }

  onAdvance(listener: () => void) {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  async offsetForTimestamp() {
    return null
  }
}

/** A broker that leads partitions 0 to 2 of the topic `t`. */
class Leader {
  readonly partitions = [new MemoryPartition(), new MemoryPartition(), new MemoryPartition()]
  readonly budget = new FetchMemory(BUDGET_BYTES)
  readonly local: LocalRecords

  constructor() {
    this.local = new LocalRecords({ ...OPTIONS, openReader: (start) => this.#find(start) }, 2 ** 24)
  }

  get listenerCount(): number {
    return this.partitions.reduce((sum, { listenerCount }) => sum + listenerCount, 0)
  }

  #find(start: FetchPosition): PartitionReader | StratalogError {
    const found = this.partitions[start.partition]
    if (found === undefined) return new StratalogError('UNKNOWN_TOPIC_OR_PARTITION')
    return new PartitionReader(start, found, THROTTLE)
  }
}

function requestOf(position: Partial<RecordQuery>, limits = {}): RecordRequest {
  const queries = [0, 1, 2].map((partition) => queryOf(partition, position))
  return { queries, limits: { records: 100, bytes: 10_000, ...limits }, maxWaitMs: 60_000, isReplay: false }
}

function queryOf(partition: number, position: Partial<RecordQuery>): RecordQuery {
  return { topic: 't', partition, topicId: NO_BYTES, offset: null, anchor: null, timestampMs: null, ...position }
}

test('a waiting read holds no memory, and leaks nothing when its client disconnects', async () => {
  const { local, budget, partitions } = new Leader()
  const memory = new FetchAccount(budget).open()
  const call = new AbortController()
  const response = local.fetch(requestOf({ anchor: LATEST }), memory, call.signal)
  while (partitions[2]!.listenerCount === 0) await nextTurn()
  assert.equal(budget.usedBytes, 0)
  call.abort()
  assert.deepEqual(
    (await response).map(({ records }) => records.length),
    [0, 0, 0],
  )
  assert.deepEqual(
    partitions.map(({ listenerCount }) => listenerCount),
    [0, 0, 0],
  )
})

test('a stored record with too many headers is refused, with the offset after it', async () => {
  const { local, budget, partitions } = new Leader()
  for (const headerCount of [10_001, 10_000]) partitions[0]!.write('a', headerCount)
  const read = async (offset: number): Promise<PartitionRecords> => {
    const request = { ...requestOf({}), queries: [queryOf(0, { offset })] }
    return (await local.fetch(request, new FetchAccount(budget).open(), new AbortController().signal))[0]!
  }
  const { error } = await read(0)
  assert.deepEqual([error?.code, error?.metadata['nextOffset']], ['INVALID_RECORD', '1'])
  assert.equal((await read(1)).records.length, 1)
})

test('a deposed leader does not reject an offset that only its successor has', async () => {
  const { local, budget, partitions } = new Leader()
  const errorCode = async (): Promise<string | undefined> => {
    const request = { ...requestOf({}), queries: [queryOf(0, { offset: 3 })] }
    return (await local.fetch(request, new FetchAccount(budget).open(), new AbortController().signal))[0]!.error?.code
  }
  assert.equal(await errorCode(), 'OFFSET_OUT_OF_RANGE')
  partitions[0]!.isDeposed = true
  assert.equal(await errorCode(), 'NOT_LEADER_OR_FOLLOWER')
})

test('partitions take turns when a response is limited to one record', async () => {
  const { local, budget, partitions } = new Leader()
  for (const partition of partitions) for (const value of ['a', 'b', 'c']) partition.write(value)
  const seen: number[] = []
  for (let i = 0; i < 6; i++) {
    const memory = new FetchAccount(budget).open()
    const responses = await local.fetch(requestOf({ offset: 0 }, { records: 1 }), memory, new AbortController().signal)
    seen.push(responses.findIndex(({ records }) => records.length > 0))
    assert.ok(budget.usedBytes > 0)
    memory.release()
  }
  assert.deepEqual(seen, [0, 1, 2, 0, 1, 2])
  assert.equal(budget.usedBytes, 0)
})

test('a forwarded fetch is cancelled when its client disconnects, and the others are still served', async () => {
  const leader = new Leader()
  const links = new LinkedRequests()
  const serving = { requests: links.add(rawIdentity(1)), assertStarted: () => undefined, fetchMemory: leader.budget }
  serveLeaderRecords(serving, leader.local)
  const asker = new LeaderRecords(links.add(rawIdentity(2)))
  const gone = new AbortController()
  const first = asker.fetch(1, requestOf({ anchor: LATEST }), gone.signal)
  const second = asker.fetch(1, requestOf({ anchor: LATEST }), new AbortController().signal)
  while (leader.listenerCount < 6) await nextTurn()
  gone.abort()
  assert.equal(await first, null)
  while (leader.listenerCount > 3) await nextTurn()
  leader.partitions[1]!.write('news')
  const responses = await second
  assert.ok(Array.isArray(responses))
  assert.deepEqual(
    responses.map(({ nextOffset, records }) => [nextOffset, records.length]),
    [
      [0, 0],
      [1, 1],
      [0, 0],
    ],
  )
  assert.equal(leader.listenerCount, 0)
  assert.equal(leader.budget.usedBytes, 0)
})

/**
 * A broker that leads nothing: partition 0 is led by broker 2, partition 1 by broker 3, and `request` is what they
 * answer.
 */
class Follower {
  readonly budget = new FetchMemory(BUDGET_BYTES)
  readonly #records: RecordFetcher

  constructor(request: () => Promise<Buffer>) {
    this.#records = new RecordFetcher({
      ...OPTIONS,
      openReader: () => new StratalogError('NOT_LEADER_OR_FOLLOWER'),
      fetchMemory: this.budget,
      assertStarted: () => undefined,
      requests: new LinkedRequests(request).add(rawIdentity(9)),
      errors: { otherLeaderOf: (_, partition) => partition + 2 },
    })
  }

  /** A client asks, and may leave. */
  ask(partitionCount: number): { readonly response: Promise<readonly PartitionRecords[]>; readonly leave: () => void } {
    const queries = Array.from({ length: partitionCount }, (_, partition) => queryOf(partition, { offset: 0 }))
    const call = new AbortController()
    const context = memoryContext(memoryConnection(BUDGET_BYTES, null, this.budget), call.signal)
    return { response: this.#records.fetch(context, { ...requestOf({}), queries }), leave: () => call.abort() }
  }
}

test('a client that disconnects during an election leaks no memory', async () => {
  let requestCount = 0
  const records = stratalog.v1.PartitionRecords.encode({
    records: [{ offset: 0, value: Buffer.from('late') }],
  }).finish()
  const leaderResponse = stratalog.v1.PeerFetchedRecords.encode({ partitions: [{ head: { nextOffset: 1 }, records }] })
  const follower = new Follower(async () => {
    if (++requestCount <= 2) throw new StratalogError('BROKER_NOT_AVAILABLE')
    return Buffer.from(leaderResponse.finish())
  })
  const { response, leave } = follower.ask(2)
  while (requestCount < 2) await nextTurn()
  for (let turn = 0; turn < 10; turn++) await nextTurn()
  leave()
  await response
  assert.equal(follower.budget.usedBytes, 0)
})

/** The response of a leader with one record at offset 0. */
function leaderResponse(valueBytes: number): Buffer {
  const records = stratalog.v1.PartitionRecords.encode({
    records: [{ offset: 0, value: Buffer.alloc(valueBytes) }],
  }).finish()
  const partitions = [{ head: { nextOffset: 1 }, records }]
  return Buffer.from(stratalog.v1.PeerFetchedRecords.encode({ partitions }).finish())
}

test('a request is forwarded only after memory was reserved for its response', async () => {
  const reservedBytes: number[] = []
  const follower: Follower = new Follower(async () => {
    reservedBytes.push(follower.budget.usedBytes)
    return leaderResponse(10)
  })
  const other = new FetchAccount(follower.budget).chargeSending(BUDGET_BYTES)
  const { response, leave } = follower.ask(1)
  while (!follower.budget.isContended) await nextTurn()
  assert.equal(reservedBytes.length, 0)
  other.release()
  assert.equal((await response)[0]?.records.length, 1)
  assert.ok(reservedBytes[0]! >= 10_000)
  leave()
  assert.equal(follower.budget.usedBytes, 0)
})

test('a forwarded record that exceeds its reservation is discarded and read again if memory is exhausted', async () => {
  const follower = new Follower(async () => {
    if (++requestCount === 1) other.add(BUDGET_BYTES)
    return leaderResponse(2 * BUDGET_BYTES)
  })
  const other = new FetchAccount(follower.budget).open()
  let requestCount = 0
  const { response } = follower.ask(1)
  while (!follower.budget.isContended) await nextTurn()
  assert.equal(follower.budget.usedBytes, BUDGET_BYTES)
  other.release()
  assert.deepEqual([(await response)[0]?.records.length, requestCount], [1, 2])
})

test('a client that disconnects while it waits for memory is removed from the wait queue', async () => {
  const follower = new Follower(async () => leaderResponse(10))
  new FetchAccount(follower.budget).open().add(BUDGET_BYTES)
  const { response, leave } = follower.ask(1)
  while (!follower.budget.isContended) await nextTurn()
  leave()
  await response
  assert.deepEqual([follower.budget.isContended, follower.budget.usedBytes], [false, BUDGET_BYTES])
})
