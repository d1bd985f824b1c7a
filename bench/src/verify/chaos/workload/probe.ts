/**
 * A producer that sends a small value every millisecond to one partition and measures the gaps between
 * acknowledgements. A gap shows how long a user would have been unable to write.
 */
import { createProducer, isStratalogError, type Producer } from '@stratalog/producer'

const IN_FLIGHT_MAX = 20_000
const INTERVAL_MS = 1

export class Probe {
  readonly #partition: { readonly topic: string; readonly partition: number }
  readonly #producer: Producer
  readonly #timer: NodeJS.Timeout
  readonly counts = { sent: 0, ok: 0, failed: 0 }
  readonly #value = Buffer.alloc(32)
  #startedMs: number = performance.now()
  #inFlightCount = 0
  #lastAckMs: number | null = null
  #longestGapMs = 0
  #errorCodes: string[] = []

  constructor(bootstrap: string, target: { readonly topic: string; readonly partition: number }) {
    this.#partition = target
    this.#producer = createProducer({ bootstrap, clientId: 'chaos-probe' }, { acks: 'all' })
    this.#timer = setInterval(() => this.#tick(), INTERVAL_MS)
  }

  /** Returns and resets the longest gap and the errors since the last call. A gap that is still open counts too. */
  takeGap(): { readonly gapMs: number; readonly errorCodes: readonly string[] } {
    const nowMs = performance.now()
    const gapMs = Math.max(this.#longestGapMs, this.#lastAckMs === null ? 0 : nowMs - this.#lastAckMs)
    const errorCodes = this.#errorCodes
    this.#longestGapMs = 0
    this.#errorCodes = []
    return { gapMs, errorCodes }
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    await this.#producer.close()
  }

  #tick(): void {
    const dueCount = Math.floor((performance.now() - this.#startedMs) / INTERVAL_MS)
    // Send at most 10 values per tick. Skip any others that became due while this process was stalled, because they
    // would hide a gap.
    const skippedCount = dueCount - this.counts.sent - 10
    if (skippedCount > 0) this.#startedMs += skippedCount * INTERVAL_MS
    const targetCount = Math.min(dueCount, this.counts.sent + 10)
    while (this.counts.sent < targetCount && this.#inFlightCount < IN_FLIGHT_MAX) this.#send()
  }

  #send(): void {
    this.counts.sent++
    this.#inFlightCount++
    this.#producer.send({ ...this.#partition, value: this.#value }).then(
      () => {
        const nowMs = performance.now()
        if (this.#lastAckMs !== null) this.#longestGapMs = Math.max(this.#longestGapMs, nowMs - this.#lastAckMs)
        this.#lastAckMs = nowMs
        this.counts.ok++
        this.#inFlightCount--
      },
      (error: unknown) => {
        this.counts.failed++
        this.#inFlightCount--
        this.#errorCodes.push(isStratalogError(error) ? error.code : String(error))
      },
    )
  }
}
