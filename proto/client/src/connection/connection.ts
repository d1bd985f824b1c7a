/**
 * One channel (gRPC or in-process) to one broker for one purpose. It connects on demand and is replaced when it breaks.
 *
 * Invariant: at most one connection attempt runs; all callers of `ready` share its outcome.
 * Invariant: a channel that has left the READY state is never reused, because grpc-js would reconnect it without a
 * connect timeout (broker-probe.ts).
 * There is no backoff here; callers that retry have their own.
 */
import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import {
  type ChannelCredentials,
  type ChannelOptions,
  connectivityState,
  credentials,
  Client as GrpcClient,
  Metadata,
} from '@grpc/grpc-js'
import { isLoopbackHost, StratalogError } from '@stratalog/proto'
import { abortError, onAbort } from '@stratalog/proto/waiting'
import { unreachableError } from '../calls/call-error.ts'
import { startDeadline } from '../deadline.ts'
import type { ResolvedClientOptions } from '../options.ts'
import { Reauthentication } from '../security/reauthentication.ts'
import { certificateError, plaintextLoginError } from '../security/tls.ts'
import { type BrokerAddress, formatAddress } from './address.ts'
import { probeBroker } from './broker-probe.ts'
import type { ConnectionWatch } from './connection-watch.ts'
import { deferDestructionOn } from './deno-sessions.ts'
import type { CallChannel } from './local-transport.ts'

const FLOW_CONTROL_WINDOW_BYTES = 16 * 1024 * 1024
/** Time from a ping's response to the next ping. */
const PING_INTERVAL_MS = 1_000
/** The longest delay that a timer supports. */
const NEVER_MS = 2 ** 31 - 1

/** Each purpose has a channel of its own, so that bulk data never delays a small call. */
export type ChannelKind = 'call' | 'produce' | 'fetch' | 'watch'

/** Purposes whose messages are almost always small. */
const SMALL_MESSAGE_PURPOSES: ReadonlySet<ChannelKind> = new Set(['call', 'watch'] as const)

const NO_OP = (): void => undefined

export class BrokerConnection {
  readonly address: BrokerAddress
  readonly purpose: ChannelKind
  /** The broker's limit of concurrent calls, as of the last connection; null before the first. */
  streamCountMax: number | null = null
  readonly #options: ResolvedClientOptions
  readonly #watch: ConnectionWatch
  readonly #closing = new AbortController()
  readonly #reauthentication: Reauthentication | null
  #socket: Socket | null = null
  #channel: CallChannel | null = null
  #attempt: Promise<CallChannel> | null = null

  constructor(address: BrokerAddress, purpose: ChannelKind, options: ResolvedClientOptions, watch: ConnectionWatch) {
    this.address = address
    this.purpose = purpose
    this.#options = options
    this.#watch = watch
    this.#reauthentication = options.login === null ? null : new Reauthentication(options.login, () => this.#channel)
  }

  get isConnected(): boolean {
    return this.#channel !== null
  }

  /**
   * Returns the channel, after connecting it if necessary.
   * Errors: BROKER_NOT_AVAILABLE naming the address, within `connectTimeoutMs`; BROKER_NOT_TRUSTED and
   * SASL_AUTHENTICATION_FAILED for certificates, or a missing one; CLIENT_CLOSED.
   */
  ready(): Promise<CallChannel> {
    if (this.#closing.signal.aborted) return Promise.reject(abortError(this.#closing.signal))
    if (this.#channel !== null) return Promise.resolve(this.#channel)
    this.#attempt ??= this.#connect().finally(() => {
      this.#attempt = null
    })
    return this.#attempt
  }

  /**
   * Returns a connected channel and the gRPC metadata for one call. Errors: any error from {@link ready};
   * SASL_AUTHENTICATION_FAILED if the credentials provider fails.
   */
  async forCall(): Promise<{ readonly client: CallChannel; readonly metadata: Metadata }> {
    const { login } = this.#options
    // Fetch the credentials first, because the channel may close while a token is being fetched.
    const metadata = login === null ? new Metadata() : await login.metadata()
    return { client: await this.ready(), metadata }
  }

  /** Keeps a call's session authenticated. Returns a function that must be called once, when the call has ended. */
  keepAuthenticated(metadata: Metadata): () => void {
    return this.#reauthentication?.track(metadata) ?? NO_OP
  }

  /** Bytes received on the current channel, including pings and partial messages. */
  get receivedBytes(): number {
    return this.#socket?.bytesRead ?? 0
  }

  /** Classifies a broker's error for a call; see ClientLogin.classifyError. */
  classifyError(metadata: Metadata, error: StratalogError): StratalogError {
    return this.#options.login?.classifyError(metadata, error) ?? error
  }

  /** Records that the broker has accepted a call's credentials. */
  onCredentialsAccepted(metadata: Metadata): void {
    this.#options.login?.markAccepted(metadata)
  }

  /** Closes this channel and ends its calls; the next `ready()` connects another. */
  discard(channel: CallChannel): void {
    if (this.#channel === channel) this.#channel = null
    channel.close()
  }

  /** Like {@link discard}, but also resets the socket, which drops data that is not sent yet. */
  cut(channel: CallChannel): void {
    if (this.#channel === channel) this.#socket?.resetAndDestroy()
    this.discard(channel)
  }

  /** Closes the channel. A connection attempt in progress fails with CLIENT_CLOSED. */
  close(): void {
    this.#closing.abort(new StratalogError('CLIENT_CLOSED'))
    this.#reauthentication?.close()
    if (this.#channel !== null) this.discard(this.#channel)
  }

  async #connect(): Promise<CallChannel> {
    const { transport, clientId } = this.#options
    if (transport === null) return await this.#connectOverNetwork()
    this.#channel = transport.openChannel(clientId)
    this.streamCountMax = Infinity
    return this.#channel
  }

  async #connectOverNetwork(): Promise<GrpcClient> {
    const { connectTimeoutMs, clientId, receiveMessageBytesMax, tls, login, allowsPlaintextLogin, logger } =
      this.#options
    const signal = this.#closing.signal
    const deadlineMs = performance.now() + connectTimeoutMs
    const name = formatAddress(this.address)
    let channel: GrpcClient | null = null
    try {
      this.streamCountMax = await probeBroker(this.address, tls, connectTimeoutMs, signal)
      this.#watch.recordActivity(this.address)
      const onSocket = (socket: Socket): void => {
        this.#socket = socket
        this.#watch.add(this.address, socket, SMALL_MESSAGE_PURPOSES.has(this.purpose))
      }
      const encrypt = tls === null ? null : (socket: Socket) => tls.start(socket, this.address.host)
      channel = new GrpcClient(
        name,
        watchedCredentials(onSocket, encrypt),
        channelOptions(clientId, receiveMessageBytesMax),
      )
      await waitUntilReady(channel, deadlineMs, signal)
    } catch (error) {
      channel?.close()
      if (signal.aborted) throw abortError(signal)
      logger.debug({ broker: name, purpose: this.purpose, err: error }, 'broker cannot be reached')
      throw certificateError(this.address, error) ?? unreachableError(this.address, error)
    }
    if (
      login !== null &&
      tls === null &&
      !allowsPlaintextLogin &&
      !isLoopbackHost(this.#socket?.remoteAddress ?? this.address.host)
    ) {
      channel.close()
      throw plaintextLoginError(this.address)
    }
    const connected = channel
    this.#channel = connected
    connected.getChannel().watchConnectivityState(connectivityState.READY, Infinity, () => {
      if (this.#channel === connected) this.discard(connected)
    })
    logger.debug({ broker: name, purpose: this.purpose }, 'connected')
    return connected
  }
}

/** Resolves once the channel is READY. Rejects if connecting fails, the deadline passes, or the signal is aborted. */
function waitUntilReady(client: GrpcClient, deadlineMs: number, signal: AbortSignal): Promise<void> {
  return new Promise<void>((resolve, reject) => {
    const channel = client.getChannel()
    const cancelDeadline = startDeadline(deadlineMs - performance.now(), () =>
      finish(new Error('no HTTP/2 connection in time')),
    )
    const stop = onAbort(signal, (error) => finish(error))
    let done = false
    const finish = (error: Error | null): void => {
      if (done) return
      done = true
      cancelDeadline()
      stop()
      if (error === null) resolve()
      else reject(error)
    }
    const checkState = (): void => {
      if (done) return
      const state = channel.getConnectivityState(true)
      if (state === connectivityState.READY) finish(null)
      else if (state === connectivityState.TRANSIENT_FAILURE) finish(new Error('the HTTP/2 connection failed'))
      else if (state === connectivityState.SHUTDOWN) finish(new Error('the channel was closed'))
      else channel.watchConnectivityState(state, Infinity, checkState)
    }
    checkState()
  })
}

/**
 * gRPC channel options, tuned for few, large messages on long-lived streams.
 *
 * They override these defaults of grpc-js 1.14.7, the pinned version:
 * - 64 KiB flow-control windows, which move only 64 KiB per round trip;
 * - the retry layer, which acknowledges writes early and keeps a copy of them;
 * - one shared connection for all channels to an address;
 * - channelz, which has a cost even when unused.
 *
 * The options make grpc-js send one ping per second. A healthy connection therefore always receives data, and
 * connection-watch.ts can treat silence as a failure. The ping timeout is disabled, because it would close working
 * connections on a slow link, where a ping queues behind earlier writes and the timeout ignores other incoming data.
 *
 * @param receiveMessageBytesMax the size limit for a message from the broker.
 */
function channelOptions(clientId: string, receiveMessageBytesMax: number): ChannelOptions {
  return {
    'grpc-node.flow_control_window': FLOW_CONTROL_WINDOW_BYTES,
    'grpc.max_receive_message_length': receiveMessageBytesMax,
    'grpc.max_send_message_length': -1,
    'grpc.enable_retries': 0,
    'grpc.per_rpc_retry_buffer_size': 0,
    'grpc.use_local_subchannel_pool': 1,
    'grpc.enable_channelz': 0,
    'grpc.enable_http_proxy': 0,
    'grpc.keepalive_time_ms': PING_INTERVAL_MS,
    'grpc.keepalive_timeout_ms': NEVER_MS,
    'grpc.keepalive_permit_without_calls': 1,
    'grpc.initial_reconnect_backoff_ms': 100,
    'grpc.max_reconnect_backoff_ms': 2_000,
    'grpc.service_config_disable_resolution': 1,
    'grpc.primary_user_agent': clientId,
  }
}

/**
 * Channel credentials that expose the socket of each connection. grpc-js 1.14.7 keeps the socket private, but it is
 * needed to count received bytes and to drop unsent data.
 *
 * grpc-js passes every connected socket to a connector that the channel's credentials create. This function wraps that
 * connector by overriding `_createSecureConnector`, a method of the public ChannelCredentials class. The version of
 * grpc-js is pinned, and a test covers the override.
 *
 * @param onSocket called with each connected socket.
 * @param encrypt starts TLS on the socket; null without encryption.
 */
function watchedCredentials(
  onSocket: (socket: Socket) => void,
  encrypt: ((socket: Socket) => TLSSocket) | null,
): ChannelCredentials {
  const plain = credentials.createInsecure()
  const create = plain._createSecureConnector.bind(plain)
  plain._createSecureConnector = (...parameters) => {
    const connector = create(...parameters)
    return {
      connect: async (socket) => {
        onSocket(socket)
        const result = await (encrypt === null ? connector.connect(socket) : waitForHandshake(encrypt(socket)))
        deferDestructionOn(result.socket)
        return result
      },
      waitForReady: () => connector.waitForReady(),
      getCallCredentials: () => connector.getCallCredentials(),
      destroy: () => connector.destroy(),
    }
  }
  return plain
}

function waitForHandshake(socket: TLSSocket): Promise<{ readonly socket: TLSSocket; readonly secure: true }> {
  return new Promise((resolve, reject) => {
    // The listeners are not removed, because grpc-js adds its own only later.
    socket.on('error', reject)
    socket.once('close', () => reject(new Error('the connection was closed during the TLS handshake')))
    socket.once('secureConnect', () => resolve({ socket, secure: true }))
  })
}
