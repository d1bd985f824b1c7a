/**
 * Appends the batches of one stream or connection. Each batch counts against the connection's memory budget until its
 * append completes.
 *
 * Invariant: a partition's results are reported in the order in which the partition returned them, even if an error is
 * delayed until a leader is elected. Clients rely on this order.
 */

import { StratalogError } from '@stratalog/proto'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { internalTopicError, isInternalTopic } from '../../metadata/topic-name.ts'
import type { Partition } from '../../partition/partition.ts'
import type { ProduceOptions, ProduceOutcome } from '../../partition/produce-outcome.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { AccessControl } from '../../security/access-control.ts'
import { checkOptionalTopicId, invalidField } from '../invalid-field.ts'
import type { ErrorCallback, LeaderErrorDelay } from '../leader-error-delay.ts'
import { shiftTimestampsToTestClock } from '../passed-time.ts'
import type { RequestContext } from '../request-context.ts'
import type { Quotas } from '../security/quotas.ts'
import { TopicAuthorizer } from '../security/topic-authorizer.ts'
import type { ClientSettings } from '../service-context.ts'

export { INVALID_RECORDS_MAX, InvalidRecordsError } from '../../partition/invalid-records-error.ts'
export type {
  Acks,
  Durability,
  ProduceOptions,
  ProduceOutcome,
  ProduceSuccess,
} from '../../partition/produce-outcome.ts'
export { SchemaViolationError } from '../../partition/schema-rule.ts'

/** A partition as clients name it. */
export interface NamedPartition {
  readonly topic: string
  readonly partition: number
  /** The expected topic id (16 bytes), or empty. */
  readonly topicId: Uint8Array
}

type ProduceTimeouts = Pick<ClientSettings, 'produceTimeoutDefaultMs' | 'produceTimeoutMaxMs'>

export interface BatchAppenderOptions extends ProduceTimeouts {
  readonly access: AccessControl
  readonly registry: {
    get(topic: string, partition: number, topicId?: Uint8Array): Pick<Partition, 'produce'> | StratalogError
  }
  readonly image: () => Pick<MetadataImage, 'topicsByName'>
  readonly errorDelay: Pick<LeaderErrorDelay, 'report'>
  readonly quotas: Pick<Quotas, 'writeMeters'>
  readonly clock: Pick<Clock, 'schedule' | 'nowMs' | 'aheadMs'>
  /** Counts rejected batches by error code. */
  readonly refusals: Map<string, number>
}

/** A partition's delayed errors, and the results that are queued behind them. */
interface DelayedErrors {
  count: number
  readonly queuedResults: (() => void)[]
}

/** Bytes charged per batch in addition to its size, to account for the objects that track it. */
const BATCH_OVERHEAD_BYTES = 256

export class BatchAppender {
  readonly #context: RequestContext
  readonly #options: BatchAppenderOptions
  readonly #authorizer: TopicAuthorizer
  /** By partition. */
  readonly #delayed = new Map<string, DelayedErrors>()
  #isDraining = false
  #throttleMs = 0

  constructor(context: RequestContext, options: BatchAppenderOptions) {
    this.#context = context
    this.#options = options
    this.#authorizer = new TopicAuthorizer(options.access, context, 'write')
  }

  /** Whether the client must stop sending until {@link whenUnderBudget} calls back. */
  get isOverBudget(): boolean {
    return this.#context.connection.produceBudget.isExhausted
  }

  /** Calls `listener` once, when half of the budget is free. Only valid while over budget. */
  whenUnderBudget(listener: () => void): void {
    this.#context.connection.produceBudget.onHalfFree(listener)
  }

  /** The time in ms for which the client should stop sending because of its quota, as of the last batch. */
  get throttleMs(): number {
    return this.#throttleMs
  }

  /** Calls `listener` when the throttle time has elapsed. */
  afterThrottle(listener: () => void): void {
    this.#options.clock.schedule(this.#throttleMs, listener)
  }

  /** The effective timeout of a batch for a requested `timeoutMs`; 0 = the default. */
  timeoutMs(timeoutMs: number): number {
    return timeoutOf(timeoutMs, this.#options)
  }

  /** 0 for an unknown topic. */
  partitionCountOf(topic: string): number {
    return this.#options.image().topicsByName.get(topic)?.partitions.length ?? 0
  }

  /** Refuses further batches with SHUTTING_DOWN. */
  drain(): void {
    this.#isDraining = true
  }

  /**
   * Appends one record batch. The partition takes ownership of its bytes.
   *
   * @param done called exactly once, synchronously or later. If another broker is the leader, the error includes its
   * address.
   */
  append(
    target: NamedPartition,
    batch: Buffer,
    options: ProduceOptions,
    done: (outcome: ProduceOutcome) => void,
  ): void {
    const { produceBudget } = this.#context.connection
    const chargedBytes = batch.length + BATCH_OVERHEAD_BYTES
    produceBudget.acquire(chargedBytes)
    const { writeMeters } = this.#options.quotas
    this.#throttleMs = writeMeters.hasQuotas ? writeMeters.spend(this.#context, batch.length) : 0
    const finish = (outcome: ProduceOutcome): void => {
      done(outcome)
      produceBudget.release(chargedBytes)
    }
    const partitionOrError =
      validateBatchRequest(target, batch) ?? this.#authorizer.authorizationError(target.topic) ?? this.#find(target)
    if (partitionOrError instanceof StratalogError) {
      this.#reject(target, partitionOrError, finish)
      return
    }
    const { clock } = this.#options
    // `aheadMs` is nonzero only if a test has advanced the broker's clock.
    if (clock.aheadMs) shiftTimestampsToTestClock(batch, clock.nowMs(), clock.aheadMs)
    partitionOrError.produce(batch, options, (outcome) => {
      if (outcome.kind === 'error') this.#reject(target, outcome.error, finish)
      else if (this.#delayed.size === 0) finish(outcome)
      else this.#deliverInOrder(target, () => finish(outcome))
    })
  }

  #find({ topic, partition, topicId }: NamedPartition): Pick<Partition, 'produce'> | StratalogError {
    if (this.#isDraining) return new StratalogError('SHUTTING_DOWN', undefined, { topic, partition })
    return isInternalTopic(topic) ? internalTopicError(topic) : this.#options.registry.get(topic, partition, topicId)
  }

  #reject(target: NamedPartition, error: StratalogError, finish: (outcome: ProduceOutcome) => void): void {
    let isDelayed = false
    let isReported = false
    const report: ErrorCallback = (clientError) => {
      isReported = true
      const { refusals } = this.#options
      refusals.set(clientError.code, (refusals.get(clientError.code) ?? 0) + 1)
      const outcome: ProduceOutcome = { kind: 'error', error: clientError }
      if (isDelayed) {
        finish(outcome)
        this.#onDelayedErrorReported(keyOf(target))
      } else {
        this.#deliverInOrder(target, () => finish(outcome))
      }
    }
    this.#options.errorDelay.report(error, report)
    if (isReported) return
    isDelayed = true
    this.#delayed.getOrInsert(keyOf(target), { count: 0, queuedResults: [] }).count++
  }

  #deliverInOrder(target: NamedPartition, deliver: () => void): void {
    const delayed = this.#delayed.get(keyOf(target))
    if (delayed === undefined) deliver()
    else delayed.queuedResults.push(deliver)
  }

  #onDelayedErrorReported(key: string): void {
    const delayed = this.#delayed.get(key)
    if (delayed === undefined || --delayed.count > 0) return
    this.#delayed.delete(key)
    for (const deliver of delayed.queuedResults) deliver()
  }
}

/**
 * Returns the effective produce timeout.
 * @param timeoutMs the timeout that the client requested; 0 = the default.
 */
export function timeoutOf(
  timeoutMs: number,
  { produceTimeoutDefaultMs, produceTimeoutMaxMs }: ProduceTimeouts,
): number {
  return Math.min(timeoutMs === 0 ? produceTimeoutDefaultMs : timeoutMs, produceTimeoutMaxMs)
}

function validateBatchRequest({ topic, topicId }: NamedPartition, batch: Buffer): StratalogError | null {
  if (topic === '') return invalidField('topic', 'a batch has no topic name')
  const error = checkOptionalTopicId(topicId)
  return error ?? (batch.length === 0 ? invalidField('record_batch', `a batch for ${topic} has no bytes`) : null)
}

function keyOf({ topic, partition }: NamedPartition): string {
  return `${topic}/${partition}`
}
