/**
 * How much clients may write, read and change, as the cluster's quotas say: the services ask here.
 *
 * Each broker counts for itself. What a client has sent is always taken, and then it has to wait: how it is made to is up to its protocol.
 */
import { StratalogError } from '@stratalog/proto'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { type Clock, pauseOn } from '../runtime/clock.ts'
import { whileAuthorized } from '../security/call-authorization.ts'
import { QuotaMeters, type QuotaUser } from '../security/quota-meters.ts'
import type { RequestContext } from './request-context.ts'

export interface QuotasOptions {
  readonly image: () => Pick<MetadataImage, 'security'>
  readonly clock: Pick<Clock, 'nowMs' | 'monotonicMs' | 'schedule'>
}

/** Calls that wait are held in memory. */
const CALL_WAIT_MS_MAX = 30_000
/** How long a new connection may wait to be served: clients give up after ten seconds. */
const CONNECTION_WAIT_MS_MAX = 5_000

export class Quotas {
  /** Bytes of batches and records. */
  readonly written: QuotaMeters
  readonly read: QuotaMeters
  /** Partitions that are created and deleted. */
  readonly #changed: QuotaMeters
  readonly #connected: QuotaMeters
  readonly #clock: QuotasOptions['clock']

  constructor({ image, clock }: QuotasOptions) {
    const options = { quotas: () => image().security.quotas, clock }
    this.written = new QuotaMeters('producer_byte_rate', options)
    this.read = new QuotaMeters('consumer_byte_rate', options)
    this.#changed = new QuotaMeters('controller_mutation_rate', options)
    this.#connected = new QuotaMeters('connection_creation_rate', options)
    this.#clock = clock
  }

  all(): readonly QuotaMeters[] {
    return [this.written, this.read, this.#changed, this.#connected]
  }

  /**
   * For calls with one answer: resolves when the client is within its quota. Errors: THROTTLING_QUOTA_EXCEEDED when that would take longer
   * than the client waits.
   */
  async whenWithin(meters: QuotaMeters, context: RequestContext): Promise<void> {
    const { deadlineMs, signal } = context
    const startMs = this.#clock.monotonicMs()
    for (let waitMs = meters.waitMs(context); waitMs > 0 && !signal.aborted; waitMs = meters.waitMs(context)) {
      const leftMs = Math.min(
        startMs + CALL_WAIT_MS_MAX - this.#clock.monotonicMs(),
        deadlineMs === null ? Number.POSITIVE_INFINITY : deadlineMs - this.#clock.nowMs(),
      )
      if (waitMs >= leftMs) throw quotaExceeded(waitMs)
      await whileAuthorized(context, pauseOn(this.#clock, waitMs))
    }
  }

  /**
   * For calls with one response that write records: waits for the quota, then counts their bytes. The waiting request is charged to its
   * connection's memory. Errors: THROTTLING_QUOTA_EXCEEDED, OVERLOADED, CANCELLED.
   * @param sizeOf is called only if a quota exists.
   */
  async admitWrite(context: RequestContext, sizeOf: () => number): Promise<void> {
    const { written } = this
    if (!written.isUsed) return
    const bytes = sizeOf()
    const { produceBudget } = context.connection
    // Without an await between the check and the charge, concurrent calls cannot all pass on the same allowance.
    while (written.waitMs(context) > 0) {
      if (produceBudget.isOver) throw new StratalogError('OVERLOADED')
      produceBudget.take(bytes)
      await this.whenWithin(written, context).finally(() => produceBudget.give(bytes))
      if (context.signal.aborted) throw cancellation(context.signal)
    }
    written.spend(context, bytes)
  }

  /**
   * For calls with one response that return records: waits for the quota, reads, and counts the result.
   * Errors: THROTTLING_QUOTA_EXCEEDED, CANCELLED; those of `read`.
   * @param read receives the size at which its response should end; Infinity without a quota.
   */
  async meterRead<Result>(
    context: RequestContext,
    read: (bytesMax: number) => Promise<Result>,
    sizeOf: (result: Result) => number,
  ): Promise<Result> {
    const meters = this.read
    if (meters.waitMs(context) > 0) {
      await this.whenWithin(meters, context)
      if (context.signal.aborted) throw cancellation(context.signal)
    }
    const result = await read(Math.ceil(meters.freeMax(context)))
    if (meters.isUsed) meters.spend(context, sizeOf(result))
    return result
  }

  /**
   * Makes a change that creates or deletes partitions. Whoever is over the quota waits, before or after it, or is refused, as the protocol
   * has it. Errors: THROTTLING_QUOTA_EXCEEDED; those of the change.
   */
  async change<Result>(
    context: RequestContext,
    partitionCount: number,
    change: () => Promise<Result>,
  ): Promise<Result> {
    const meters = this.#changed
    if (!meters.isUsed) return await change()
    if (context.throttle === undefined) {
      await this.whenWithin(meters, context)
    } else if (context.takesQuotaErrors) {
      const waitMs = meters.waitMs(context)
      context.throttle(waitMs)
      if (waitMs > 0) throw quotaExceeded(waitMs)
    }
    const waitMs = meters.spend(context, partitionCount)
    if (!context.takesQuotaErrors) context.throttle?.(waitMs)
    try {
      return await change()
    } catch (error) {
      meters.spend(context, -partitionCount)
      throw error
    }
  }

  /** How long a new connection must wait to be served, ms; null: it is one too many. @param address without a port. */
  connectionWaitMs(address: string): number | null {
    const meters = this.#connected
    if (!meters.isUsed) return 0
    const client: QuotaUser = { principal: { kind: 'User', name: address }, clientId: '' }
    if (meters.waitMs(client) > CONNECTION_WAIT_MS_MAX) return null
    return meters.spend(client, 1)
  }
}

function cancellation({ reason }: AbortSignal): StratalogError {
  return reason instanceof StratalogError ? reason : new StratalogError('CANCELLED')
}

function quotaExceeded(waitMs: number): StratalogError {
  const text = `the quota is used up; try again in ${waitMs} ms`
  return new StratalogError('THROTTLING_QUOTA_EXCEEDED', text, { metadata: { throttleMs: String(waitMs) } })
}
