/**
 * Starts the Produce requests of a backlogged client together, so that each partition's batches share one write, one
 * sync and one replication round trip.
 *
 * A client's *window* is the number of requests that it keeps in flight: five for Kafka's Java client, with 16 KiB per
 * partition in each. If every request starts on arrival, it is acknowledged alone, the client sends the next one alone,
 * and nearly every batch needs its own sync on every replica. If a full window starts together, its responses arrive
 * together, and the client refills the window immediately.
 *
 * Gathering begins when a client has filled its window, and pauses when the window repeatedly fails to arrive in time.
 * A client that always waits for each response is never delayed, and neither is a small request.
 *
 * Invariant: requests start in the order of their arrival, each at most `waitMs` after it; a large window has that
 * long for every 256 KiB.
 */
import type { Clock } from '../../runtime/clock.ts'

/** A smaller window has too little to gain, and would lose the overlap between client and broker. */
const WINDOW_MIN = 3
/** A smaller request does not hold a full batch, so its client has no backlog. */
const REQUEST_BYTES_MIN = 8 * 1024
/** A larger window keeps the disk and the network busy, which would idle while it is gathered. */
const WINDOW_BYTES_MAX = 512 * 1024
/** The limit while the broker is short of CPU time, most of which it spends per partition and round. */
const BUSY_WINDOW_BYTES_MAX = 4 * 1024 * 1024
const BYTES_PER_WAIT = 256 * 1024
/** The window is estimated again after this many requests, because a client's pipelining depth may fall. */
const ESTIMATE_REQUEST_COUNT = 64
/** Each complete window earns one credit, and each timeout costs at least one. Gathering pauses at 0. */
const CREDIT_INITIAL = 8
const CREDIT_MAX = 16
/** The cost of a timeout with no request in flight: the client had no more to send, and waited for nothing. */
const IDLE_TIMEOUT_COST = 3
/** Pauses double in length until gathering succeeds, because each attempt delays some requests. */
export const PAUSE_MS_MIN = 250
const PAUSE_MS_MAX = 4000

export interface ProduceGathererOptions<Request> {
  /** The longest delay of a request in a small window; 0 disables gathering. */
  readonly waitMs: number
  readonly clock: Pick<Clock, 'monotonicMs' | 'schedule'>
  /** The number of requests that have started and have no response yet. */
  readonly inFlightCount: () => number
  readonly isBrokerBusy: () => boolean
  readonly start: (request: Request) => void
  /** Called after a timeout has started the held requests. */
  readonly onTimeout: () => void
}

export class ProduceGatherer<Request> {
  readonly #options: ProduceGathererOptions<Request>
  #held: Request[] = []
  #heldBytes = 0
  /** The most requests that the client has recently had outstanding. */
  #window = 0
  /** The requests since the last estimate of the window, and the most that were outstanding among them. */
  #sample = { requestCount: 0, outstandingMax: 0 }
  /** Positive while gathering. */
  #credit = 0
  #pausedUntilMs = Number.NEGATIVE_INFINITY
  #nextPauseMs = PAUSE_MS_MIN
  #cancelTimer: (() => void) | null = null

  constructor(options: ProduceGathererOptions<Request>) {
    this.#options = options
  }

  get heldBytes(): number {
    return this.#heldBytes
  }

  /** Starts a Produce request now, or with the rest of its window. */
  add(request: Request, sizeBytes: number): void {
    const { waitMs, clock, inFlightCount } = this.#options
    this.#held.push(request)
    this.#heldBytes += sizeBytes
    const outstandingCount = inFlightCount() + this.#held.length
    const isWindowFull = outstandingCount === this.#window
    this.#estimateWindow(outstandingCount)
    const windowBytes = sizeBytes * this.#window
    const isEligible = waitMs > 0 && sizeBytes >= REQUEST_BYTES_MIN && this.#isWorthGathering(windowBytes)
    if (isEligible && isWindowFull && this.#credit === 0 && clock.monotonicMs() >= this.#pausedUntilMs) {
      this.#credit = CREDIT_INITIAL
    }
    if (!isEligible || this.#credit === 0) {
      this.flush()
    } else if (this.#held.length === this.#window) {
      this.#credit = Math.min(CREDIT_MAX, this.#credit + 1)
      if (this.#credit === CREDIT_MAX) this.#nextPauseMs = PAUSE_MS_MIN
      this.flush()
    } else {
      const delayMs = windowBytes <= WINDOW_BYTES_MAX ? waitMs : waitMs * Math.ceil(windowBytes / BYTES_PER_WAIT)
      this.#cancelTimer ??= clock.schedule(delayMs, () => this.#onTimeout())
    }
  }

  /** Starts the held requests. Call it before any other request is queued, and before the connection closes. */
  flush(): void {
    const held = this.#held
    if (held.length === 0) return
    this.#held = []
    this.#heldBytes = 0
    this.#cancelTimer?.()
    this.#cancelTimer = null
    for (const request of held) this.#options.start(request)
  }

  #estimateWindow(outstandingCount: number): void {
    const sample = this.#sample
    sample.outstandingMax = Math.max(sample.outstandingMax, outstandingCount)
    this.#window = Math.max(this.#window, outstandingCount)
    if (++sample.requestCount < ESTIMATE_REQUEST_COUNT) return
    this.#window = sample.outstandingMax
    this.#sample = { requestCount: 0, outstandingMax: 0 }
  }

  #isWorthGathering(windowBytes: number): boolean {
    if (this.#window < WINDOW_MIN) return false
    return windowBytes <= WINDOW_BYTES_MAX || (windowBytes <= BUSY_WINDOW_BYTES_MAX && this.#options.isBrokerBusy())
  }

  #onTimeout(): void {
    const { clock, inFlightCount } = this.#options
    this.#credit = Math.max(0, this.#credit - (inFlightCount() === 0 ? IDLE_TIMEOUT_COST : 1))
    if (this.#credit === 0) {
      this.#pausedUntilMs = clock.monotonicMs() + this.#nextPauseMs
      this.#nextPauseMs = Math.min(PAUSE_MS_MAX, 2 * this.#nextPauseMs)
    }
    this.flush()
    this.#options.onTimeout()
  }
}
