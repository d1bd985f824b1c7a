/**
 * Tracks how long ago this broker last confirmed that its metadata was current, so that it does not indefinitely
 * authenticate and authorize clients with outdated users, ACLs and revocations.
 *
 * An idle metadata log sends no messages, so the absence of messages proves nothing. The broker polls the controllers
 * for their applied offsets instead. When a majority has responded and this broker has applied the highest of those
 * offsets, its metadata was current at the time of the request. The leader's response alone is not enough, because a
 * leader that was paused or partitioned may not know that it has been replaced.
 */

import { StratalogError } from '@stratalog/proto'
import { quorumOf } from '../controller/commands.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'
import { Listeners } from '../runtime/listeners.ts'
import { type ReportedProblem, reported } from '../runtime/reported-problem.ts'

export interface MetadataFreshnessOptions {
  readonly brokerId: number
  readonly image: () => Pick<MetadataImage, 'controllers' | 'metadataOffset'>
  /**
   * Returns the age above which the metadata is stale; 0 for no limit. Pass null instead of a function if neither
   * authentication nor authorization depends on the metadata.
   */
  readonly ageMsMax: (() => number) | null
  /** Resolves with the metadata offset that a broker has applied; null if it does not respond. */
  readonly appliedOffsetOf: (brokerId: number) => Promise<number | null>
  readonly clock: Pick<Clock, 'every' | 'monotonicMs'>
  readonly logger: EventLog
}

/** The `reason` detail of the errors that this module creates. */
const REASON = 'METADATA_STALE'
const HINT = 'Use another broker. If all of them refuse, see StratalogMetadataStale in docs/runbook.md.'
const TICK_MS = 500
const POLL_INTERVAL_MS_MAX = 10_000
/** The controllers are polled at least this many times within the age limit. */
const POLLS_PER_LIMIT = 5
/** Age of the metadata at which the health report starts to show a warning. */
const WARNING_AGE_MS = 60_000

export class MetadataFreshness {
  readonly #options: MetadataFreshnessOptions
  readonly #listeners = new Listeners()
  /** When the metadata was last known to be current; null before {@link start}, and if the age is not tracked. */
  #confirmedAtMs: number | null = null
  /** The oldest poll result whose metadata offset this broker has not reached yet. */
  #pending: { readonly requestedAtMs: number; readonly metadataOffset: number } | null = null
  /** The last observed age limit, to detect changes of the setting. */
  #knownLimitMs = 0
  /** End of the grace period after a change of the limit. The metadata is not stale before then. */
  #graceEndMs = Number.NEGATIVE_INFINITY
  #isPolling = false
  #wasStale = false

  constructor(options: MetadataFreshnessOptions) {
    this.#options = options
  }

  /**
   * Starts polling the controllers. Call it once the broker has applied its registration.
   * @returns a function that stops the polling.
   */
  start(): () => void {
    const { ageMsMax, clock } = this.#options
    if (ageMsMax === null) return () => undefined
    this.#confirmedAtMs = clock.monotonicMs()
    this.#knownLimitMs = this.#limitMs
    return clock.every(TICK_MS, () => this.#tick())
  }

  /** Time since the metadata was last confirmed as current; null if it is not tracked. */
  get ageMs(): number | null {
    const { brokerId, image, clock } = this.#options
    if (this.#confirmedAtMs === null) return null
    const { controllers } = image()
    const isOnlyController = controllers.length === 1 && controllers[0]!.brokerId === brokerId
    if (isOnlyController) this.#confirmedAtMs = clock.monotonicMs()
    return isOnlyController ? 0 : clock.monotonicMs() - this.#confirmedAtMs
  }

  /**
   * Whether the metadata is older than the limit. It is computed from the clock on each call, so it is correct
   * immediately after a pause of the process.
   */
  get isStale(): boolean {
    return this.#remainingMs() < 0
  }

  /**
   * The error for a new request; null unless the metadata is stale. There is no dedicated error code, because clients
   * do not retry after an unknown one.
   */
  stalenessError(): StratalogError | null {
    return this.isStale ? this.#error('BROKER_NOT_AVAILABLE') : null
  }

  /**
   * The error for a stream or request in progress; null unless the metadata is stale. The code is NETWORK_EXCEPTION,
   * because producers take BROKER_NOT_AVAILABLE to mean that nothing was written.
   */
  interruptionError(): StratalogError | null {
    return this.isStale ? this.#error('NETWORK_EXCEPTION') : null
  }

  /**
   * Calls `listener` when the metadata has become stale or current again.
   * @returns a function that removes it.
   */
  onChange(listener: () => void): () => void {
    return this.#listeners.add(listener)
  }

  /** Returns warnings about outdated metadata for the health report. */
  problems(): ReportedProblem[] {
    const ageMs = this.ageMs ?? 0
    if (this.isStale)
      return reported('metadata-stale', `metadata is stale, so clients are refused: ${this.#causeText()}`)
    if (ageMs < WARNING_AGE_MS) return []
    const consequence = this.#limitMs === 0 ? '' : `; clients will be refused in ${formatSeconds(this.#remainingMs())}`
    return reported('metadata-outdated', `metadata may be outdated: ${this.#causeText()}${consequence}`)
  }

  get #limitMs(): number {
    return this.#options.ageMsMax?.() ?? 0
  }

  /**
   * Returns the time until the metadata is stale. The polling interval depends on the age limit, so after the limit is
   * lowered, the last confirmation may already be too old. A change of the limit therefore starts a grace period. Its
   * length is the new limit or the time that remained under the previous limit, whichever is shorter.
   */
  #remainingMs(): number {
    const { ageMs } = this
    if (ageMs === null) return Number.POSITIVE_INFINITY
    const nowMs = this.#options.clock.monotonicMs()
    const remainingMsForLimit = (limitMs: number): number =>
      limitMs === 0 ? Number.POSITIVE_INFINITY : Math.max(limitMs - ageMs, this.#graceEndMs - nowMs)
    const limitMs = this.#limitMs
    if (limitMs !== this.#knownLimitMs) {
      this.#graceEndMs = nowMs + Math.min(limitMs, remainingMsForLimit(this.#knownLimitMs))
      this.#knownLimitMs = limitMs
    }
    return remainingMsForLimit(limitMs)
  }

  #causeText(): string {
    return `a majority of the controllers last confirmed it ${formatSeconds(this.ageMs ?? 0)} ago`
  }

  #error(code: 'BROKER_NOT_AVAILABLE' | 'NETWORK_EXCEPTION'): StratalogError {
    const text =
      `broker ${this.#options.brokerId} refuses clients because its metadata is stale: ${this.#causeText()} ` +
      `(the limit is ${formatSeconds(this.#limitMs)})`
    return new StratalogError(code, text, { hint: HINT, metadata: { reason: REASON } })
  }

  #tick(): void {
    this.#update()
    const intervalMs = Math.min(POLL_INTERVAL_MS_MAX, this.#limitMs / POLLS_PER_LIMIT || POLL_INTERVAL_MS_MAX)
    if (!this.#isPolling && (this.ageMs ?? 0) >= intervalMs) void this.#poll()
  }

  async #poll(): Promise<void> {
    const { image, appliedOffsetOf, clock } = this.#options
    const { controllers } = image()
    const requestedAtMs = clock.monotonicMs()
    this.#isPolling = true
    const responses = await Promise.all(controllers.map(({ brokerId }) => appliedOffsetOf(brokerId)))
    this.#isPolling = false
    const offsets = responses.filter((offset) => offset !== null)
    if (offsets.length < quorumOf(controllers.length)) return
    const result = { requestedAtMs, metadataOffset: Math.max(...offsets) }
    // Keep an older pending result, because under constant changes this broker might never catch up with the newest.
    if (this.#pending === null || result.metadataOffset <= image().metadataOffset) this.#pending = result
    this.#update()
  }

  #update(): void {
    const { image, logger } = this.#options
    if (this.#pending !== null && image().metadataOffset >= this.#pending.metadataOffset) {
      this.#confirmedAtMs = this.#pending.requestedAtMs
      this.#pending = null
    }
    const { isStale, ageMs } = this
    if (isStale === this.#wasStale) return
    this.#wasStale = isStale
    if (isStale) logger.error({ ageMs, hint: HINT }, 'the metadata is stale: this broker refuses clients')
    else logger.info({}, 'the metadata is current again: this broker serves clients')
    this.#listeners.notify()
  }
}

function formatSeconds(ms: number): string {
  return `${Math.round(ms / 1000)} s`
}
