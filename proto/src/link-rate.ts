/**
 * Limits the bytes in flight on a network link to just enough to keep it busy, so that later messages do not queue for
 * long. It does no I/O and reads no clock: the time is passed in.
 *
 * The rate is the bytes acknowledged while a message is in flight, divided by the elapsed time. The smallest round trip
 * seen is taken as the link's own delay. Rate times delay (the bandwidth-delay product) is enough to fill the link.
 *
 * The "bound" is the limit on bytes in flight. It is the bandwidth-delay product plus QUEUE_MS worth of bytes, which
 * probe for more capacity.
 * On a fast network the bound doubles many times in the first milliseconds, and soon exceeds anything that is sent.
 *
 * Invariant: the link counts as slow only after a message was delayed by queueing, or the bytes in flight reached the
 * bound. A low rate alone may just mean that the sender had little to send.
 * Source: the delivery rate of BBR (draft-cardwell-iccrg-bbr-congestion-control), for messages instead of packets.
 */

/** A message in flight. */
export interface InFlightMessage {
  readonly bytes: number
  readonly sentMs: number
  /** The total bytes acknowledged before this message was sent. */
  readonly deliveredBytes: number
  /** The time at which `deliveredBytes` was measured. */
  readonly deliveredMs: number
  /** Whether this message brought the bytes in flight up to the bound. */
  readonly isFull: boolean
}

/** How long a message may queue for the link. */
const QUEUE_MS = 1_000
/** The limit for bytes in flight, and per message, until the link has proved slow: two seconds at 1 Mbit/s. */
export const INITIAL_IN_FLIGHT_BYTES: number = 256 * 1024
/** Lowest bound on the bytes in flight. */
const BOUND_BYTES_MIN = 32 * 1024
/** Message size as a fraction of the bound. With several messages in flight, the link stays busy between responses. */
const MESSAGE_FRACTION = 0.25
/**
 * The length of a measurement period. The estimate is the best rate of the current and the previous period, so that a
 * pause of the peer does not make the link look slow.
 */
const PERIOD_MS = 5_000
/** The longest delay that is attributed to the link itself; any excess is queueing. */
const DELAY_MS_MAX = 2_000
/** The rate assumed before the first response, in bytes per ms: a quarter of a Mbit/s. */
const ASSUMED_BYTES_PER_MS = 32

/** Estimates the rate of one link from its acknowledgements, and derives the limit on bytes in flight. */
export class LinkRate {
  #inFlightBytes = 0
  #deliveredBytes = 0
  #deliveredMs = 0
  /** The best rate of this period, and of the previous one, in bytes per ms. */
  #rate = 0
  #previousPeriodRate = 0
  #periodStartMs = 0
  #minDelayMs = DELAY_MS_MAX
  #isMeasured = false

  /** The estimated rate of the link; `null` before the first response. */
  get bytesPerMs(): number | null {
    const rate = Math.max(this.#rate, this.#previousPeriodRate)
    return rate === 0 ? null : rate
  }

  /**
   * Whether the link has ever limited the rate: a message was delayed by queueing, or the bytes in flight reached the
   * bound. Until then, the rate only shows how much there was to send.
   */
  get isMeasured(): boolean {
    return this.#isMeasured
  }

  /** Bytes that were sent and are not acknowledged yet. */
  get inFlightBytes(): number {
    return this.#inFlightBytes
  }

  /** Bytes that may be in flight. A single message may be larger. */
  get boundBytes(): number {
    const minBytes = this.#isMeasured ? BOUND_BYTES_MIN : INITIAL_IN_FLIGHT_BYTES
    return Math.max(minBytes, (this.bytesPerMs ?? 0) * (this.#minDelayMs + QUEUE_MS))
  }

  /** The recommended maximum size of one message. */
  get messageBytes(): number {
    const bytes = this.boundBytes * MESSAGE_FRACTION
    return this.#isMeasured ? bytes : Math.max(bytes, INITIAL_IN_FLIGHT_BYTES)
  }

  /** Whether more may be sent. */
  get canSend(): boolean {
    return this.#inFlightBytes < this.boundBytes
  }

  /** The expected time to deliver the bytes in flight, in ms. */
  get expectedMs(): number {
    return this.#inFlightBytes / (this.bytesPerMs ?? ASSUMED_BYTES_PER_MS)
  }

  /** Records a sent message. Pass the result to `delivered` or `lost`. */
  sent(bytes: number, nowMs: number): InFlightMessage {
    if (this.#inFlightBytes === 0) this.#deliveredMs = nowMs
    this.#inFlightBytes += bytes
    return {
      bytes,
      sentMs: nowMs,
      deliveredBytes: this.#deliveredBytes,
      deliveredMs: this.#deliveredMs,
      isFull: !this.canSend,
    }
  }

  /** Records the acknowledgement of a message, and updates the rate estimate. */
  delivered(message: InFlightMessage, nowMs: number): void {
    this.#inFlightBytes -= message.bytes
    this.#deliveredBytes += message.bytes
    this.#deliveredMs = nowMs
    const delayMs = Math.max(1, nowMs - message.sentMs)
    this.#minDelayMs = Math.min(this.#minDelayMs, delayMs)
    const rate = (this.#deliveredBytes - message.deliveredBytes) / Math.max(1, nowMs - message.deliveredMs)
    const wasLinkLimited = message.isFull || delayMs > this.#minDelayMs + QUEUE_MS
    if (wasLinkLimited) this.#isMeasured = true
    if (wasLinkLimited && nowMs - this.#periodStartMs >= PERIOD_MS) {
      this.#previousPeriodRate = this.#rate
      this.#rate = 0
      this.#periodStartMs = nowMs
    }
    this.#rate = Math.max(this.#rate, rate)
  }

  /** Records that no response to the message is expected. */
  lost(message: InFlightMessage): void {
    this.#inFlightBytes -= message.bytes
  }
}
