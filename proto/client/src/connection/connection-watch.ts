/**
 * Monitors the sockets of a client's connections and resets those of brokers that have gone silent.
 *
 * A reset drops the socket's unsent data. Otherwise that data would compete for bandwidth with the retries on the next
 * connection. The monitor does not keep the process alive.
 */
import type { Socket } from 'node:net'
import { asBackground } from '../background.ts'
import { afterPendingIo } from '../deadline.ts'
import type { ResolvedClientOptions } from '../options.ts'
import { type BrokerAddress, formatAddress } from './address.ts'
import { SilenceDetector, WATCH_TICK_MS, type WatchedConnection } from './silence-detector.ts'

interface WatchedSocket extends WatchedConnection {
  readonly address: BrokerAddress
  readonly socket: Socket
}

export class ConnectionWatch {
  readonly #options: ResolvedClientOptions
  readonly #onSuspect: (broker: BrokerAddress) => void
  readonly #detector: SilenceDetector<WatchedSocket>
  #timer: NodeJS.Timeout | null = null

  /**
   * @param onSuspect called when a broker is silent and the client has no small-message connection to it. Only such a
   * connection, which carries no bulk data, can show whether the broker is alive.
   */
  constructor(options: ResolvedClientOptions, onSuspect: (broker: BrokerAddress) => void) {
    this.#options = options
    this.#onSuspect = onSuspect
    const { silenceTimeoutMs, requestTimeoutMs } = options
    // A connection may be silent for as long as a call may take.
    const connectionMs = Math.max(silenceTimeoutMs, requestTimeoutMs)
    this.#detector = new SilenceDetector({ brokerMs: silenceTimeoutMs, connectionMs })
  }

  /**
   * Watches a socket until it closes.
   * @param isSmall whether it carries small messages only.
   */
  add(address: BrokerAddress, socket: Socket, isSmall: boolean): void {
    // HTTP/2 reads directly from the socket's native handle. `bytesRead` is still accurate, because the handle does the
    // counting.
    const receivedBytes = (): number => socket.bytesRead
    const connection: WatchedSocket = {
      address,
      broker: formatAddress(address),
      socket,
      isForSmallMessages: isSmall,
      receivedBytes,
      sentBytes: () => socket.bytesWritten,
    }
    this.#detector.add(connection)
    socket.once('close', () => {
      this.#detector.delete(connection)
      if (this.#detector.connectionCount > 0 || this.#timer === null) return
      clearInterval(this.#timer)
      this.#timer = null
    })
    this.#timer ??= setInterval(
      asBackground(() => afterPendingIo(() => this.#tick())),
      WATCH_TICK_MS,
    ).unref()
  }

  /** Records that the broker has responded on an unmonitored socket. */
  recordActivity(address: BrokerAddress): void {
    this.#detector.recordActivity(formatAddress(address))
  }

  /** Returns how long ago the broker last sent any data, in ms; 0 if there is no connection to it. */
  silentMs(address: BrokerAddress): number {
    return this.#detector.silentMs(formatAddress(address))
  }

  #tick(): void {
    const { dead, suspect } = this.#detector.tick(performance.now())
    for (const { broker, socket } of dead) {
      const silentMs = this.#detector.silentMs(broker)
      this.#options.logger.warn({ broker, silentMs }, 'closing an unresponsive connection')
      socket.resetAndDestroy()
    }
    for (const { address } of suspect) this.#onSuspect(address)
  }
}
