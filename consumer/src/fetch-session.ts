/**
 * One fetch stream to one broker. It does not reconnect; the fetcher opens another session instead. The commands of one
 * event loop turn are sent in one message.
 */
import { type BrokerAddress, type Client, formatAddress, type StratalogError } from '@stratalog/client'
import type { stratalog } from '@stratalog/proto'
import type { StreamCommands } from './command-outbox.ts'
import { FetchStream } from './fetch-stream.ts'

/** Upper bounds of a command's size on the wire, for the stream's write budget. */
const START_COMMAND_BYTES = 128
const CREDIT_OR_STOP_BYTES = 24

export interface SessionHandlers {
  /** Removes and returns the commands that are waiting to be sent on this session. */
  readonly drain: (session: FetchSession) => StreamCommands | null
  readonly onData: (session: FetchSession, data: readonly stratalog.v1.FetchData.$Properties[]) => void
  /** `error` is null if the broker ended the stream cleanly. Not called after `close`. */
  readonly onEnd: (session: FetchSession, error: StratalogError | null) => void
}

export class FetchSession {
  readonly id: number
  readonly address: BrokerAddress
  readonly name: string
  readonly #handlers: SessionHandlers
  readonly #stream: FetchStream
  #isSendScheduled = false
  #isWriteBufferFull = false
  /** Whether the broker has responded on this stream. Set by the fetcher. */
  hasResponded = false
  readonly openedMs: number = performance.now()

  /** Throws CLIENT_CLOSED if the client is closed. */
  constructor(client: Client, id: number, address: BrokerAddress, handlers: SessionHandlers) {
    this.id = id
    this.address = address
    this.name = formatAddress(address)
    this.#handlers = handlers
    this.#stream = new FetchStream(client, address, {
      onData: (data) => handlers.onData(this, data),
      onEnd: (error) => handlers.onEnd(this, error),
      onDrain: () => {
        this.#isWriteBufferFull = false
        this.schedule()
      },
    })
  }

  get receivedBytes(): number {
    return this.#stream.receivedBytes
  }

  /** Sends the pending commands in a microtask, unless the stream's write buffer is full. */
  schedule(): void {
    if (this.#isSendScheduled || this.#isWriteBufferFull) return
    this.#isSendScheduled = true
    queueMicrotask(() => {
      this.#isSendScheduled = false
      this.#send()
    })
  }

  /** Closes the stream. Set `isUnresponsive` if the broker is unresponsive, to close the connection too. */
  close(options: { readonly isUnresponsive: boolean } = { isUnresponsive: false }): void {
    this.#stream.close({ discardConnection: options.isUnresponsive })
  }

  #send(): void {
    if (this.#stream.ended || this.#isWriteBufferFull) return
    const commands = this.#handlers.drain(this)
    if (commands === null) return
    const { starts, credits, stops } = commands
    if (starts.length + credits.length + stops.length === 0) return
    const bytes = starts.length * START_COMMAND_BYTES + (credits.length + stops.length) * CREDIT_OR_STOP_BYTES
    this.#isWriteBufferFull = !this.#stream.write(commands, bytes)
  }
}
