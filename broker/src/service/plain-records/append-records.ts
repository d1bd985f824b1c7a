/**
 * Appends plain records for clients without a client library.
 *
 * The records of a request that go to one partition form one batch, so they are appended atomically and in request
 * order. There is no producer id, so a retry after a timeout may duplicate them. Records for a partition that another
 * broker leads are forwarded to it. During a leader change they wait for the new leader, unless they may already have
 * been written.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { isStratalogError, partitionForKey, StratalogError } from '@stratalog/proto'
import { NO_TIMESTAMP, RecordBatchBuilder, type RecordInput } from '@stratalog/proto/records'
import { findTopic } from '../../controller/commands.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { internalTopic, isInternalTopic } from '../../metadata/topic-name.ts'
import type { Partition } from '../../partition/partition.ts'
import type { ProduceOptions, ProduceOutcome } from '../../partition/produce-outcome.ts'
import { isUnknownRequest, type PeerRequests } from '../../peer/peer-requests.ts'
import type { ByteBudget } from '../../runtime/byte-budget.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { IsServing } from '../leader-error-delay.ts'
import { LEADERSHIP, type LeaderErrors } from '../leader-errors.ts'
import { timeoutOf } from '../produce/batch-appender.ts'
import { PRODUCE_RECORDS } from './peer-requests.ts'
import type { PlainRecord, PlainRecords, RecordResult } from './record-types.ts'

export interface PlainAppenderOptions {
  readonly registry: { get(topic: string, partition: number): Pick<Partition, 'produce' | 'state'> | StratalogError }
  readonly isServing: IsServing
  readonly image: () => MetadataImage
  readonly errors: Pick<LeaderErrors, 'of' | 'otherLeaderOf'>
  readonly requests: Pick<PeerRequests, 'ask' | 'serve'>
  /** Throws LEADER_NOT_AVAILABLE until the partitions are open. */
  readonly assertStarted: () => void
  readonly clock: Pick<Clock, 'nowMs'>
  readonly produceTimeoutDefaultMs: number
  readonly produceTimeoutMaxMs: number
  /** The broker-wide budget, used for records that other brokers forward. */
  readonly produceBudget: ByteBudget
}

/** The records of a request that go to one partition. */
interface Share {
  readonly partition: number
  /** Indexes in the request. */
  readonly places: number[]
  readonly timestamps: number[]
  readonly builder: RecordBatchBuilder
}

/** Maximum size of a forwarded request, because the connection also carries heartbeats. */
const FORWARDED_BYTES_MAX = 4 * 1024 * 1024
/** The time to wait for a leader, and the polling interval. */
const ELECTION_MS = 5000
const RETRY_MS = 50
/** Maximum overhead of a forwarded record, in addition to its size in a batch. */
const RECORD_OVERHEAD_BYTES = 16

export class PlainAppender {
  readonly #options: PlainAppenderOptions
  #keylessCount = 0

  constructor(options: PlainAppenderOptions) {
    this.#options = options
    options.requests.serve(PRODUCE_RECORDS, (request) => {
      options.assertStarted()
      return this.append(options.produceBudget, request, false)
    })
  }

  /** @param mayForward false for records that another broker has forwarded. */
  async append(budget: ByteBudget, request: PlainRecords, mayForward = true): Promise<readonly RecordResult[]> {
    const { topic, records } = request
    const timeoutMs = timeoutOf(request.timeoutMs, this.#options)
    const found = findTopic(this.#options.image(), topic)
    if (isStratalogError(found)) throw found
    if (budget.isOver) throw new StratalogError('OVERLOADED')
    const results = new Array<RecordResult>(records.length)
    const shares = this.#split(request, found.partitions.length)
    await Promise.all(
      shares.map(async (share) => {
        const written = await this.#write({ ...request, timeoutMs }, share, budget, mayForward)
        for (const [i, place] of share.places.entries()) results[place] = written[i]!
      }),
    )
    return results
  }

  async #write(
    request: PlainRecords,
    share: Share,
    budget: ByteBudget,
    mayForward: boolean,
  ): Promise<readonly RecordResult[]> {
    const { acks, timeoutMs, topic } = request
    const { partition, timestamps } = share
    const endMs = performance.now() + Math.min(timeoutMs, ELECTION_MS)
    for (;;) {
      const forwarded = mayForward ? await this.#forward(request, share, budget) : null
      let results = forwarded === 'older leader' ? null : forwarded
      if (results === null) {
        const outcome = await this.#produce(topic, share, { acks, timeoutMs, isEncoderTrusted: true }, budget)
        results = timestamps.map((timestampMs, i) => resultOf(partition, i, timestampMs, outcome))
      }
      const isOver = !mayForward || forwarded === 'older leader' || performance.now() >= endMs
      if (isOver || results[0]?.error?.metadata['written'] !== 'no') return results
      await pause(RETRY_MS)
    }
  }

  #split({ topic, partition: wanted, records }: PlainRecords, partitionCount: number): Share[] {
    const nowMs = this.#options.clock.nowMs()
    const keyless = this.#keylessPartition(topic, partitionCount)
    const shares = new Map<number, Share>()
    for (const [place, record] of records.entries()) {
      const partition =
        wanted ?? record.partition ?? (record.key ? partitionForKey(record.key, partitionCount) : keyless)
      let share = shares.get(partition)
      if (share === undefined) {
        share = { partition, places: [], timestamps: [], builder: new RecordBatchBuilder({ initialBytes: 1024 }) }
        shares.set(partition, share)
      }
      const timestamp = timestampOf(record, place, nowMs)
      share.places.push(place)
      share.timestamps.push(timestamp)
      share.builder.append(inputOf(record, timestamp))
    }
    return [...shares.values()]
  }

  /** Round robin over the partitions that this broker leads, or over all if it leads none. */
  #keylessPartition(topic: string, partitionCount: number): number {
    const first = this.#keylessCount++ % partitionCount
    for (let step = 0; step < partitionCount; step++) {
      const partition = (first + step) % partitionCount
      if (this.#options.isServing(topic, partition)) return partition
    }
    return first
  }

  /**
   * Returns the leader's results; null if this broker is the leader, no leader is known, or the records are too large
   * to forward.
   */
  async #forward(
    request: PlainRecords,
    share: Share,
    budget: ByteBudget,
  ): Promise<readonly RecordResult[] | 'older leader' | null> {
    const { errors, requests } = this.#options
    const { partition, places, timestamps, builder } = share
    const leaderId = errors.otherLeaderOf(request.topic, partition)
    const bytes = builder.sizeBytes + RECORD_OVERHEAD_BYTES * places.length
    if (leaderId === null || bytes > FORWARDED_BYTES_MAX) return null
    const records = places.map((place, i) => ({ ...request.records[place], timestampMs: timestamps[i]! }))
    const timeoutMs = request.timeoutMs + PRODUCE_RECORDS.timeoutMs
    budget.take(bytes)
    try {
      return await requests.ask(leaderId, PRODUCE_RECORDS, { ...request, partition, records }, timeoutMs)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      // The leader runs an older release, so the client must contact it directly.
      if (isUnknownRequest(error, PRODUCE_RECORDS)) return 'older leader'
      return timestamps.map((timestampMs) => ({ partition, offset: -1, timestampMs, durability: null, error }))
    } finally {
      budget.give(bytes)
    }
  }

  async #produce(topic: string, share: Share, options: ProduceOptions, budget: ByteBudget): Promise<ProduceOutcome> {
    const { registry, errors } = this.#options
    const partition = isInternalTopic(topic) ? internalTopic(topic) : registry.get(topic, share.partition)
    if (isStratalogError(partition)) return { kind: 'error', error: unwritten(errors.of(partition)) }
    const state = partition.state()
    if (state.kind === 'unavailable') return { kind: 'error', error: unwritten(errors.of(state.error)) }
    const batch = share.builder.buildSync()
    const chargedBytes = batch.length
    budget.take(chargedBytes)
    const outcome = await new Promise<ProduceOutcome>((resolve) => partition.produce(batch, options, resolve))
    budget.give(chargedBytes)
    return outcome.kind === 'error' ? { kind: 'error', error: errors.of(outcome.error) } : outcome
  }
}

/** The error for a leaderless partition when no write was attempted, so the records can safely be resent. */
function unwritten(error: StratalogError): StratalogError {
  if (!LEADERSHIP.has(error.code)) return error
  const { code, message, topic, partition, leader, hint, metadata } = error
  return StratalogError.answer(code, message, {
    ...{ cause: error, hint, metadata: { ...metadata, written: 'no' } },
    ...(topic === null ? {} : { topic }),
    ...(partition === null ? {} : { partition }),
    ...(leader === null ? {} : { leader }),
  })
}

/** @param delta the record's index in its batch. */
function resultOf(partition: number, delta: number, timestampMs: number, outcome: ProduceOutcome): RecordResult {
  if (outcome.kind === 'error') return { partition, offset: -1, timestampMs, durability: null, error: outcome.error }
  const { baseOffset, logAppendTimeMs, durability } = outcome
  return {
    partition,
    offset: baseOffset + delta,
    timestampMs: logAppendTimeMs === -1 ? timestampMs : logAppendTimeMs,
    durability,
    error: null,
  }
}

/** Errors: INVALID_TIMESTAMP. */
function timestampOf({ timestampMs }: PlainRecord, place: number, nowMs: number): number {
  const timestamp = timestampMs || nowMs
  if (Number.isSafeInteger(timestamp) && timestamp >= NO_TIMESTAMP) return timestamp
  const text = `timestamp_ms of record ${place} is ${timestamp}; it must be ms since 1970, 0 for now or -1 for none`
  throw new StratalogError('INVALID_TIMESTAMP', text, { metadata: { recordIndex: String(place) } })
}

function inputOf({ key, value, headers }: PlainRecord, timestamp: number): RecordInput {
  return {
    key: key ?? null,
    value: value ?? null,
    headers: (headers ?? []).map((header) => ({ key: header.key ?? '', value: header.value ?? null })),
    timestamp,
  }
}
