/** A proxy that makes a single broker respond as another system with Kafka's protocol does. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import * as kafka from '@stratalog/kafka'

type AnyApi = kafka.Api<never, never>

const APIS = Object.values(kafka).filter((each) => typeof each === 'object' && 'request' in each) as unknown as AnyApi[]

export class KafkaProxy implements Disposable {
  readonly #server = createServer((socket) => void this.#serve(socket).catch(() => socket.destroy()))
  readonly #brokerPort: number
  readonly #changes = new Map<object, (response: never, request: never) => unknown>()

  private constructor(brokerPort: number) {
    this.#brokerPort = brokerPort
  }

  static async start(bootstrap: string): Promise<KafkaProxy> {
    const proxy = new KafkaProxy(Number(bootstrap.split(':')[1]))
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening')
    proxy.change(kafka.Metadata, ({ brokers }) => Object.assign(brokers[0]!, { port: proxy.#port }))
    return proxy
  }

  get address(): string {
    return `127.0.0.1:${this.#port}`
  }

  get #port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  /** @param change modifies the response in place. */
  change<Request, Response>(
    api: kafka.Api<Request, Response>,
    change: (response: Response, request: Request) => unknown,
  ): void {
    this.#changes.set(api, change)
  }

  /** @param versions the latest version by the name of the API; -1 if there is none. */
  limitVersions(versions: Readonly<Record<string, number>>): void {
    this.change(kafka.ApiVersions, ({ apiKeys }) => {
      for (const each of apiKeys)
        Object.assign(each, {
          maxVersion: versions[APIS.find(({ key }) => key === each.apiKey)!.name] ?? each.maxVersion,
        })
    })
  }

  [Symbol.dispose](): void {
    this.#server.close()
  }

  async #serve(client: Socket): Promise<void> {
    const broker = connect(this.#brokerPort, '127.0.0.1')
    client.on('close', () => broker.destroy())
    const responses = framesOf(broker)
    for await (const frame of framesOf(client)) {
      const reader = new kafka.KafkaReader(frame.subarray(kafka.SIZE_BYTES))
      const { apiKey, apiVersion, correlationId } = kafka.readRequestHeader(reader)
      const api = APIS.find(({ key }) => key === apiKey)!
      const request = kafka.readRequest(api, apiVersion, reader)
      broker.write(frame)
      const { message } = kafka.decodeResponse(
        api,
        apiVersion,
        (await responses.next()).value!.subarray(kafka.SIZE_BYTES),
      )
      await this.#changes.get(api)?.(message, request)
      client.write(Buffer.concat(kafka.encodeResponse(api, apiVersion, correlationId, message)))
    }
  }
}

async function* framesOf(socket: Socket): AsyncGenerator<Buffer, undefined> {
  let bytes = Buffer.alloc(0)
  for await (const chunk of socket) {
    bytes = Buffer.concat([bytes, chunk])
    // Only one request is in flight.
    if (bytes.length < kafka.SIZE_BYTES || bytes.length < kafka.SIZE_BYTES + bytes.readInt32BE()) continue
    yield bytes
    bytes = Buffer.alloc(0)
  }
}
