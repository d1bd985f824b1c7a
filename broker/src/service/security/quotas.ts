/**
 * Enforces the cluster's quotas on client writes, reads and partition changes.
 *
 * Each broker meters independently. Data that a client has already sent is always accepted, and the client is throttled
 * afterwards in a protocol-specific way.
 */

import { StratalogError } from '@stratalog/proto'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { outOfProduceMemory } from '../../runtime/capacities.ts'
import { type Clock, sleepOn } from '../../runtime/clock.ts'
import { whileAuthorized } from '../../security/call-authorization.ts'
import { type QuotaClient, QuotaMeters } from '../../security/quota-meters.ts'
import type { RequestContext } from '../request-context.ts'

export interface QuotasOptions {
  readonly image: () => Pick<MetadataImage, 'security'>
  readonly clock: Pick<Clock, 'nowMs' | 'monotonicMs' | 'schedule'>
}

/** Maximum time that a call waits for its quota. Bounded because throttled calls are held in memory. */
const CALL_WAIT_MS_MAX = 30_000
/** Maximum delay for a new connection. Clients time out after 10 s. */
const CONNECTION_WAIT_MS_MAX = 5_000

export class Quotas {
  /** Meters the bytes of batches and records that clients write. */
  readonly writeMeters: QuotaMeters
  /** Meters the bytes that clients read. */
  readonly readMeters: QuotaMeters
  /** Meters the partitions that clients create and delete. */
  readonly #partitionChanges: QuotaMeters
  readonly #newConnections: QuotaMeters
  readonly #clock: QuotasOptions['clock']

  constructor({ image, clock }: QuotasOptions) {
    const options = { quotas: () => image().security.quotas, clock }
    this.writeMeters = new QuotaMeters('producer_byte_rate', options)
    this.readMeters = new QuotaMeters('consumer_byte_rate', options)
    this.#partitionChanges = new QuotaMeters('controller_mutation_rate', options)
    this.#newConnections = new QuotaMeters('connection_creation_rate', options)
    this.#clock = clock
  }

  all(): readonly QuotaMeters[] {
    return [this.writeMeters, this.readMeters, this.#partitionChanges, this.#newConnections]
  }

  /**
   * Resolves when the client of a unary call is within its quota. Errors: THROTTLING_QUOTA_EXCEEDED if the wait would
   * exceed the call's deadline or {@link CALL_WAIT_MS_MAX}.
   */
  async waitForQuota(meters: QuotaMeters, context: RequestContext): Promise<void> {
    const { deadlineMs, signal } = context
    const startMs = this.#clock.monotonicMs()
    for (let waitMs = meters.waitMs(context); waitMs > 0 && !signal.aborted; waitMs = meters.waitMs(context)) {
      const remainingMs = Math.min(
        startMs + CALL_WAIT_MS_MAX - this.#clock.monotonicMs(),
        deadlineMs === null ? Number.POSITIVE_INFINITY : deadlineMs - this.#clock.nowMs(),
      )
      if (waitMs >= remainingMs) throw quotaExceeded(waitMs)
      await whileAuthorized(context, sleepOn(this.#clock, waitMs))
    }
  }

  /**
   * Admits a unary call that writes records: waits for the quota, then charges their bytes. While the call waits, its
   * bytes count against the connection's produce budget. Errors: THROTTLING_QUOTA_EXCEEDED, OVERLOADED, CANCELLED.
   * @param sizeOf is called only if a quota exists.
   */
  async admitWrite(context: RequestContext, sizeOf: () => number): Promise<void> {
    const { writeMeters } = this
    if (!writeMeters.hasQuotas) return
    const bytes = sizeOf()
    const { produceBudget } = context.connection
    // No await may separate the final check from the charge. Otherwise concurrent calls could share one allowance.
    while (writeMeters.waitMs(context) > 0) {
      if (produceBudget.isExhausted) throw outOfProduceMemory()
      produceBudget.acquire(bytes)
      await this.waitForQuota(writeMeters, context).finally(() => produceBudget.release(bytes))
      if (context.signal.aborted) throw cancellation(context.signal)
    }
    writeMeters.spend(context, bytes)
  }

  /**
   * Meters a unary call that returns records: waits for the quota, reads, and charges the result.
   * Errors: THROTTLING_QUOTA_EXCEEDED, CANCELLED; any error of `read`.
   * @param readMeters receives the size limit of its response; Infinity without a quota.
   */
  async meterRead<Result>(
    context: RequestContext,
    readMeters: (bytesMax: number) => Promise<Result>,
    sizeOf: (result: Result) => number,
  ): Promise<Result> {
    const meters = this.readMeters
    if (meters.waitMs(context) > 0) {
      await this.waitForQuota(meters, context)
      if (context.signal.aborted) throw cancellation(context.signal)
    }
    const result = await readMeters(Math.ceil(meters.burstMax(context)))
    if (meters.hasQuotas) meters.spend(context, sizeOf(result))
    return result
  }

  /**
   * Runs a change that creates or deletes partitions. Depending on its protocol, a client that is over its quota is
   * delayed before or after the change, or rejected. Errors: THROTTLING_QUOTA_EXCEEDED; any error of `change`.
   */
  async meterPartitionChange<Result>(
    context: RequestContext,
    partitionCount: number,
    change: () => Promise<Result>,
  ): Promise<Result> {
    const meters = this.#partitionChanges
    if (!meters.hasQuotas) return await change()
    if (context.throttle === undefined) {
      await this.waitForQuota(meters, context)
    } else if (context.acceptsQuotaErrors) {
      const waitMs = meters.waitMs(context)
      context.throttle(waitMs)
      if (waitMs > 0) throw quotaExceeded(waitMs)
    }
    const waitMs = meters.spend(context, partitionCount)
    if (!context.acceptsQuotaErrors) context.throttle?.(waitMs)
    try {
      return await change()
    } catch (error) {
      meters.spend(context, -partitionCount)
      throw error
    }
  }

  /**
   * The delay in ms before a new connection is served; null if it must be refused.
   * @param address the client's address, without a port.
   */
  connectionWaitMs(address: string): number | null {
    const meters = this.#newConnections
    if (!meters.hasQuotas) return 0
    const client: QuotaClient = { principal: { kind: 'User', name: address }, clientId: '' }
    if (meters.waitMs(client) > CONNECTION_WAIT_MS_MAX) return null
    return meters.spend(client, 1)
  }
}

function cancellation({ reason }: AbortSignal): StratalogError {
  return reason instanceof StratalogError ? reason : new StratalogError('CANCELLED')
}

function quotaExceeded(waitMs: number): StratalogError {
  const text = `the quota is exceeded; retry in ${waitMs} ms`
  return new StratalogError('THROTTLING_QUOTA_EXCEEDED', text, { metadata: { throttleMs: String(waitMs) } })
}
