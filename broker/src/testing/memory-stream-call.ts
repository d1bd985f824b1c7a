/**
 * An in-memory streaming call, for tests of stream sessions. The test acts as the client, and decides when written
 * messages are flushed.
 */
import type { StratalogError } from '@stratalog/proto'
import { ByteBudget } from '../runtime/byte-budget.ts'
import { FetchAccount, FetchMemory } from '../runtime/fetch-memory.ts'
import type { StreamCall } from '../server/stream-call.ts'
import {
  ANONYMOUS,
  type ClientConnection,
  defaultListener,
  type Principal,
  type RequestContext,
} from '../service/request-context.ts'

/** Returns a connection whose produce and fetch budgets are `limitBytes` each. */
export function memoryConnection(
  limitBytes: number,
  parent: ByteBudget | null = null,
  fetchMemory: FetchMemory = new FetchMemory(2 ** 30),
): ClientConnection & { isDestroyed: boolean } {
  return {
    listener: defaultListener(null),
    clientAddress: '127.0.0.1:1',
    brokerAddress: { host: '127.0.0.1', port: 9400 },
    isEncrypted: false,
    certificatePrincipal: null,
    certificateExpiresAtMs: null,
    unauthenticated: null,
    produceBudget: new ByteBudget(limitBytes, parent),
    fetchBudget: new ByteBudget(limitBytes),
    fetchAccount: new FetchAccount(fetchMemory),
    isDestroyed: false,
    destroy() {
      this.isDestroyed = true
    },
  }
}

/** The context of a call that has no deadline. */
export function memoryContext(
  connection: ClientConnection,
  signal: AbortSignal = new AbortController().signal,
  principal: Principal = ANONYMOUS,
): RequestContext {
  return { connection, principal, clientId: '', deadlineMs: null, signal }
}

export class MemoryStreamCall<In, Out> implements StreamCall<In, Out> {
  readonly connection: ReturnType<typeof memoryConnection>
  readonly context: RequestContext
  /** Messages that the session has written and the client has not received yet. */
  readonly written: Array<{ readonly message: Out; readonly bytes: number }> = []
  /** Messages that the client has received. */
  readonly received: Out[] = []
  isPaused = false
  /** The outcome of the call: null while it is open, then `ok` or the error. */
  outcome: StratalogError | 'ok' | null = null
  readonly #messageListeners: Array<(message: In) => void> = []
  readonly #halfCloseListeners: Array<() => void> = []
  readonly #flushListeners: Array<(bytes: number) => void> = []
  readonly #closeListeners: Array<() => void> = []

  constructor(connection: ReturnType<typeof memoryConnection>, principal: Principal = ANONYMOUS) {
    this.connection = connection
    this.context = memoryContext(connection, undefined, principal)
  }

  get unflushedBytes(): number {
    return this.written.reduce((sum, { bytes }) => sum + bytes, 0)
  }

  write(message: Out, bytes: number): void {
    if (this.outcome === null) this.written.push({ message, bytes })
  }

  onMessage(listener: (message: In) => void): void {
    this.#messageListeners.push(listener)
  }

  onHalfClose(listener: () => void): void {
    this.#halfCloseListeners.push(listener)
  }

  onFlush(listener: (bytes: number) => void): void {
    this.#flushListeners.push(listener)
  }

  onClose(listener: () => void): void {
    this.#closeListeners.push(listener)
  }

  pause(): void {
    this.isPaused = true
  }

  resume(): void {
    this.isPaused = false
  }

  end(): void {
    this.outcome ??= 'ok'
  }

  fail(error: StratalogError): void {
    this.outcome ??= error
  }

  /** Sends a message from the client to the session. */
  send(message: In): void {
    for (const listener of this.#messageListeners) listener(message)
  }

  /** Signals that the client will send no more messages. */
  halfClose(): void {
    for (const listener of this.#halfCloseListeners) listener()
  }

  /** Flushes all written messages to the client, and returns them. */
  flush(): Out[] {
    const taken = this.written.splice(0)
    for (const { message, bytes } of taken) {
      this.received.push(message)
      for (const listener of this.#flushListeners) listener(bytes)
    }
    return taken.map(({ message }) => message)
  }

  disconnect(): void {
    this.written.length = 0
    for (const listener of this.#closeListeners) listener()
  }
}
