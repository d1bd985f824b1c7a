/**
 * Reports lost records that have no promise or callback: those sent with `enqueue` or `acks: 'none'`. With a logger,
 * every loss is logged. Without one, the first loss per topic and error code is emitted as a process warning, and later
 * losses are summed and reported periodically.
 */
import type { Client } from '@stratalog/client'
import type { DeliveryFailure } from './record-ack.ts'

const REPORT_INTERVAL_MS = 30_000

export class LostRecordReporter {
  readonly #client: Client
  /** Losses not reported yet, by topic and error code. An entry is removed after an interval without losses. */
  readonly #pendingLosses = new Map<string, { count: number; last: DeliveryFailure }>()
  #timer: NodeJS.Timeout | null = null
  /** Resolves when Node has printed the emitted warnings, which it does in a later event loop turn. */
  #printing: Promise<void> | null = null

  constructor(client: Client) {
    this.#client = client
  }

  onFailure(failure: DeliveryFailure): void {
    const { notices, options } = this.#client
    if (notices.hasLogger) options.logger.error(failure, 'records could not be delivered')
    else this.#addLoss(failure, failure.recordCount)
  }

  /** Resolves when Node has printed the warnings, so that the process can exit. */
  async waitUntilPrinted(): Promise<void> {
    await this.#printing
  }

  reportPending(): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
    for (const [name, pending] of this.#pendingLosses) {
      if (pending.count === 0) this.#pendingLosses.delete(name)
      else this.#report(pending.last, pending.count)
      pending.count = 0
    }
  }

  #addLoss(loss: DeliveryFailure, count: number): void {
    this.#timer ??= setTimeout(() => this.reportPending(), REPORT_INTERVAL_MS).unref()
    const name = `${loss.topic} ${loss.error.code}`
    const known = this.#pendingLosses.get(name)
    this.#pendingLosses.set(name, { count: known === undefined ? 0 : known.count + count, last: loss })
    if (known === undefined) this.#report(loss, count)
  }

  #report({ topic, error }: DeliveryFailure, count: number): void {
    this.#printing ??= new Promise((resolve) => {
      setImmediate(() => {
        this.#printing = null
        resolve()
      })
    })
    const recordsText = count === 1 ? 'a record' : `${count} records`
    this.#client.notices.report({
      code: 'RECORDS_NOT_DELIVERED',
      message: `${recordsText} for topic ${topic} could not be delivered: ${error.code}: ${error.message}`,
      hint: `${error.hint} The producer's option onError is called for every such batch.`,
    })
  }
}
