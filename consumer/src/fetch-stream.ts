/**
 * A fetch stream to one broker. When the broker has much to send, the stream is upgraded: responses and flow control
 * credit move to a data connection (a plain socket without gRPC), which halves their CPU cost. If the broker offers no
 * data connection, or the connection fails to open, the stream continues over gRPC.
 *
 * A handle is the number that identifies a fetched partition within the stream.
 * Invariant: credit for a handle never reaches the broker before the handle's start command. Credit may arrive after
 * the stop command, which the broker tolerates.
 */
import {
  type BrokerAddress,
  type BrokerStream,
  type Client,
  type DataConnection,
  formatAddress,
} from '@stratalog/client'
import { FetchService, StratalogError, type stratalog } from '@stratalog/proto'

type FetchRequest = stratalog.v1.FetchRequest.$Properties

export interface FetchStreamHandlers {
  readonly onData: (data: readonly stratalog.v1.FetchData.$Properties[]) => void
  /** Called once, unless the stream is closed locally. Null means that the broker ended it cleanly. */
  readonly onEnd: (error: StratalogError | null) => void
  /** Called when the stream can accept writes again; see BrokerStream. */
  readonly onDrain?: () => void
}

/** Bytes that a stream to a broker in {@link SUSPECT_BROKERS} must carry before it requests a data connection. */
const SUSPECT_RETRY_BYTES = 4 * 1024 * 1024

/**
 * The brokers whose last data connection delivered nothing, per client. Streams to these brokers delay their upgrade. A
 * middlebox may cut every data connection, and a stream that upgraded immediately would then never receive a batch.
 */
const SUSPECT_BROKERS = new WeakMap<Client, Set<string>>()

export class FetchStream {
  readonly #client: Client
  readonly #handlers: FetchStreamHandlers
  readonly #stream: BrokerStream<FetchRequest, stratalog.v1.FetchResponse>
  readonly #suspectBrokers: Set<string>
  readonly #brokerAddressText: string
  /** Handles whose start the broker may not have seen yet. The broker responds to every start. */
  readonly #pendingStarts = new Set<number>()
  /** Batch bytes received on the gRPC stream itself. */
  #batchBytes = 0
  #hasRequestedUpgrade: boolean
  /** The data connection; null until the broker offers one, and after it is lost. */
  #dataConnection: DataConnection | null = null
  #isUpgraded = false

  /** Throws CLIENT_CLOSED if the client is closed. */
  constructor(client: Client, broker: BrokerAddress, handlers: FetchStreamHandlers) {
    this.#client = client
    this.#handlers = handlers
    this.#suspectBrokers = SUSPECT_BROKERS.getOrInsert(client, new Set())
    this.#brokerAddressText = formatAddress(broker)
    // An in-process broker needs no data connection.
    this.#hasRequestedUpgrade = client.options.transport !== null
    this.#stream = client.openStream(FetchService.fetchStream, broker, 'fetch', {
      onMessage: (response) => this.#onResponse(response),
      onEnd: (error) => {
        this.#dataConnection?.close()
        handlers.onEnd(error)
      },
      ...(handlers.onDrain === undefined ? {} : { onDrain: handlers.onDrain }),
    })
  }

  /** Bytes received so far. Includes partial messages, so that progress is visible on a slow link. */
  get receivedBytes(): number {
    return this.#stream.receivedBytes + (this.#dataConnection?.receivedBytes ?? 0)
  }

  get ended(): boolean {
    return this.#stream.ended
  }

  /** Sends a request. Returns false if the caller should wait for `onDrain`; see BrokerStream. */
  write(request: FetchRequest, bytes: number): boolean {
    const { starts, credits, stops } = request
    for (const { handle } of starts ?? []) this.#pendingStarts.add(handle ?? 0)
    if (
      !this.#isUpgraded ||
      this.#dataConnection === null ||
      this.#pendingStarts.size > 0 ||
      !credits ||
      stops?.length
    ) {
      return this.#stream.write(this.#mayRequestUpgrade ? this.#withUpgradeRequest(request) : request, bytes)
    }
    this.#dataConnection.grant(credits)
    return true
  }

  /** Closes the stream and its data connection. For the options, see BrokerStream. */
  close(options: { readonly discardConnection?: boolean } = {}): void {
    this.#dataConnection?.close()
    this.#stream.close(options)
  }

  get #mayRequestUpgrade(): boolean {
    return (
      !this.#hasRequestedUpgrade &&
      (!this.#suspectBrokers.has(this.#brokerAddressText) || this.#batchBytes >= SUSPECT_RETRY_BYTES)
    )
  }

  #withUpgradeRequest(request: FetchRequest): FetchRequest {
    this.#hasRequestedUpgrade = true
    return { ...request, wantsDataConnection: true, recordBytesMax: this.#client.options.receiveMessageBytesMax }
  }

  #onResponse({ data, dataTicket, dataMoves }: stratalog.v1.FetchResponse): void {
    for (const { recordBatches } of data) this.#batchBytes += recordBatches?.length ?? 0
    if (data.length > 0) this.#onData(data)
    if (dataTicket.length > 0) this.#openDataConnection(dataTicket)
    if (dataMoves) this.#upgrade()
  }

  #onData(data: readonly stratalog.v1.FetchData.$Properties[]): void {
    for (const { handle } of data) this.#pendingStarts.delete(handle ?? 0)
    this.#handlers.onData(data)
  }

  #openDataConnection(ticket: Uint8Array): void {
    this.#dataConnection = this.#client.openData(this.#stream.address, ticket, {
      onResponse: ({ data }) => {
        this.#suspectBrokers.delete(this.#brokerAddressText)
        this.#onData(data ?? [])
      },
      onEnd: (error) => {
        this.#dataConnection = null
        // After closing this connection cleanly, the broker ends the stream itself.
        if (this.#isUpgraded && error !== null) this.#fail(error)
      },
    })
  }

  /** Switches to the data connection. Called when the broker has sent its last response on the gRPC stream. */
  #upgrade(): void {
    this.#isUpgraded = true
    // The broker stays suspect until the data connection delivers its first response.
    this.#suspectBrokers.add(this.#brokerAddressText)
    if (this.#dataConnection === null) this.#fail(new StratalogError('NETWORK_EXCEPTION'))
    else this.#dataConnection.begin()
  }

  #fail(error: StratalogError): void {
    this.close()
    this.#handlers.onEnd(error)
  }
}
