/**
 * Tracks which history a client is talking to (`History` in common.proto).
 *
 * Invariant: a broker that has reported an older recovery than another is not used until it reports a current one.
 *
 * A site that is cut off does not know that the other one was promoted, and keeps acknowledging writes. While its
 * brokers report that they are cut off, the client therefore asks its other bootstrap addresses.
 */
import { StratalogError, type stratalog } from '@stratalog/proto'
import { compareHistories } from '@stratalog/proto/records'
import { asBackground } from '../background.ts'
import type { Notices } from '../notices.ts'
import { type BrokerAddress, formatAddress } from './address.ts'

type History = stratalog.v1.History

/** `other` is another cluster, or one that was restored to a state before its last recovery. */
export type HistoryChange = 'newer' | 'other'

export interface HistoryTrackerOptions {
  readonly bootstrap: readonly BrokerAddress[]
  /** The brokers in the last metadata. */
  readonly brokers: () => readonly BrokerAddress[]
  /** Resolves with null if the broker does not respond soon. Never rejects. */
  readonly describe: (broker: BrokerAddress) => Promise<History | null>
  /** Must end the calls and streams to a broker that belongs to a replaced site. */
  readonly onReplaced: (broker: BrokerAddress, error: StratalogError) => void
  readonly notices: Notices
}

const POLL_INTERVAL_MS = 3000

export class HistoryTracker {
  /** Increases with each change. Whatever was cached under an earlier value is outdated. */
  changeCount = 0
  readonly #options: HistoryTrackerOptions
  readonly #listeners = new Set<(change: HistoryChange) => void>()
  /** What each broker has reported last, by `host:port`. */
  readonly #reports = new Map<string, History>()
  /** By `host:port`, until when a broker of another cluster is avoided, as a `performance.now()` value. */
  readonly #foreignUntilMs = new Map<string, number>()
  #current: History | null = null
  #lastResponder: BrokerAddress | null = null
  #survey: { readonly startedMs: number; readonly done: Promise<unknown> } | null = null
  #timer: NodeJS.Timeout | null = null

  constructor(options: HistoryTrackerOptions) {
    this.#options = options
  }

  /** Calls `listener` when the client has met another history. Returns a function that removes it. */
  onChange(listener: (change: HistoryChange) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Returns an error if the broker must not be used; otherwise null. */
  errorOf(broker: BrokerAddress): StratalogError | null {
    if (!this.#current?.recoveryCount && this.#foreignUntilMs.size === 0) return null
    const name = formatAddress(broker)
    if (performance.now() < (this.#foreignUntilMs.get(name) ?? 0))
      return new StratalogError(
        'BROKER_NOT_AVAILABLE',
        `broker ${name} belongs to another cluster than the other brokers`,
      )
    if (compareHistories(this.#current ?? {}, this.#reports.get(name) ?? {}) !== 'older') return null
    const hint = 'Stop the brokers of the replaced site; see "The active site is lost" in docs/runbook.md.'
    const text = `broker ${name} has missed a promotion or recovery, so whatever it acknowledges would be lost`
    return new StratalogError('BROKER_NOT_AVAILABLE', text, { hint })
  }

  /** Takes note of the history in a response. Resolves with an error if the response must not be used. */
  async check(broker: BrokerAddress, history: History): Promise<StratalogError | null> {
    if (await this.#isForeign(broker, history)) return this.errorOf(broker)
    this.#observe(broker, history)
    if (history.isCutOff && this.errorOf(broker) === null) await this.#surveyBrokers()
    return this.errorOf(broker)
  }

  close(): void {
    clearInterval(this.#timer ?? undefined)
    this.#listeners.clear()
  }

  /** A client leaves its cluster for another only if none of its other brokers responds. */
  async #isForeign(broker: BrokerAddress, history: History): Promise<boolean> {
    const known = this.#current
    if (known === null || compareHistories(known, history) !== 'other') return false
    const { bootstrap, brokers, describe, notices } = this.#options
    const name = formatAddress(broker)
    const others = distinct([...bootstrap, ...brokers()]).filter((other) => formatAddress(other) !== name)
    const histories = await Promise.all(others.map(describe))
    if (this.#current?.foundingId !== known.foundingId) return false
    if (!histories.some((each) => each?.foundingId === known.foundingId)) return false
    if (!this.#foreignUntilMs.has(name)) {
      const message = `broker ${name} belongs to another cluster, so the client does not use it`
      notices.report({ code: 'CLUSTER_REPLACED', message, hint: 'Check the bootstrap and advertised addresses.' })
    }
    this.#foreignUntilMs.set(name, performance.now() + POLL_INTERVAL_MS)
    return true
  }

  #observe(broker: BrokerAddress, history: History): void {
    const name = formatAddress(broker)
    const [known, previous] = [this.#current, this.#reports.get(name)]
    this.#reports.set(name, history)
    let relation = known === null ? 'same' : compareHistories(known, history)
    if (relation === 'older' && previous !== undefined && compareHistories(known!, previous) === 'same')
      relation = 'other'
    if (relation === 'older') {
      this.#options.onReplaced(broker, this.errorOf(broker)!)
      return
    }
    this.#current = history
    this.#lastResponder = broker
    if (history.hasSites || history.recoveryCount > 0)
      this.#timer ??= setInterval(
        asBackground(() => void this.#poll()),
        POLL_INTERVAL_MS,
      ).unref()
    if (relation !== 'same') this.#change(relation, name)
  }

  #change(change: HistoryChange, name: string): void {
    const { bootstrap, brokers, notices, onReplaced } = this.#options
    const formerBrokers = [...bootstrap, ...brokers()]
    this.changeCount++
    this.#foreignUntilMs.clear()
    if (change === 'other') for (const other of this.#reports.keys()) if (other !== name) this.#reports.delete(other)
    const what = change === 'other' ? 'another cluster than before' : 'a cluster that has been promoted or recovered'
    notices.report({
      code: 'CLUSTER_REPLACED',
      message: `broker ${name} belongs to ${what}, so the client has dropped its cached metadata and schemas`,
      hint: 'Records that were acknowledged before may be missing, and their offsets may be reused.',
    })
    for (const listener of this.#listeners) listener(change)
    if (change === 'other') return
    for (const broker of formerBrokers) {
      const error = this.errorOf(broker)
      if (error !== null) onReplaced(broker, error)
    }
    void this.#ask(formerBrokers)
  }

  async #poll(): Promise<void> {
    const responder = this.#lastResponder!
    const history = await this.#options.describe(responder)
    if (history !== null) this.#observe(responder, history)
    // A broker that has only been slow to learn of a recovery becomes usable again.
    const { bootstrap, brokers } = this.#options
    await this.#ask([...bootstrap, ...brokers()].filter((broker) => this.errorOf(broker) !== null))
    if (history?.isCutOff !== false) await this.#surveyBrokers()
  }

  /** Asks the bootstrap addresses, unless that has just been done. */
  #surveyBrokers(): Promise<unknown> {
    const startedMs = performance.now()
    if (this.#survey === null || startedMs - this.#survey.startedMs >= POLL_INTERVAL_MS / 2) {
      const done = this.#ask(this.#options.bootstrap)
      // Only the first survey delays responses. The poll repeats it.
      this.#survey = { startedMs, done: this.#survey === null ? done : Promise.resolve() }
    }
    return this.#survey.done
  }

  #ask(brokers: readonly BrokerAddress[]): Promise<unknown> {
    const ask = async (broker: BrokerAddress): Promise<void> => {
      const history = await this.#options.describe(broker)
      // A bootstrap address may lead to an unrelated cluster, which only a call that the client uses should adopt.
      if (history !== null && compareHistories(this.#current ?? {}, history) !== 'other') this.#observe(broker, history)
    }
    return Promise.all(distinct(brokers).map(ask))
  }
}

function distinct(brokers: readonly BrokerAddress[]): BrokerAddress[] {
  return [...new Map(brokers.map((broker) => [formatAddress(broker), broker])).values()]
}
