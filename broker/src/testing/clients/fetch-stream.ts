/** A test fixture that runs the real fetch stream handler over in-memory partitions. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { StratalogError, stratalog } from '@stratalog/proto'
import type { ReadOptions } from '../../log/segment-read.ts'
import { EMPTY_IMAGE } from '../../metadata/metadata-image.ts'
import type { PartitionBounds, PartitionState } from '../../partition/partition-types.ts'
import { BrokerTraffic, PartitionTraffic } from '../../partition/traffic.ts'
import { FetchMemory } from '../../runtime/fetch-memory.ts'
import type { AccessControl } from '../../security/access-control.ts'
import { FetchStreamHandler } from '../../server/grpc/fetch-stream-handler.ts'
import { FetchApi } from '../../service/fetch/fetch-api.ts'
import type { SearchablePartition } from '../../service/fetch/offset-queries.ts'
import type { ReadablePartition } from '../../service/fetch/partition-reader.ts'
import type { ErrorCallback } from '../../service/leader-error-delay.ts'
import type { QuotasOptions } from '../../service/security/quotas.ts'
import { MemoryStreamCall, memoryConnection } from '../memory-stream-call.ts'
import { LinkedRequests } from '../network/linked-requests.ts'
import { rawIdentity } from '../network/raw-peer.ts'
import { OPEN_ACCESS } from '../open-access.ts'
import { TestQuotas } from '../quotas.ts'

export type Data = stratalog.v1.FetchData.$Properties

export const REPLAY: stratalog.v1.ReadClass = stratalog.v1.ReadClass.READ_CLASS_REPLAY

interface ReadResult {
  readonly bytes: Buffer | null
  readonly nextOffset: number
}

/** A log of single-offset batches of `batchBytes` each. Offsets in `controlOffsets` are not served. */
export class MemoryPartition implements ReadablePartition, SearchablePartition {
  readonly topicId: Buffer = Buffer.alloc(16)
  readonly traffic: PartitionTraffic = new PartitionTraffic(new BrokerTraffic())
  logStartOffset = 0
  highWatermark = 0
  uncommittedCount = 0
  batchBytes = 100
  readonly controlOffsets: Set<number> = new Set()
  /** If set, `state` reports the partition as unavailable with this error. */
  unavailable: StratalogError | null = null
  /** If set, reads throw this error. */
  failure: unknown = null
  readCount = 0
  readonly #listeners = new Set<() => void>()

  get listenerCount(): number {
    return this.#listeners.size
  }

  bounds(): PartitionBounds {
    let visibleEnd = this.highWatermark
    while (visibleEnd > 0 && this.controlOffsets.has(visibleEnd - 1)) visibleEnd--
    const { logStartOffset, highWatermark } = this
    return {
      logStartOffset,
      readableFrom: logStartOffset,
      highWatermark,
      readableEnd: highWatermark,
      visibleEnd,
      logEndOffset: highWatermark + this.uncommittedCount,
      leaderEpoch: 5,
    }
  }

  async read(
    offset: number,
    maxBytes: number,
    { enoughBytes = maxBytes, admission }: ReadOptions = {},
  ): Promise<ReadResult> {
    this.readCount++
    if (this.failure !== null) throw this.failure
    let next = offset
    while (this.controlOffsets.has(next)) next++
    let bytes = 0
    while (
      next < this.highWatermark &&
      !this.controlOffsets.has(next) &&
      (bytes === 0 || (bytes < enoughBytes && bytes + this.batchBytes <= maxBytes))
    ) {
      bytes += this.batchBytes
      next++
    }
    while (this.controlOffsets.has(next)) next++
    if (admission?.admit(bytes) === false) return { bytes: null, nextOffset: offset }
    return { bytes: bytes === 0 ? null : Buffer.alloc(bytes), nextOffset: next }
  }

  /** The Kafka read path is not implemented here. */
  get records(): never {
    throw new Error('this partition has no records')
  }

  state(): PartitionState {
    return this.unavailable === null ? { kind: 'serving' } : { kind: 'unavailable', error: this.unavailable }
  }

  committedBounds(): PartitionBounds {
    return this.bounds()
  }

  readCommitted(offset: number, maxBytes: number, options?: ReadOptions): Promise<ReadResult> {
    return this.read(offset, maxBytes, options)
  }

  leadership(): { confirmLeadership(): Promise<void> } {
    return { confirmLeadership: async () => {} }
  }

  asFollower(): null {
    return null
  }

  readableFollowers(): number[] {
    return []
  }

  announceCommitsTo(): void {}

  anyReplicaState(): PartitionState {
    return { kind: 'serving' }
  }

  async offsetForTimestamp(): Promise<null> {
    return null
  }

  awaitAcknowledged(): null {
    return null
  }

  async maxTimestamp(): Promise<null> {
    return null
  }

  async splits(): Promise<[]> {
    return []
  }

  resumeOffset(offset: number): number {
    return offset
  }

  async assertHasBatch(): Promise<void> {}

  checkEpoch(lastEpoch: number): StratalogError | null {
    return lastEpoch > 5 ? new StratalogError('UNKNOWN_LEADER_EPOCH') : null
  }

  onAdvance(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Applies a change to this partition and notifies the `onAdvance` listeners. */
  change(change: (partition: this) => void): void {
    change(this)
    for (const listener of this.#listeners) listener()
  }
}

/** A fetch stream and the handles with which a test drives it. */
export interface TestFetchStream {
  readonly call: MemoryStreamCall<stratalog.v1.FetchRequest, stratalog.v1.FetchResponse.$Properties>
  readonly session: FetchStreamHandler
  readonly fetch: FetchApi
  /** Creates a topic's partition with the given number of committed records. */
  readonly partition: (topic: string, records: number) => MemoryPartition
  readonly request: (request: stratalog.v1.FetchRequest.$Properties) => void
  /** Runs all pending work without backpressure, and returns the data that was sent. */
  readonly runPending: () => Promise<Data[]>
  readonly clock: { nowMs: number; writeCount: number }
  readonly advanceClock: (ms: number) => void
  readonly budget: FetchMemory
  readonly quotas: TestQuotas
}

export function openFetchStream(
  options: {
    outstandingBytes?: number
    memoryBytes?: number
    replayBytesPerSecond?: number
    replayBytesPerSecondUnderLoad?: number
    access?: AccessControl
  } = {},
): TestFetchStream {
  const partitions = new Map<string, MemoryPartition>()
  const clock = { nowMs: 0, writeCount: 0 }
  const { time, advanceClock } = createManualTimers(clock)
  const budget = new FetchMemory(options.memoryBytes ?? 1e9, time)
  const call = new MemoryStreamCall<stratalog.v1.FetchRequest, stratalog.v1.FetchResponse.$Properties>(
    memoryConnection(options.outstandingBytes ?? 1e9, null, budget),
  )
  const report = (error: StratalogError, done: ErrorCallback): void => done(error)
  const quotas = new TestQuotas(time)
  const fetch = new FetchApi({
    access: options.access ?? OPEN_ACCESS,
    quotas,
    registry: { get: (topic) => partitions.get(topic) ?? new StratalogError('UNKNOWN_TOPIC_OR_PARTITION') },
    image: () => EMPTY_IMAGE,
    lookup: {
      confirmAbsence: async () => undefined,
      topic: () => Promise.reject(new StratalogError('UNKNOWN_TOPIC_OR_PARTITION')),
    },
    schemas: { recordRegistry: null, load: () => Promise.reject(new StratalogError('SHUTTING_DOWN')) },
    internalTopics: { translateResponse: (_context, _queries, stored) => stored },
    rack: '',
    selectsReplicas: true,
    errors: { of: (error) => error, otherLeaderOf: () => null },
    errorDelay: { report },
    toClientError: (error) =>
      error instanceof StratalogError ? error : new StratalogError('UNKNOWN_SERVER_ERROR', String(error)),
    requests: new LinkedRequests().add(rawIdentity(1)),
    assertStarted: () => undefined,
    clock: time,
    fetchMemory: budget,
    replayBytesPerSecond: options.replayBytesPerSecond ?? 0,
    replayBytesPerSecondUnderLoad: options.replayBytesPerSecondUnderLoad ?? 0,
    writeCount: () => clock.writeCount,
  })
  const session = new FetchStreamHandler(call, fetch, {
    creditBytesMax: 16 << 20,
    handlesMax: 10,
    heartbeatMs: 3000,
    stallMs: 60_000,
    nowMs: () => clock.nowMs,
  })
  const partition = (topic: string, records: number) => {
    const created = new MemoryPartition()
    created.highWatermark = records
    partitions.set(topic, created)
    return created
  }
  const request = (fields: stratalog.v1.FetchRequest.$Properties) => {
    call.send(stratalog.v1.FetchRequest.create(fields))
  }
  const runPending = async (): Promise<Data[]> => {
    const data: Data[] = []
    for (let turn = 0; turn < 20; turn++) {
      await nextTurn()
      data.push(...call.flush().flatMap((message) => message.data ?? []))
    }
    return data
  }
  return { call, session, fetch, partition, request, runPending, clock, advanceClock, budget, quotas }
}

/** Timers that run when `advanceClock` moves the clock. */
function createManualTimers(clock: { nowMs: number }): {
  readonly time: QuotasOptions['clock']
  readonly advanceClock: (ms: number) => void
} {
  let timers: { readonly dueMs: number; readonly task: () => void }[] = []
  const time: QuotasOptions['clock'] = {
    nowMs: () => clock.nowMs,
    monotonicMs: () => clock.nowMs,
    schedule: (delayMs, task) => {
      timers.push({ dueMs: clock.nowMs + delayMs, task })
      return () => undefined
    },
  }
  const advanceClock = (ms: number): void => {
    clock.nowMs += ms
    const due = timers.filter(({ dueMs }) => dueMs <= clock.nowMs)
    timers = timers.filter(({ dueMs }) => dueMs > clock.nowMs)
    for (const { task } of due) task()
  }
  return { time, advanceClock }
}

export const bytesOf = (data: readonly Data[]): number =>
  data.reduce((sum, one) => sum + (one.recordBatches?.length ?? 0), 0)
