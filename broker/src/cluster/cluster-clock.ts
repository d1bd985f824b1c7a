/**
 * The clock of a broker's core. It shows the time on which the brokers agree (see clock-agreement.ts), for which it
 * reads their clocks every second. Timers and the monotonic time are the host's.
 *
 * It stores the expiry time now and then, so that a restart does not make the broker depend on its own clock.
 */

import { StratalogError } from '@stratalog/proto'
import { formatDuration } from '@stratalog/proto/duration'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { roleOf } from '../metadata/sites.ts'
import type { Peers } from '../peer/peer-network.ts'
import type { PeerRequests } from '../peer/peer-requests.ts'
import { type Clock, sleepOn } from '../runtime/clock.ts'
import { ClockAgreement } from '../runtime/clock-agreement.ts'
import { CoalescedTask } from '../runtime/coalesced-task.ts'
import type { EventLog } from '../runtime/event-log.ts'
import { type ReportedProblem, reported } from '../runtime/reported-problem.ts'
import type { KeyValueStore } from '../storage/key-value-store.ts'
import { nullOnError } from './leader-requests.ts'
import { CLOCK } from './peer-requests.ts'

export interface ClusterClockOptions {
  readonly brokerId: number
  /** The host's clock. */
  readonly clock: Clock
  readonly image: () => Pick<MetadataImage, 'brokers' | 'controllers' | 'sites' | 'topicsById'>
  readonly peers: Pick<Peers, 'isUp'>
  readonly requests: Pick<PeerRequests, 'send' | 'serve'>
  readonly store: Pick<KeyValueStore, 'get' | 'batch'>
  readonly logger: EventLog
  readonly onFatal: (error: unknown) => void
}

interface PeerClock {
  readonly brokerId: number
  readonly originMs: number
}

const STORE_KEY = 'local/time'
const READ_INTERVAL_MS = 1000
const START_RETRY_MS = 100
const STORE_INTERVAL_MS = 600_000
/** The smallest difference that is reported, and the time for which a delay of expiry must last to be reported. */
const REPORTED_MS_MIN = 5000
const CLOCK_REMEDY = 'check the time service of that host'

export class ClusterClock implements Clock {
  readonly #options: ClusterClockOptions
  readonly #host: Clock
  readonly #round = new CoalescedTask(() => this.#readClocks())
  /** Null until {@link start}. */
  #agreement: ClockAgreement | null = null
  #peerClocks: readonly PeerClock[] = []
  #isSole = true
  /** Whether another broker has responded to a request for its clock. */
  #hasReachedPeer = false
  #isStopped = false
  #stopReading: (() => void) | null = null
  /** This and the next are monotonic times. */
  #storeAtMs = 0
  #delayedSinceMs: number | null = null
  #isOff = false

  constructor(options: ClusterClockOptions) {
    this.#options = options
    this.#host = options.clock
    options.requests.serve(CLOCK, () => ({ nowMs: this.#hostMs() }))
  }

  /**
   * Resolves when the reachable brokers' clocks have been read. A broker that needed another one to register waits for
   * at least one of them, so that it dates nothing by its own clock alone. The metadata must be current.
   * Errors: StoreError; SHUTTING_DOWN when `signal` aborts.
   */
  async start(signal?: AbortSignal): Promise<void> {
    const { brokerId, image, store } = this.#options
    // A recovery may make this broker the only controller while it waits.
    const needsPeer = (): boolean => image().controllers.some((controller) => controller.brokerId !== brokerId)
    const storedMs = Number((await store.get(STORE_KEY))?.toString())
    const storedOriginMs = Number.isFinite(storedMs) ? storedMs - this.monotonicMs() : null
    this.#agreement = new ClockAgreement(this.#ownOriginMs(), storedOriginMs)
    this.#stopReading = this.every(READ_INTERVAL_MS, () => this.refresh())
    for (await this.#round.run(); needsPeer() && !this.#hasReachedPeer; await this.#round.run()) {
      if (signal?.aborted) throw new StratalogError('SHUTTING_DOWN')
      await sleepOn(this, START_RETRY_MS)
    }
  }

  stop(): void {
    this.#isStopped = true
    this.#stopReading?.()
  }

  /** Reads the brokers' clocks without waiting for the next interval. */
  refresh(): void {
    if (this.#agreement !== null && !this.#isStopped) this.#round.run().catch(this.#options.onFatal)
  }

  nowMs(): number {
    return this.#timeMs('dateMs') + this.aheadMs
  }

  expiryTimeMs(): number {
    return (this.#agreement === null ? 0 : this.#timeMs('expiryMs')) + this.aheadMs
  }

  monotonicMs(): number {
    return this.#host.monotonicMs()
  }

  every(intervalMs: number, task: () => void): () => void {
    return this.#host.every(intervalMs, task)
  }

  schedule(delayMs: number, task: () => void): () => void {
    return this.#host.schedule(delayMs, task)
  }

  onTimePassed(listener: (passedMs: number) => void): () => void {
    return this.#host.onTimePassed?.(listener) ?? (() => undefined)
  }

  /** Time that a test has skipped needs no agreement: it is added to the agreed time. */
  get aheadMs(): number {
    return this.#host.aheadMs ?? 0
  }

  /** How far the expiry time is behind the date. */
  get expiryDelayMs(): number {
    const ownMs = this.#ownOriginMs()
    return this.#agreement === null ? 0 : Math.round(this.#agreement.dateMs(ownMs) - this.#agreement.expiryMs(ownMs))
  }

  problems(): readonly ReportedProblem[] {
    if (this.#isSole) return []
    const ownError = this.#describeError(this.#ownOriginMs())
    const problems = ownError === null ? [] : reported('clock-off', `its clock is ${ownError}: ${CLOCK_REMEDY}`)
    if (this.monotonicMs() - (this.#delayedSinceMs ?? Number.POSITIVE_INFINITY) >= REPORTED_MS_MIN) {
      const cause =
        this.#peerClocks.length === 0
          ? 'it reaches no other broker to compare clocks with; start them, or decommission them'
          : `the clocks differ by ${formatDuration(this.expiryDelayMs)} and have no majority; correct the wrong one`
      problems.push({ kind: 'expiry-delayed', text: `retention and expiry are held back: ${cause}` })
    }
    return problems
  }

  #hostMs(): number {
    return this.#host.nowMs() - this.aheadMs
  }

  #ownOriginMs(): number {
    return this.#hostMs() - this.monotonicMs()
  }

  #timeMs(kind: 'dateMs' | 'expiryMs'): number {
    const hostMs = this.#hostMs()
    const originMs = hostMs - this.monotonicMs()
    return hostMs + Math.round((this.#agreement?.[kind](originMs) ?? originMs) - originMs)
  }

  #describeError(originMs: number): string | null {
    const errorMs = this.#agreement?.errorOf(originMs) ?? 0
    if (Math.abs(errorMs) < REPORTED_MS_MIN) return null
    return `${formatDuration(Math.abs(errorMs))} ${errorMs > 0 ? 'ahead of' : 'behind'} the cluster's time`
  }

  async #readClocks(): Promise<void> {
    const { brokerId, image, peers } = this.#options
    const { brokers, controllers } = image()
    // The active site keeps its time without the standby site, which can then neither delay nor outvote it.
    const isStandby = (id: number): boolean => roleOf(image(), id) !== 'active'
    const brokerIds = [...brokers.keys()].filter((id) => isStandby(brokerId) || !isStandby(id))
    const otherIds = new Set([...brokerIds, ...controllers.map((controller) => controller.brokerId)])
    otherIds.delete(brokerId)
    const clocks = await Promise.all([...otherIds].filter((id) => peers.isUp(id)).map((id) => this.#readPeer(id)))
    if (this.#isStopped) return
    this.#peerClocks = clocks.filter((clock) => clock !== null)
    this.#isSole = otherIds.size === 0
    const origins = this.#peerClocks.map(({ originMs }) => originMs)
    if (this.#isSole) this.#agreement!.observeSole(this.monotonicMs(), this.#ownOriginMs())
    else this.#agreement!.observeCluster(this.monotonicMs(), this.#ownOriginMs(), origins)
    this.#logChanges()
    this.#storeIfDue()
  }

  /** Returns null if the broker does not respond in time. */
  async #readPeer(brokerId: number): Promise<PeerClock | null> {
    const sentAtMs = this.monotonicMs()
    const reading = await nullOnError(this.#options.requests.send(brokerId, CLOCK, null))
    const receivedAtMs = this.monotonicMs()
    // A pause of this process can keep the timeout from firing first.
    if (reading === null || receivedAtMs - sentAtMs > CLOCK.timeoutMs) return null
    this.#hasReachedPeer = true
    return { brokerId, originMs: reading.nowMs - receivedAtMs }
  }

  #logChanges(): void {
    const { logger } = this.#options
    const error = this.#describeError(this.#ownOriginMs())
    if (error !== null && !this.#isOff) logger.warn({}, `this broker's clock is ${error}, and nothing expires by it`)
    else if (error === null && this.#isOff) logger.info({}, "this broker's clock agrees with the cluster's time again")
    this.#isOff = error !== null
    const isDelayed = this.expiryDelayMs >= REPORTED_MS_MIN
    this.#delayedSinceMs = isDelayed ? (this.#delayedSinceMs ?? this.monotonicMs()) : null
  }

  #storeIfDue(): void {
    const { store, onFatal } = this.#options
    if (this.#delayedSinceMs !== null || this.monotonicMs() < this.#storeAtMs) return
    this.#storeAtMs = this.monotonicMs() + STORE_INTERVAL_MS
    const value = Buffer.from(String(this.#timeMs('expiryMs')))
    store.batch([{ kind: 'put', key: STORE_KEY, value }], { sync: false }).catch(onFatal)
  }
}
