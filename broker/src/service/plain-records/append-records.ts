/**
 * Appends plain records: records that arrive one by one rather than in an encoded batch, from clients without a client
 * library.
 *
 * The records of a request that go to one partition form one batch, so they are appended atomically and in request
 * order. There is no producer id, so a retry after a timeout may duplicate them. Records for a partition that another
 * broker leads are forwarded to that broker. During a leader change the append is retried with the new leader, unless
 * the records may already have been written.
 */

import { setTimeout as pause } from 'node:timers/promises'
import { isStratalogError, partitionForKey, releaseArrayBuffer, StratalogError } from '@stratalog/proto'
import { HEADER_COUNT_MAX, NO_TIMESTAMP, RecordBatchBuilder, type RecordInput } from '@stratalog/proto/records'
import { internalTopicError, isInternalTopic } from '../../metadata/topic-name.ts'
import type { ProduceOptions, ProduceOutcome } from '../../partition/produce-outcome.ts'
import { SchemaViolationError } from '../../partition/schema-rule.ts'
import type { ByteBudget } from '../../runtime/byte-budget.ts'
import { outOfProduceMemory } from '../../runtime/capacities.ts'
import { restating } from '../error-options.ts'
import { LEADERSHIP_ERRORS } from '../leader-errors.ts'
import { timeoutOf } from '../produce/batch-appender.ts'
import type { ServiceContext } from '../service-context.ts'
import { PRODUCE_RECORDS } from './peer-requests.ts'
import type { PlainProduceRequest, PlainRecord, RecordResult } from './record-types.ts'

/** The records of a request that go to one partition. */
interface PartitionBatch {
  readonly partition: number
  /** Indexes in the request. */
  readonly indexes: number[]
  readonly timestamps: number[]
  readonly builder: RecordBatchBuilder
}

/** Maximum size of a forwarded request. It is limited because the same connection also carries heartbeats. */
const FORWARDED_BYTES_MAX = 4 * 1024 * 1024
/** How long to retry while waiting for a leader. */
const RETRY_TIMEOUT_MS = 5000
const RETRY_INTERVAL_MS = 50
/** Maximum overhead of a forwarded record, in addition to its size in a batch. */
const RECORD_OVERHEAD_BYTES = 16

export class PlainAppender {
  readonly #broker: ServiceContext
  #roundRobinCounter = 0

  constructor(broker: ServiceContext) {
    this.#broker = broker
    broker.requests.serve(PRODUCE_RECORDS, (request) => {
      broker.assertStarted()
      return this.append(broker.produceBudget, request, false)
    })
  }

  /** @param mayForward false for records that another broker has forwarded. */
  async append(budget: ByteBudget, request: PlainProduceRequest, mayForward = true): Promise<readonly RecordResult[]> {
    const { topic, records } = request
    const timeoutMs = timeoutOf(request.timeoutMs, this.#broker)
    const found = this.#broker.image().topicsByName.get(topic) ?? (await this.#broker.lookup.topic(topic))
    if (budget.isExhausted) throw outOfProduceMemory()
    const results = new Array<RecordResult>(records.length)
    const partitionBatches = this.#splitByPartition(request, found.partitions.length)
    await Promise.all(
      partitionBatches.map(async (partitionBatch) => {
        const written = await this.#write({ ...request, timeoutMs }, partitionBatch, budget, mayForward)
        for (const [i, index] of partitionBatch.indexes.entries()) results[index] = written[i]!
      }),
    )
    return results
  }

  async #write(
    request: PlainProduceRequest,
    partitionBatch: PartitionBatch,
    budget: ByteBudget,
    mayForward: boolean,
  ): Promise<readonly RecordResult[]> {
    const { acks, timeoutMs, topic } = request
    const { partition, timestamps } = partitionBatch
    const endMs = performance.now() + Math.min(timeoutMs, RETRY_TIMEOUT_MS)
    for (;;) {
      let results = mayForward ? await this.#forward(request, partitionBatch, budget) : null
      if (results === null) {
        const outcome = await this.#produce(topic, partitionBatch, { acks, timeoutMs, isEncoderTrusted: true }, budget)
        results = timestamps.map((timestampMs, i) => resultOf(partition, i, timestampMs, outcome))
      }
      const isLastAttempt = !mayForward || performance.now() >= endMs
      if (isLastAttempt || results[0]?.error?.metadata['written'] !== 'no') return results
      await pause(RETRY_INTERVAL_MS)
    }
  }

  #splitByPartition(
    { topic, partition: requestedPartition, records }: PlainProduceRequest,
    partitionCount: number,
  ): PartitionBatch[] {
    const nowMs = this.#broker.clock.nowMs()
    const keylessPartition = this.#keylessPartition(topic, partitionCount)
    const partitionBatches = new Map<number, PartitionBatch>()
    for (const [index, record] of records.entries()) {
      const partition =
        requestedPartition ??
        record.partition ??
        (record.key ? partitionForKey(record.key, partitionCount) : keylessPartition)
      const partitionBatch = partitionBatches.getOrInsertComputed(partition, newPartitionBatch)
      const timestamp = timestampOf(record, index, nowMs)
      partitionBatch.indexes.push(index)
      partitionBatch.timestamps.push(timestamp)
      partitionBatch.builder.append(inputOf(record, timestamp))
    }
    return [...partitionBatches.values()]
  }

  /**
   * Chooses the partition for records without a key. It rotates through the partitions that this broker leads, or
   * through all partitions if it leads none.
   */
  #keylessPartition(topic: string, partitionCount: number): number {
    const first = this.#roundRobinCounter++ % partitionCount
    for (let step = 0; step < partitionCount; step++) {
      const partition = (first + step) % partitionCount
      if (this.#broker.isServing(topic, partition)) return partition
    }
    return first
  }

  /**
   * Forwards the records and returns the leader's results. Returns null if this broker is the leader, no leader is
   * known, or the records are too large.
   */
  async #forward(
    request: PlainProduceRequest,
    partitionBatch: PartitionBatch,
    budget: ByteBudget,
  ): Promise<readonly RecordResult[] | null> {
    const { errors, requests } = this.#broker
    const { partition, indexes, timestamps, builder } = partitionBatch
    const leaderId = errors.otherLeaderOf(request.topic, partition)
    const bytes = builder.sizeBytes + RECORD_OVERHEAD_BYTES * indexes.length
    if (leaderId === null || bytes > FORWARDED_BYTES_MAX) return null
    const records = indexes.map((index, i) => ({ ...request.records[index], timestampMs: timestamps[i]! }))
    const timeoutMs = request.timeoutMs + PRODUCE_RECORDS.timeoutMs
    budget.acquire(bytes)
    try {
      return await requests.send(leaderId, PRODUCE_RECORDS, { ...request, partition, records }, timeoutMs)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      return timestamps.map((timestampMs) => ({ partition, offset: -1, timestampMs, durability: null, error }))
    } finally {
      budget.release(bytes)
    }
  }

  async #produce(
    topic: string,
    partitionBatch: PartitionBatch,
    options: ProduceOptions,
    budget: ByteBudget,
  ): Promise<ProduceOutcome> {
    const { registry, errors } = this.#broker
    const partition = isInternalTopic(topic) ? internalTopicError(topic) : registry.get(topic, partitionBatch.partition)
    if (isStratalogError(partition)) return { kind: 'error', error: markNotWritten(errors.of(partition)) }
    const state = partition.state()
    if (state.kind === 'unavailable') return { kind: 'error', error: markNotWritten(errors.of(state.error)) }
    const batch = partitionBatch.builder.buildSync()
    const chargedBytes = batch.length
    budget.acquire(chargedBytes)
    const outcome = await new Promise<ProduceOutcome>((resolve) => partition.produce(batch, options, resolve))
    budget.release(chargedBytes)
    // The builder allocated this memory, and nothing keeps a batch that is refused for its size, which may be 64 MiB.
    if (outcome.kind === 'error' && outcome.error.code === 'MESSAGE_TOO_LARGE') releaseArrayBuffer(batch.buffer)
    return outcome.kind === 'error' ? { kind: 'error', error: errors.of(outcome.error) } : outcome
  }
}

/** Marks a leadership error with `written: 'no'`: no write was attempted, so the records can safely be resent. */
export function markNotWritten(error: StratalogError): StratalogError {
  if (!LEADERSHIP_ERRORS.has(error.code)) return error
  const { code, message, leader, metadata } = error
  return StratalogError.withoutStack(code, message, {
    ...restating(error),
    metadata: { ...metadata, written: 'no' },
    ...(leader === null ? {} : { leader }),
  })
}

/** @param offsetDelta the record's index in its batch. */
function resultOf(partition: number, offsetDelta: number, timestampMs: number, outcome: ProduceOutcome): RecordResult {
  if (outcome.kind === 'error') {
    const error = outcome.error instanceof SchemaViolationError ? outcome.error.forRecord(offsetDelta) : outcome.error
    return { partition, offset: -1, timestampMs, durability: null, error }
  }
  const { baseOffset, logAppendTimeMs, durability } = outcome
  return {
    partition,
    offset: baseOffset + offsetDelta,
    timestampMs: logAppendTimeMs === -1 ? timestampMs : logAppendTimeMs,
    durability,
    error: null,
  }
}

/** Errors: INVALID_TIMESTAMP. */
export function timestampOf({ timestampMs }: PlainRecord, index: number, nowMs: number): number {
  const timestamp = timestampMs || nowMs
  if (Number.isSafeInteger(timestamp) && timestamp >= NO_TIMESTAMP) return timestamp
  const text = `timestamp_ms of record ${index} is ${timestamp}; it must be ms since 1970, 0 for now or -1 for none`
  throw new StratalogError('INVALID_TIMESTAMP', text, { metadata: { recordIndex: String(index) } })
}

/** Errors: INVALID_RECORD. */
export function inputOf({ key, value, headers }: PlainRecord, timestamp: number): RecordInput {
  if ((headers?.length ?? 0) > HEADER_COUNT_MAX)
    throw new StratalogError('INVALID_RECORD', `a record has more than ${HEADER_COUNT_MAX} headers`)
  return {
    key: key ?? null,
    value: value ?? null,
    headers: (headers ?? []).map((header) => ({ key: header.key ?? '', value: header.value ?? null })),
    timestamp,
  }
}

function newPartitionBatch(partition: number): PartitionBatch {
  return { partition, indexes: [], timestamps: [], builder: new RecordBatchBuilder({ initialBytes: 1024 }) }
}
