/** Connects in-process clients to the embedded broker, and closes them before the broker. */
import type { Broker } from '@stratalog/broker'
import type { BrokerAddress, CallChannel, CloseOptions, LocalTransport } from '@stratalog/client'
import { messageOf, StratalogError } from '@stratalog/proto'

type CloseClient = (options: CloseOptions) => Promise<void>

export class InProcessTransport implements LocalTransport {
  readonly address: BrokerAddress
  /** Whether the broker also accepts network connections. */
  readonly isListening: boolean
  readonly #broker: Broker
  readonly #clientClosers = new Set<CloseClient>()
  #failure: unknown = null
  /** Set once the clients are closed and the broker is stopping. Until then, clients may open channels to flush. */
  #isStopping = false
  #closing: Promise<void> | null = null

  constructor(broker: Broker, isListening: boolean) {
    this.#broker = broker
    this.address = { brokerId: null, ...broker.address }
    this.isListening = isListening
  }

  openChannel(clientId: string): CallChannel {
    if (this.#failure !== null) {
      const text = `the broker in this process has failed: ${messageOf(this.#failure)}`
      throw new StratalogError('BROKER_NOT_AVAILABLE', text, { cause: this.#failure })
    }
    if (this.#isStopping) throw new StratalogError('BROKER_NOT_AVAILABLE', 'the broker in this process is closed')
    return this.#broker.openLocalChannel(clientId)
  }

  /** Registers a client to be closed before the broker stops, and returns a function that unregisters it. */
  closeFirst(close: CloseClient): () => void {
    this.#clientClosers.add(close)
    return () => this.#clientClosers.delete(close)
  }

  /**
   * Stops a broker that can no longer guarantee its data. All client calls then fail with the reason; the process keeps
   * running.
   */
  fail(error: unknown): void {
    if (this.#failure !== null) return
    this.#failure = error
    process.emitWarning(`the broker in this process has failed and stops: ${messageOf(error)}`, {
      type: 'StratalogWarning',
      code: 'EMBEDDED_BROKER_FAILED',
    })
    this.#broker.stop({ graceMs: 0 }).catch(() => undefined)
  }

  /** Closes the clients and then stops the broker. Repeated calls return the same promise. */
  close(timeoutMs: number | undefined): Promise<void> {
    this.#closing ??= this.#close(timeoutMs)
    return this.#closing
  }

  async #close(timeoutMs: number | undefined): Promise<void> {
    const options = timeoutMs === undefined ? {} : { timeoutMs }
    await Promise.all(Array.from(this.#clientClosers, (close) => close(options)))
    this.#isStopping = true
    await this.#broker.stop(timeoutMs === undefined ? {} : { graceMs: timeoutMs })
  }
}
