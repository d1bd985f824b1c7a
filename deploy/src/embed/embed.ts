/**
 * An in-process broker. It is the same broker that `stratalog broker` runs, but standalone and reached without a
 * socket.
 */

import { Broker } from '@stratalog/broker'
import {
  type BrokerAddress,
  type CallChannel,
  type CloseOptions,
  closeTimeoutOf,
  formatAddress,
  type LocalTransport,
} from '@stratalog/client'
import { messageOf, StratalogError } from '@stratalog/proto'
import { type EmbedOptions, resolveEmbedOptions } from './embed-options.ts'

type CloseClient = (options: CloseOptions) => Promise<void>

/** Connects in-process clients to the embedded broker, and closes them before the broker. */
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

/**
 * An embedded broker. Pass it as the client options of `createClient`, `createProducer`, `createConsumer` or
 * `createQueue`. To add options, write `{ ...broker, clientId: 'mails' }`.
 *
 * Invariant: `transport` is the only enumerable property, so spreading the object yields just that client option.
 */
export class EmbeddedBroker implements AsyncDisposable {
  readonly transport: InProcessTransport

  constructor(transport: InProcessTransport) {
    this.transport = transport
  }

  /** The `HOST:PORT` at which other programs can connect; null if the broker does not listen on a port. */
  get address(): string | null {
    const { address, isListening } = this.transport
    return isListening ? formatAddress(address) : null
  }

  /**
   * Closes the clients, whose producers flush their buffers, and then the broker. Afterwards all acknowledged records
   * are on disk and the data directory is unlocked.
   *
   * @param options `timeoutMs` applies to each of the two steps; the default is the same as for clients.
   */
  async close(options: CloseOptions = {}): Promise<void> {
    await this.transport.close(closeTimeoutOf(options))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

/**
 * Starts a broker in this process and resolves when it is ready.
 *
 * Errors: INVALID_CONFIG naming the option; StartupError, such as PORT_IN_USE, or DATA_DIRECTORY_IN_USE naming the
 * process that holds the directory; topic creation errors.
 */
export async function embed(options: EmbedOptions = {}): Promise<EmbeddedBroker> {
  const { config, embedding, topics } = resolveEmbedOptions(options)
  let transport: InProcessTransport | null = null
  let failure: unknown = null
  const fail = (error: unknown): void => {
    failure ??= error
    transport?.fail(error)
  }
  const broker = await Broker.start(config, { embedding, failStop: fail, onFatal: fail })
  transport = new InProcessTransport(broker, embedding.isListening)
  if (failure !== null) transport.fail(failure)
  try {
    await broker.createTopics(topics)
  } catch (error) {
    await transport.close(0)
    throw error
  }
  return new EmbeddedBroker(transport)
}
