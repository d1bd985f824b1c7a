/**
 * The gRPC server: grpc-js with the flow-control windows, limits and bindings that the broker needs.
 *
 * Errors are converted to call statuses here. A StratalogError is passed through; any other error is logged first.
 */
import { TLSSocket } from 'node:tls'
import {
  Server,
  ServerCredentials,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
} from '@grpc/grpc-js'
import { type InvariantError, invariant, type RpcMethod } from '@stratalog/proto'
import type { ByteBudget } from '../../runtime/byte-budget.ts'
import { type CallMeter, CallMeters } from '../../runtime/call-meter.ts'
import { createErrorConverter, type ErrorConverter } from '../../runtime/client-error.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { Live } from '../../runtime/live.ts'
import type { Logger } from '../../runtime/logger.ts'
import {
  assertAuthorized,
  type ClientConnection,
  type RequestContext,
  type UnauthenticatedConnection,
} from '../../service/request-context.ts'
import type { AuthenticationApi } from '../../service/security/authentication-api.ts'
import { HandlerMemory } from '../handler-memory.ts'
import type { ClientPort } from '../port/client-port.ts'
import type { ConnectionEnds } from '../port/port-connection.ts'
import type { EncodedStreamCall, OutboundStream } from '../stream-call.ts'
import { CallAuthenticator } from './call-authenticator.ts'
import { CallContext } from './call-context.ts'
import { errorForClient, statusOf } from './call-status.ts'
import { deferDecompression } from './compressed-message.ts'
import { GrpcOutboundStream, GrpcStreamCall, type Guard } from './grpc-stream-call.ts'
import { allowCancellations, configureConnections, enlargeStreamWindows } from './http2-options.ts'
import { LocalServerCall } from './local-call.ts'
import { LocalChannel, type LocalMethod, LocalUnaryCall } from './local-channel.ts'
import { preAuthInterceptor } from './pre-auth-interceptor.ts'
import { type AdmittedRequest, type DecoderMemory, type EncodedRequest, RequestDecoder } from './request-decoder.ts'
import { DEFAULT_REQUEST_LIMITS, type RequestLimits, type RequestType } from './request-limits.ts'
import { StreamMemory } from './stream-memory.ts'

export interface GrpcServerOptions {
  /** The source of connections. */
  readonly port: ClientPort
  /** Authenticates clients. */
  readonly logins: AuthenticationApi
  readonly clock: Pick<Clock, 'monotonicMs' | 'every'>
  readonly limits: {
    readonly streamsPerConnectionMax: number
    readonly messageBytesMax: number
    /** Limit on the large messages that are arriving. Default: none. */
    readonly arrivingBytesMax?: Live<number>
  }
  /** Shared by all protocols. Default: a private one. */
  readonly handlerMemory?: HandlerMemory
  /** Meters shared by all protocols. Default: a private set. */
  readonly calls?: CallMeters
  readonly logger: Logger
  /** Called when an invariant is violated. Must exit the process or, in tests, record the error. */
  readonly onInvariantBroken: (error: InvariantError) => void
}

/** The handler of a method whose response has no fields may return a promise of nothing. */
type UnaryResult<Response> = Response | Promise<Response> | (keyof Response extends never ? Promise<void> : never)

const PING_INTERVAL_MS = 30_000
/** The maximum timer delay. It disables grpc-js's ping timeout, because ClientPort detects dead clients itself. */
const NEVER_MS = 2 ** 31 - 1

export class GrpcServer {
  /** The grpc-js server, exposed for services that register themselves (reflection). */
  readonly server: Server
  readonly toClientError: ErrorConverter
  readonly memory: StreamMemory
  readonly #port: ClientPort
  readonly #authenticator: CallAuthenticator
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #callMeters: CallMeters
  readonly #messageBytesMax: number
  readonly #decoderMemory: DecoderMemory
  /** The registered methods by path, through which in-process clients call the handlers. */
  readonly #methods = new Map<string, LocalMethod>()
  readonly #localChannels = new Set<LocalChannel>()

  constructor(options: GrpcServerOptions) {
    const { port, logins: authentication, clock, limits, logger, onInvariantBroken, calls } = options
    this.#port = port
    this.#messageBytesMax = limits.messageBytesMax
    this.#clock = clock
    this.memory = new StreamMemory(limits.arrivingBytesMax ?? Number.POSITIVE_INFINITY, clock)
    this.#decoderMemory = { handlers: options.handlerMemory ?? new HandlerMemory(), arriving: this.memory.requests }
    this.#callMeters = calls ?? new CallMeters()
    this.#authenticator = new CallAuthenticator(authentication, clock)
    this.toClientError = createErrorConverter(logger, onInvariantBroken)
    const interceptors = [deferDecompression((path) => this.#methods.has(path))]
    if (!authentication.isOff) interceptors.push(preAuthInterceptor(port, this.#authenticator, this.toClientError))
    this.server = new Server({
      interceptors,
      'grpc.max_receive_message_length': limits.messageBytesMax,
      'grpc.max_send_message_length': -1,
      'grpc.max_concurrent_streams': limits.streamsPerConnectionMax,
      'grpc.enable_channelz': 0,
      'grpc.keepalive_time_ms': PING_INTERVAL_MS,
      'grpc.keepalive_timeout_ms': NEVER_MS,
    })
    if (!authentication.isRequired) enlargeStreamWindows(this.server)
    allowCancellations(this.server, limits.streamsPerConnectionMax)
    const injector = this.server.createConnectionInjector(ServerCredentials.createInsecure())
    const unauthenticatedOf = (ends: ConnectionEnds): UnauthenticatedConnection | null =>
      port.find(ends).unauthenticated
    const budgetOf = (ends: ConnectionEnds): ByteBudget => port.find(ends).produceBudget
    configureConnections(this.server, this.memory, budgetOf, authentication.isRequired ? unauthenticatedOf : null)
    port.serve('grpc', {
      hasPings: true,
      accept: (socket) => {
        // Node serves HTTP/2 over TLS only after ALPN negotiation. Other clients were identified as HTTP/2 by their
        // first bytes.
        if (socket instanceof TLSSocket) socket.alpnProtocol = 'h2'
        injector.injectConnection(socket)
      },
      // GOAWAY and a half-close ask clients to disconnect. Destroying a connection instead would send a reset that
      // overtakes the last responses. The `tryShutdown` callback is ignored because it fires too early: Node closes the
      // sessions of a closed server itself, so grpc-js finds none to wait for.
      endConnections: () => {
        this.server.tryShutdown(() => {})
        for (const channel of this.#localChannels) channel.close()
      },
      cutOff: () => this.server.forceShutdown(),
    })
  }

  /** Serves a client in this process without a socket. */
  openLocalChannel(connection: ClientConnection, clientId: string): LocalChannel {
    const channel = new LocalChannel({
      methods: this.#methods,
      messageBytesMax: this.#messageBytesMax,
      connection,
      clientId,
      onClose: () => this.#localChannels.delete(channel),
    })
    this.#localChannels.add(channel)
    return channel
  }

  /** Binds a unary method. */
  unary<RequestIn, RequestOut, ResponseIn, ResponseOut>(
    method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
    handler: (request: RequestOut, context: RequestContext) => UnaryResult<ResponseIn>,
    limits: RequestLimits = DEFAULT_REQUEST_LIMITS,
  ): void {
    const meter = this.#meterOf(method.path)
    const decoder = this.#decoderOf(method, limits)
    const handle = async (call: ServerUnaryCall<EncodedRequest, ResponseIn>, callback: sendUnaryData<ResponseIn>) => {
      const startMs = this.#clock.monotonicMs()
      const context = this.#contextOf(call)
      let admitted: AdmittedRequest<RequestOut> | null = null
      try {
        const authenticating = this.#authenticator.authenticateAndWatch(method.path, context, call.metadata)
        if (authenticating !== null) await authenticating
        const admission = decoder.admit(call.request, context)
        admitted = admission instanceof Promise ? await admission : admission
        // Access may have been revoked while the request waited.
        if (admission instanceof Promise) assertAuthorized(context)
        const response = await handler(admitted.request, context)
        callback(null, (response ?? {}) as ResponseIn)
      } catch (error) {
        const clientError = this.toClientError(error, method.path)
        meter.recordError(clientError.code)
        callback(statusOf(errorForClient(context.connection, clientError)))
      }
      admitted?.release()
      context.authorization?.release()
      meter.ended((this.#clock.monotonicMs() - startMs) / 1000)
    }
    this.#register(method, handle, 'unary')
  }

  /** Binds a server-streaming method. */
  serverStream<RequestIn, RequestOut, ResponseIn, ResponseOut>(
    method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
    handler: (request: RequestOut, stream: OutboundStream<ResponseIn>) => void,
  ): void {
    const { path } = method
    const meter = this.#meterOf(path)
    meter.openStreamCount = 0
    const decoder = this.#decoderOf(method, DEFAULT_REQUEST_LIMITS)
    const handle = (call: ServerWritableStream<EncodedRequest, ResponseIn>) => {
      const guard: Guard = (work) => this.#guarded(stream, path, work)
      const stream = new GrpcOutboundStream<ResponseIn>(call, this.#connectionOf(call), guard, meter)
      this.#meterStream(stream, meter)
      this.#authenticator.beginStream(path, stream, call, () => {
        const begin = ({ request, release }: AdmittedRequest<RequestOut>): void => {
          // The stream lasts as long as its client wants, so the memory is held only while it starts.
          if (!call.cancelled) guard(() => handler(request, stream))
          release()
        }
        guard(() => {
          const admission = decoder.admit(call.request, stream.context)
          if (!(admission instanceof Promise)) begin(admission)
          else admission.then(begin, (error: unknown) => stream.fail(this.toClientError(error, path)))
        })
      })
    }
    this.#register(method, handle, 'serverStream')
  }

  /**
   * Binds a bidirectional streaming method. The handler must set its listeners before it returns.
   * @param limits apply to each message.
   */
  bidirectional<RequestIn, RequestOut, ResponseIn, ResponseOut>(
    method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
    handler: (call: EncodedStreamCall<RequestOut, ResponseIn>) => void,
    limits: RequestLimits = DEFAULT_REQUEST_LIMITS,
  ): void {
    const meter = this.#meterOf(method.path)
    meter.openStreamCount = 0
    const decoder = this.#decoderOf(method, limits)
    const handle = (duplex: ServerDuplexStream<EncodedRequest, ResponseIn>) => {
      const guard: Guard = (work) => this.#guarded(call, method.path, work)
      const connection = this.#connectionOf(duplex)
      const call = new GrpcStreamCall<RequestOut, ResponseIn>(duplex, connection, guard, meter, decoder)
      this.#meterStream(call, meter)
      this.#authenticator.beginStream(method.path, call, duplex, () => guard(() => handler(call)))
    }
    this.#register(method, handle, 'bidi')
  }

  /**
   * Authenticates a stream of a service that registers itself with grpc-js (reflection), and fails the stream if its
   * authorization is revoked later. Errors: any error from {@link CallAuthenticator.authenticateAndWatch}.
   */
  async identify(path: string, call: ServerDuplexStream<unknown, unknown>): Promise<void> {
    const context = this.#contextOf(call)
    try {
      await this.#authenticator.authenticateAndWatch(path, context, call.metadata)
    } finally {
      whenEnded(call, () => context.authorization?.release())
    }
    context.authorization?.onRevoked((error) => call.emit('error', statusOf(error)))
  }

  #register<RequestOut, ResponseIn>(
    method: RpcMethod<never, RequestOut, ResponseIn, unknown>,
    handle: (call: never, callback: never) => void,
    kind: LocalMethod['kind'],
  ): void {
    const { path, responseSerialize } = method
    // The handlers decode. grpc-js would decode ahead of them, and report an error as INTERNAL without a reason.
    const requestDeserialize = (encoded: EncodedRequest): EncodedRequest => encoded
    this.server.register(path, handle as never, responseSerialize, requestDeserialize, kind)
    this.#methods.set(path, { kind, handle, requestDeserialize, responseSerialize })
  }

  #decoderOf<Request>(type: RequestType<Request>, limits: RequestLimits): RequestDecoder<Request> {
    const bytesMax = Math.min(limits.bytesMax, this.#messageBytesMax)
    return new RequestDecoder(type, { ...limits, bytesMax }, this.#decoderMemory)
  }

  /** @param path such as `/stratalog.v1.Admin/CreateTopic`. */
  #meterOf(path: string): CallMeter {
    return this.#callMeters.of('grpc', path.slice(path.lastIndexOf('.') + 1))
  }

  #meterStream(stream: OutboundStream<never>, meter: CallMeter): void {
    const startMs = this.#clock.monotonicMs()
    meter.openStreamCount!++
    stream.onClose(() => {
      meter.openStreamCount!--
      meter.ended((this.#clock.monotonicMs() - startMs) / 1000)
    })
  }

  #connectionOf(call: object): ClientConnection {
    if (call instanceof LocalServerCall || call instanceof LocalUnaryCall) return call.connection
    // The public API exposes the client's address, but not the local address that it connected to.
    const { call: inner } = call as { readonly call?: { getConnectionInfo?(): ConnectionEnds } }
    invariant(
      typeof inner?.getConnectionInfo === 'function',
      'this version of grpc-js stores its addresses elsewhere: adapt grpc-server.ts',
    )
    return this.#port.find(inner.getConnectionInfo())
  }

  #contextOf(call: ServerUnaryCall<unknown, unknown> | ServerDuplexStream<unknown, unknown>): CallContext {
    return new CallContext(this.#connectionOf(call), call, (listener) => whenEnded(call, listener))
  }

  #guarded(stream: OutboundStream<never>, path: string, work: () => void): void {
    try {
      work()
    } catch (error) {
      stream.fail(this.toClientError(error, path))
    }
  }
}

/** grpc-js emits `cancelled` at the end of every call. */
function whenEnded(call: { readonly cancelled: boolean } & NodeJS.EventEmitter, listener: () => void): void {
  if (call.cancelled) listener()
  else call.once('cancelled', listener)
}
