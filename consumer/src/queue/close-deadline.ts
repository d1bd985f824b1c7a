/**
 * Bounds the closing of a queue or a worker, by the rules of {@link ClosingTime}.
 *
 * A queue waits for handlers, streams, calls and a producer. One probe tells for all of them whether the cluster responds.
 */
import { type Client, ClosingTime } from '@stratalog/client'
import { isStratalogError } from '@stratalog/proto'
import { Milestone } from '../change-signal.ts'

const PROBE_MS = 250

export class CloseDeadline {
  readonly #client: Client
  readonly #group: string
  readonly #over = new Milestone()
  readonly #ending = new AbortController()
  readonly #time: ClosingTime
  readonly #timer: NodeJS.Timeout | undefined
  #isProbing = false
  /** Counts ticks instead of time, so that a handler that blocks the event loop is not taken for an outage. */
  #silentTicks = 0

  /** @param timeoutMs undefined = 30 s while the cluster responds, 3 s while it does not. */
  constructor(client: Client, group: string, timeoutMs: number | undefined) {
    this.#client = client
    this.#group = group
    this.#time = new ClosingTime(timeoutMs, { silentMs: () => this.#silentTicks * PROBE_MS, onOver: this.#over.finish })
    if (timeoutMs === undefined) this.#timer = setInterval(() => void this.#probe(), PROBE_MS)
  }

  shorten(timeoutMs: number | undefined): void {
    this.#time.shorten(timeoutMs)
  }

  /** Resolves when the work is finished or the time is up. */
  async limit(work: Promise<unknown>): Promise<void> {
    try {
      await Promise.race([work, this.#over.done])
    } finally {
      this.#time.end()
      clearInterval(this.#timer)
      this.#ending.abort()
    }
  }

  async #probe(): Promise<void> {
    this.#silentTicks++
    if (this.#isProbing) return
    this.#isProbing = true
    try {
      await this.#client.groups.findCoordinator(this.#group, { signal: this.#ending.signal })
      this.#silentTicks = 0
    } catch (error) {
      // A refusal is a response too: a user that only puts jobs may have no permission on the group.
      if (isStratalogError(error, 'GROUP_AUTHORIZATION_FAILED')) this.#silentTicks = 0
    } finally {
      this.#isProbing = false
    }
  }
}
