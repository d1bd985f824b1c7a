/**
 * A single-broker gRPC client for protocol tests. It uses grpc-js directly, so a test can send requests that our client
 * libraries never would.
 */
import {
  type ChannelCredentials,
  Client,
  type ClientDuplexStream,
  type ClientReadableStream,
  connectivityState,
  credentials,
  Metadata,
  type ServiceError,
} from '@grpc/grpc-js'
import { decodeStatusDetails, type RpcMethod, STATUS_DETAILS_KEY, StratalogError } from '@stratalog/proto'
import { until } from '@stratalog/test-support/polling'

const WAIT_MS = 60_000

/** Extracts the broker's error from a grpc-js error. If there is no broker error, returns `error` unchanged. */
export function wireError(error: unknown): unknown {
  const [packed] = (error as ServiceError).metadata?.get(STATUS_DETAILS_KEY) ?? []
  return (Buffer.isBuffer(packed) ? decodeStatusDetails(packed) : null) ?? error
}

/** Collects the messages of a stream as they arrive. */
export class WireStream<In, Out> {
  readonly received: Out[] = []
  /** `undefined` while the stream is open, `null` after a clean end, otherwise the error. */
  ending: unknown
  readonly #stream: ClientDuplexStream<In, Out> | ClientReadableStream<Out>

  constructor(stream: ClientDuplexStream<In, Out> | ClientReadableStream<Out>) {
    this.#stream = stream
    stream.on('data', (message: Out) => this.received.push(message))
    stream.on('error', (error) => {
      this.ending ??= wireError(error)
    })
    stream.on('end', () => {
      this.ending ??= null
    })
  }

  send(message: In): void {
    ;(this.#stream as ClientDuplexStream<In, Out>).write(message)
  }

  halfClose(): void {
    ;(this.#stream as ClientDuplexStream<In, Out>).end()
  }

  /** Stops reading messages, which applies backpressure. */
  pause(): void {
    this.#stream.pause()
  }

  resume(): void {
    this.#stream.resume()
  }

  cancel(): void {
    this.#stream.cancel()
  }

  /** Waits until a message matches `find`, and returns the result of `find`. Messages received earlier also count. */
  async next<Found>(find: (message: Out) => Found | undefined | false | null, what: string): Promise<Found> {
    let found: Found | undefined | false | null
    await until(() => {
      for (const message of this.received) {
        found = find(message)
        if (found !== undefined && found !== false && found !== null) return true
      }
      if (this.ending !== undefined) throw new Error(`the stream ended before ${what}`, { cause: this.ending })
      return false
    }, what)
    return found as Found
  }

  /** Waits for the stream to end, and returns its error or `null`. */
  async end(): Promise<unknown> {
    await until(() => this.ending !== undefined, 'the end of the stream')
    return this.ending
  }
}

/** A gRPC connection to one broker, without retries or message size limits. */
export class WireClient implements Disposable {
  readonly #client: Client

  constructor(
    bootstrap: string,
    options: Readonly<Record<string, string | number>> = {},
    security: ChannelCredentials = credentials.createInsecure(),
  ) {
    this.#client = new Client(bootstrap, security, {
      'grpc.max_receive_message_length': -1,
      'grpc.max_send_message_length': -1,
      'grpc.enable_retries': 0,
      'grpc.use_local_subchannel_pool': 1,
      ...options,
    })
  }

  /** Whether the connection has been lost. Reading this does not reconnect. */
  get isCutOff(): boolean {
    return this.#client.getChannel().getConnectivityState(false) !== connectivityState.READY
  }

  /** Calls a unary method. Rejects with the broker's StratalogError, or else with the grpc-js error. */
  call<RequestIn, RequestOut, ResponseIn, ResponseOut>(
    method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
    request: RequestIn,
    headers: Readonly<Record<string, string>> = {},
  ): Promise<ResponseOut> {
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest<RequestIn, ResponseOut>(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        request,
        Metadata.fromHttp2Headers(headers),
        { deadline: Date.now() + WAIT_MS },
        (error, response) => (error ? reject(wireError(error)) : resolve(response as ResponseOut)),
      )
    })
  }

  /** Calls a unary method that must fail, and returns the error. */
  async failure<RequestIn, RequestOut, ResponseIn, ResponseOut>(
    method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
    request: RequestIn,
  ): Promise<StratalogError> {
    const error = await this.call(method, request).then(
      () => new Error(`${method.path} did not fail`),
      (thrown: unknown) => thrown,
    )
    if (error instanceof StratalogError) return error
    throw error
  }

  /** Opens a bidirectional stream. */
  stream<RequestIn, RequestOut, ResponseIn, ResponseOut>(
    method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
    headers: Readonly<Record<string, string>> = {},
  ): WireStream<RequestIn, ResponseOut> {
    const { path, requestSerialize, responseDeserialize } = method
    const metadata = Metadata.fromHttp2Headers(headers)
    return new WireStream(this.#client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata))
  }

  /** Opens a server stream. */
  watch<RequestIn, RequestOut, ResponseIn, ResponseOut>(
    method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
    request: RequestIn,
    headers: Readonly<Record<string, string>> = {},
  ): WireStream<never, ResponseOut> {
    const { path, requestSerialize, responseDeserialize } = method
    return new WireStream(
      this.#client.makeServerStreamRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        Metadata.fromHttp2Headers(headers),
      ),
    )
  }

  [Symbol.dispose](): void {
    this.#client.close()
  }
}
