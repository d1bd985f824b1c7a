/** A single-connection Kafka client for protocol tests. It can send requests that no client library would. */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { type ConnectionOptions, connect as connectTls } from 'node:tls'
import { type Api, type Draft, decodeResponse, encodeRequest, SIZE_BYTES } from '@stratalog/kafka'

interface ResponseWaiter {
  readonly resolve: (frame: Buffer) => void
  readonly reject: (error: Error) => void
}

export class KafkaWireClient implements Disposable {
  readonly socket: Socket
  readonly #clientId: string
  readonly #waiting: ResponseWaiter[] = []
  /** The beginning of the next frame, in pieces, which are joined once it is complete. */
  #received: Buffer[] = []
  #missingBytes = SIZE_BYTES
  #correlationId = 0

  private constructor(socket: Socket, clientId: string) {
    this.socket = socket
    this.#clientId = clientId
    socket.on('data', (chunk: Buffer) => this.#onData(chunk))
    socket.on('error', () => {})
    socket.on('close', () => {
      for (const { reject } of this.#waiting.splice(0)) reject(new Error('the broker has closed the connection'))
    })
  }

  /** Connects to `address` (`HOST:PORT`), in plaintext if `tls` is null. */
  static async connect(
    address: string,
    tls: ConnectionOptions | null = null,
    clientId = 'test',
  ): Promise<KafkaWireClient> {
    const [host = '', port] = address.split(':')
    const options = { host, port: Number(port), noDelay: true }
    const socket = tls === null ? connect(options) : connectTls({ ...options, ...tls })
    await once(socket, tls === null ? 'connect' : 'secureConnect')
    return new KafkaWireClient(socket, clientId)
  }

  /** Sends a request and resolves with its response. Rejects if the connection closes first. */
  async call<Request, Response>(
    api: Api<Request, Response>,
    version: number,
    request: Draft<Request>,
  ): Promise<Response> {
    const correlationId = this.#correlationId++
    const response = this.nextFrame()
    this.send(encodeRequest(api, version, { correlationId, clientId: this.#clientId }, request))
    const decoded = decodeResponse(api, version, await response)
    if (decoded.correlationId !== correlationId)
      throw new Error(`request ${correlationId} got response ${decoded.correlationId}`)
    return decoded.message
  }

  /** Sends bytes as they are. */
  send(pieces: readonly Uint8Array[]): void {
    this.socket.write(Buffer.concat(pieces))
  }

  /** Resolves with the next response frame, without its size prefix. Concurrent callers get frames in call order. */
  nextFrame(): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      if (this.socket.destroyed) reject(new Error('the connection is closed'))
      else this.#waiting.push({ resolve, reject })
    })
  }

  [Symbol.dispose](): void {
    this.socket.destroy()
  }

  #onData(chunk: Buffer): void {
    this.#received.push(chunk)
    this.#missingBytes -= chunk.length
    while (this.#missingBytes <= 0) {
      const bytes = this.#received.length === 1 ? this.#received[0]! : Buffer.concat(this.#received)
      const end = SIZE_BYTES + bytes.readInt32BE(0)
      const isComplete = bytes.length >= end
      const rest = isComplete ? bytes.subarray(end) : bytes
      this.#received = [rest]
      this.#missingBytes = (isComplete ? SIZE_BYTES : end) - rest.length
      if (isComplete) this.#waiting.shift()?.resolve(bytes.subarray(SIZE_BYTES, end))
    }
  }
}
