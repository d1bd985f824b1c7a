/** A proxy in front of a broker that forwards and records all messages. */
import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { KafkaReader, readRequestHeader, SIZE_BYTES } from '@stratalog/kafka'

export interface RecordedMessage {
  readonly kind: 'request' | 'response'
  readonly apiKey: number
  readonly version: number
  /** The frame without its size prefix. */
  readonly frame: Buffer
}

export class RecordingProxy implements AsyncDisposable {
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  /** The recorded messages. The caller reads and clears this list after testing each client. */
  messages: RecordedMessage[] = []

  private constructor(server: Server) {
    this.#server = server
  }

  static async start(port: number, brokerPort: number): Promise<RecordingProxy> {
    const server = createServer()
    const proxy = new RecordingProxy(server)
    server.on('connection', (client) => proxy.#forward(client, connect(brokerPort, '127.0.0.1')))
    server.listen(port, '127.0.0.1')
    await once(server, 'listening')
    return proxy
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy()
    this.#server.close()
    await once(this.#server, 'close')
  }

  #forward(client: Socket, broker: Socket): void {
    /**
     * Requests in flight, matched to responses in order. A Produce with acks=0 gets no response and would break the
     * matching, but no client here sends one.
     */
    const inFlight: { readonly apiKey: number; readonly version: number }[] = []
    const onRequest = (frame: Buffer) => {
      const { apiKey, apiVersion: version } = readRequestHeader(new KafkaReader(frame))
      inFlight.push({ apiKey, version })
      this.messages.push({ kind: 'request', apiKey, version, frame })
    }
    const onResponse = (frame: Buffer) => {
      const request = inFlight.shift()
      if (request !== undefined) this.messages.push({ kind: 'response', ...request, frame })
    }
    for (const [from, to, onFrame] of [
      [client, broker, onRequest],
      [broker, client, onResponse],
    ] as const) {
      this.#sockets.add(from)
      const split = createFrameSplitter(onFrame)
      from.on('data', split)
      from.on('error', () => to.destroy())
      from.on('close', () => this.#sockets.delete(from))
      from.pipe(to)
    }
  }
}

/** Returns a chunk handler that splits a byte stream into frames. */
function createFrameSplitter(onFrame: (frame: Buffer) => void): (chunk: Buffer) => void {
  let buffered: Buffer = Buffer.alloc(0)
  return (chunk) => {
    buffered = Buffer.concat([buffered, chunk])
    while (buffered.length >= SIZE_BYTES && buffered.length >= SIZE_BYTES + buffered.readInt32BE()) {
      const end = SIZE_BYTES + buffered.readInt32BE()
      onFrame(buffered.subarray(SIZE_BYTES, end))
      buffered = buffered.subarray(end)
    }
  }
}
