/**
 * Tracks which brokers have an expired TLS certificate, so that they lead nothing.
 *
 * TLS checks certificates only in the handshake. Such a broker therefore keeps its peer connections and its
 * leaderships, although no client can open a connection to it.
 *
 * The broker reports its state to all others once per second, until it has a valid certificate again. A broker without
 * a recent report counts as valid; it may also run a release that sends no reports.
 */

import type { BrokerContext } from './broker-context.ts'
import { nullOnError } from './leader-requests.ts'
import { CERTIFICATE_EXPIRED } from './peer-requests.ts'

const CHECK_INTERVAL_MS = 1000
const REPORT_VALID_MS = 5000

type Context = Pick<BrokerContext, 'brokerId' | 'clock' | 'logger' | 'image' | 'requests'>

export class ExpiredCertificates {
  readonly #context: Context
  /** The time of each broker's last report. */
  readonly #reportedAtMs = new Map<number, number>()
  /** Number of consecutive checks that found this broker's certificate expired. */
  #expiredCheckCount = 0

  constructor(context: Context) {
    this.#context = context
    context.requests.serve(CERTIFICATE_EXPIRED, (_, { brokerId }) => {
      this.#reportedAtMs.set(brokerId, context.clock.monotonicMs())
      return null
    })
  }

  /**
   * Starts checking this broker's certificates.
   * @returns a function that stops the checks.
   */
  start(isExpired: () => boolean): () => void {
    return this.#context.clock.every(CHECK_INTERVAL_MS, () => this.#check(isExpired()))
  }

  /** Whether a broker, which may be this one, has an expired certificate. */
  has(brokerId: number): boolean {
    // Certificates that were issued together expire together. Waiting for the second check lets the other brokers'
    // reports arrive first, so that no leadership moves to a broker that is no better.
    if (brokerId === this.#context.brokerId) return this.#expiredCheckCount > 1
    const reportedAtMs = this.#reportedAtMs.get(brokerId)
    return reportedAtMs !== undefined && this.#context.clock.monotonicMs() - reportedAtMs < REPORT_VALID_MS
  }

  #check(isExpired: boolean): void {
    const { logger } = this.#context
    if (isExpired && this.#expiredCheckCount === 0) {
      logger.error({}, 'a TLS certificate is expired or not yet valid: leaderships move to brokers with valid ones')
    } else if (!isExpired && this.#expiredCheckCount > 0) {
      logger.info({}, 'the TLS certificates are valid again: this broker takes its leaderships back')
    }
    this.#expiredCheckCount = isExpired ? this.#expiredCheckCount + 1 : 0
    if (isExpired) this.#sendReports()
  }

  #sendReports(): void {
    const { brokerId, image, requests } = this.#context
    // A request fails if the peer is down, or its release does not support it.
    for (const id of image().brokers.keys())
      if (id !== brokerId) void nullOnError(requests.send(id, CERTIFICATE_EXPIRED, null))
  }
}
