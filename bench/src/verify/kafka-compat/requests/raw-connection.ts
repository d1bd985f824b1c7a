/** A connection to a Kafka broker that sends arbitrary requests, including ones that no client library would send. */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { type Api, type Draft, decodeResponse, encodeRequest, SIZE_BYTES } from '@stratalog/kafka'

const RESPONSE_TIMEOUT_MS = 30_000

export class RawConnection implements Disposable {
  readonly #socket: Socket
  #received: Buffer = Buffer.alloc(0)
  #correlationId = 0
  /** Called when data arrives or the connection closes. */
  #onActivity: () => void = () => {}

  private constructor(socket: Socket) {
    this.#socket = socket
    socket.on('error', () => {})
    socket.on('close', () => this.#onActivity())
    socket.on('data', (chunk: Buffer) => {
      this.#received = Buffer.concat([this.#received, chunk])
      this.#onActivity()
    })
  }

  /** @param address HOST:PORT */
  static async open(address: string): Promise<RawConnection> {
    const [host, port] = address.split(':')
    const socket = connect(Number(port), host)
    await once(socket, 'connect')
    return new RawConnection(socket)
  }

  /** Sends a request and returns its response. Rejects if the broker closes the connection instead of responding. */
  async call<Request, Response>(
    api: Api<Request, Response>,
    version: number,
    request: Draft<Request>,
    responseVersion: number = version,
  ): Promise<Response> {
    this.send(api, version, request)
    const frame = await this.#nextFrame()
    if (frame === null) throw new Error('closed')
    const { correlationId, message } = decodeResponse(api, responseVersion, frame)
    if (correlationId !== this.#correlationId)
      throw new Error(`request ${this.#correlationId} received response ${correlationId}`)
    return message
  }

  send<Request>(api: Api<Request, unknown>, version: number, request: Draft<Request>): void {
    const header = { correlationId: ++this.#correlationId, clientId: 'raw' }
    this.sendBytes(Buffer.concat(encodeRequest(api, version, header, request)))
  }

  sendBytes(bytes: Uint8Array): void {
    this.#socket.write(bytes)
  }

  /** Waits until the broker responds or closes the connection, and returns which of the two happened. */
  async outcome(): Promise<'answers' | 'closes'> {
    return (await this.#nextFrame()) === null ? 'closes' : 'answers'
  }

  [Symbol.dispose](): void {
    this.#socket.destroy()
  }

  /** Waits for the next response frame, and returns it without its size prefix; null if the connection is closed. */
  async #nextFrame(): Promise<Buffer | null> {
    for (;;) {
      const size = this.#received.length < SIZE_BYTES ? Number.POSITIVE_INFINITY : this.#received.readInt32BE()
      if (this.#received.length >= SIZE_BYTES + size) {
        const frame = this.#received.subarray(SIZE_BYTES, SIZE_BYTES + size)
        this.#received = this.#received.subarray(SIZE_BYTES + size)
        return frame
      }
      if (this.#socket.closed) return null
      await this.#nextActivity()
    }
  }

  #nextActivity(): Promise<void> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(
        () => reject(new Error(`no response within ${RESPONSE_TIMEOUT_MS} ms`)),
        RESPONSE_TIMEOUT_MS,
      )
      this.#onActivity = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }
}
