/**
 * A producer that sends a small value every millisecond to one partition and measures the gaps between
 * acknowledgements. A gap shows how long a user would have been unable to write.
 */
import { createProducer, isStratalogError, type Producer } from '@stratalog/producer'

const OUTSTANDING_MAX = 20_000
const INTERVAL_MS = 1

export class Probe {
  readonly #partition: { readonly topic: string; readonly partition: number }
  readonly #producer: Producer
  readonly #timer: NodeJS.Timeout
  readonly counts = { sent: 0, ok: 0, failed: 0 }
  readonly #value = Buffer.alloc(32)
  #startedMs: number = performance.now()
  #outstanding = 0
  #lastOkMs: number | null = null
  #longestMs = 0
  #errorCodes: string[] = []

  constructor(bootstrap: string, target: { readonly topic: string; readonly partition: number }) {
    this.#partition = target
    this.#producer = createProducer({ bootstrap, clientId: 'chaos-probe' }, { acks: 'all' })
    this.#timer = setInterval(() => this.#tick(), INTERVAL_MS)
  }

  /** Returns and resets the longest gap and the errors since the last call. A gap that is still open counts too. */
  takeGap(): { readonly gapMs: number; readonly errorCodes: readonly string[] } {
    const nowMs = performance.now()
    const gapMs = Math.max(this.#longestMs, this.#lastOkMs === null ? 0 : nowMs - this.#lastOkMs)
    const errorCodes = this.#errorCodes
    this.#longestMs = 0
    this.#errorCodes = []
    return { gapMs, errorCodes }
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    await this.#producer.close()
  }

  #tick(): void {
    const dueCount = Math.floor((performance.now() - this.#startedMs) / INTERVAL_MS)
    // Skip the values that became due while this process was stalled, because they would hide a gap.
    const skipped = dueCount - this.counts.sent - 10
    if (skipped > 0) this.#startedMs += skipped * INTERVAL_MS
    const targetCount = Math.min(dueCount, this.counts.sent + 10)
    while (this.counts.sent < targetCount && this.#outstanding < OUTSTANDING_MAX) this.#send()
  }

  #send(): void {
    this.counts.sent++
    this.#outstanding++
    this.#producer.send({ ...this.#partition, value: this.#value }).then(
      () => {
        const nowMs = performance.now()
        if (this.#lastOkMs !== null) this.#longestMs = Math.max(this.#longestMs, nowMs - this.#lastOkMs)
        this.#lastOkMs = nowMs
        this.counts.ok++
        this.#outstanding--
      },
      (error: unknown) => {
        this.counts.failed++
        this.#outstanding--
        this.#errorCodes.push(isStratalogError(error) ? error.code : String(error))
      },
    )
  }
}
