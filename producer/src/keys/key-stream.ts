/** One stream of key operations to a broker. Operations of the same turn share a message. */
import {
  type BrokerAddress,
  type BrokerStream,
  type Client,
  formatAddress,
  onAbort,
  UNRESPONSIVE_AFTER_MS,
} from '@stratalog/client'
import { fromErrorDetail, KeysService, StratalogError, type stratalog } from '@stratalog/proto'

export type Operation = stratalog.v1.KeyOperation.$Properties
export type KeyResponse = stratalog.v1.KeyResponse

/** What all attempts of a call share. */
export interface KeyCall {
  readonly topic: string
  /** On the clock of `performance.now`. */
  readonly deadlineMs: number
  readonly signal: AbortSignal | undefined
  /** Throws if the encoded records must no longer be sent. */
  readonly assertEncodingValid?: () => void
}

interface InFlight {
  readonly call: KeyCall
  readonly partition: number
  readonly settle: (result: KeyResponse | StratalogError) => void
}

/** Small enough for the broker to work on one message while the client prepares the next. */
const MESSAGE_OPERATIONS_MAX = 32
const MESSAGE_BYTES = 256 * 1024
const CHECK_INTERVAL_MS = 50
/** An open stream keeps the process alive, so an idle one is closed. */
const IDLE_CHECKS_MAX = 20

export class KeyStream {
  readonly #client: Client
  readonly #stream: BrokerStream<stratalog.v1.KeyOperations.$Properties, stratalog.v1.KeyResults>
  readonly #inFlight = new Map<number, InFlight>()
  readonly #timer: NodeJS.Timeout
  #unsent: Operation[] = []
  #unsentBytes = 0
  #lastId = 0
  #idleCheckCount = 0
  #isRefreshing = false

  constructor(client: Client, broker: BrokerAddress) {
    this.#client = client
    this.#stream = client.openStream(KeysService.stream, broker, 'produce', {
      onMessage: ({ results }) => {
        for (const { id, response, error } of results) {
          this.#inFlight.get(id)?.settle(error ? fromErrorDetail(error) : (response as KeyResponse))
        }
      },
      onEnd: (error) => this.close(error ?? new StratalogError('NETWORK_EXCEPTION', 'the broker has ended the stream')),
    })
    this.#timer = setInterval(() => this.#check(), CHECK_INTERVAL_MS)
  }

  get isClosed(): boolean {
    return this.#stream.ended
  }

  /** Resolves with the response or the error. Sets the operation's id. */
  send(call: KeyCall, partition: number, operation: Operation, bytes: number): Promise<KeyResponse | StratalogError> {
    this.#lastId = (this.#lastId + 1) % 2 ** 30
    const id = this.#lastId
    this.#idleCheckCount = 0
    return new Promise((resolve) => {
      const settle: InFlight['settle'] = (result) => {
        this.#inFlight.delete(id)
        stopListening()
        resolve(result)
      }
      const stopListening = onAbort(call.signal, settle)
      this.#inFlight.set(id, { call, partition, settle })
      operation.id = id
      this.#unsentBytes += bytes
      if (this.#unsent.push(operation) === 1) process.nextTick(() => this.#flush())
      if (this.#unsent.length >= MESSAGE_OPERATIONS_MAX || this.#unsentBytes >= MESSAGE_BYTES) this.#flush()
    })
  }

  /** Fails the operations in flight. */
  close(error: StratalogError): void {
    clearInterval(this.#timer)
    this.#stream.close()
    for (const { settle } of this.#inFlight.values()) settle(error)
  }

  #flush(): void {
    if (this.#unsent.length > 0) this.#stream.write({ operations: this.#unsent }, this.#unsentBytes)
    this.#unsent = []
    this.#unsentBytes = 0
  }

  #check(): void {
    const client = this.#client
    const { address } = this.#stream
    const name = formatAddress(address)
    if (this.#inFlight.size === 0 && ++this.#idleCheckCount >= IDLE_CHECKS_MAX)
      this.close(new StratalogError('CLIENT_CLOSED'))
    const isSilent = this.#inFlight.size > 0 && client.silentMs(address) >= UNRESPONSIVE_AFTER_MS
    for (const { call, partition, settle } of this.#inFlight.values()) {
      const { topic, deadlineMs } = call
      const leader = isSilent ? client.metadata.peekLeader(topic, partition) : null
      if (performance.now() >= deadlineMs) {
        settle(
          new StratalogError('REQUEST_TIMED_OUT', `broker ${name} did not respond within timeoutMs`, {
            topic,
            partition,
          }),
        )
      } else if (leader !== null && formatAddress(leader) !== name) {
        settle(new StratalogError('NETWORK_EXCEPTION', `broker ${name} is unresponsive, and the leader has changed`))
      }
    }
    if (!isSilent || this.#isRefreshing || this.#inFlight.size === 0) return
    client.markUnresponsive(address)
    this.#isRefreshing = true
    const onRefreshed = (): void => {
      this.#isRefreshing = false
    }
    const topics = new Set(Array.from(this.#inFlight.values(), ({ call }) => call.topic))
    client.metadata.refresh([...topics]).then(onRefreshed, onRefreshed)
  }
}
