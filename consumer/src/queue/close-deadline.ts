/**
 * Limits how long closing a queue or a worker may take. {@link CloseTimer} decides when the time is up.
 *
 * A closing queue waits for handlers, streams, calls and a producer. Instead of monitoring each of them, a single
 * periodic probe checks whether the cluster still responds.
 */
import { CloseTimer } from '@stratalog/client'

/** Resolves if the cluster responds. */
export type Probe = (signal: AbortSignal) => Promise<unknown>

const PROBE_INTERVAL_MS = 250

export class CloseDeadline {
  readonly #probe: Probe
  readonly #expired = Promise.withResolvers<void>()
  readonly #abortController = new AbortController()
  readonly #time: CloseTimer
  readonly #timer: NodeJS.Timeout | undefined
  #isProbing = false
  /**
   * The number of ticks since a probe last succeeded. Ticks are counted instead of time, so that a handler that blocks
   * the event loop is not mistaken for an outage.
   */
  #silentTicks = 0

  /** @param timeoutMs the time limit. If undefined, it is 30 s while the cluster responds and 3 s while it does not. */
  constructor(timeoutMs: number | undefined, probe: Probe) {
    this.#probe = probe
    this.#time = new CloseTimer(timeoutMs, {
      silentMs: () => this.#silentTicks * PROBE_INTERVAL_MS,
      onOver: this.#expired.resolve,
    })
    if (timeoutMs === undefined) this.#timer = setInterval(() => void this.#tick(), PROBE_INTERVAL_MS)
  }

  shorten(timeoutMs: number | undefined): void {
    this.#time.shorten(timeoutMs)
  }

  /** Resolves when the work is finished or the time is up. */
  async waitFor(work: Promise<unknown>): Promise<void> {
    try {
      await Promise.race([work, this.#expired.promise])
    } finally {
      this.#time.end()
      clearInterval(this.#timer)
      this.#abortController.abort()
    }
  }

  async #tick(): Promise<void> {
    this.#silentTicks++
    if (this.#isProbing) return
    this.#isProbing = true
    const [{ status }] = await Promise.allSettled([this.#probe(this.#abortController.signal)])
    if (status === 'fulfilled') this.#silentTicks = 0
    this.#isProbing = false
  }
}
