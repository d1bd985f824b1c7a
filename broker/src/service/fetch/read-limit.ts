/** Throttles a streaming partition read while its client is over its quota. */
import type { Clock } from '../../runtime/clock.ts'
import type { QuotaClient, QuotaMeters } from '../../security/quota-meters.ts'

/** Maximum wait, so that a raised quota takes effect within this time. */
const WAIT_MS_MAX = 1_000
/** The fraction of the client's burst allowance that one read may use, so that data arrives steadily. */
const BURST_FRACTION_PER_READ = 0.1

export class ReadLimit {
  readonly #client: QuotaClient
  readonly #meters: QuotaMeters
  readonly #clock: Pick<Clock, 'schedule'>
  #isWaiting = false

  constructor(client: QuotaClient, meters: QuotaMeters, clock: Pick<Clock, 'schedule'>) {
    this.#client = client
    this.#meters = meters
    this.#clock = clock
  }

  /** The maximum size of one read. */
  get readBytesMax(): number {
    return this.#meters.hasQuotas
      ? Math.max(1, Math.floor(this.#meters.burstMax(this.#client) * BURST_FRACTION_PER_READ))
      : Number.POSITIVE_INFINITY
  }

  /** Whether a read is allowed now. If not, `wake` is called when it is time to retry. */
  mayRead(wake: () => void): boolean {
    const waitMs = this.#meters.hasQuotas ? this.#meters.waitMs(this.#client) : 0
    if (waitMs === 0) return true
    if (!this.#isWaiting) {
      this.#isWaiting = true
      this.#clock.schedule(Math.min(waitMs, WAIT_MS_MAX), () => {
        this.#isWaiting = false
        wake()
      })
    }
    return false
  }

  spend(bytes: number): void {
    if (this.#meters.hasQuotas) this.#meters.spend(this.#client, bytes)
  }
}
