/**
 * An in-process broker. It is the same broker that `stratalog broker` runs, but standalone and reached without a
 * socket.
 */
import { Broker } from '@stratalog/broker'
import { type CloseOptions, closeTimeoutOf, formatAddress } from '@stratalog/client'
import { type EmbedOptions, resolveEmbedOptions } from './embed-options.ts'
import { InProcessTransport } from './in-process-transport.ts'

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
