/** Client options: defaults, ranges and precedence (option, then environment, then default). */
import { checkOptions, type OptionHints, type OptionNames, StratalogError, VERSION } from '@stratalog/proto'
import { checkCloseTimeout } from './closing-time.ts'
import { type BrokerAddress, DEFAULT_PORT, parseAddresses } from './connection/address.ts'
import { checkLocalTransport, type LocalTransport } from './connection/local-transport.ts'
import { accessFromEnvironment } from './environment.ts'
import { guardLogger, type Logger, SILENT_LOGGER } from './logger.ts'
import { checkedIntegers } from './option-check.ts'
import { ClientAuthenticator, type Credentials, type CredentialsProvider } from './security/login.ts'
import { type ClientTls, resolveTls, type TlsOptions } from './security/tls.ts'

export interface ClientOptions {
  /**
   * `HOST:PORT` addresses, as an array or separated by commas. The other brokers are discovered from the first that
   * responds.
   * Default: environment variable `STRATALOG_BOOTSTRAP`, or `127.0.0.1:9400`.
   */
  readonly bootstrap?: string | readonly string[]
  /** Name of this client in logs; default `stratalog-client`. */
  readonly clientId?: string
  /** Timeout for connecting to a broker, covering TCP and HTTP/2 (four round trips); 1..600,000 ms, default 10,000. */
  readonly connectTimeoutMs?: number
  /** Time without any bytes from a broker after which its connections are closed; 3,000..600,000 ms, default 10,000. */
  readonly silenceTimeoutMs?: number
  /** Timeout of a unary call; 1..3,600,000 ms, default 30,000. */
  readonly requestTimeoutMs?: number
  /** The age at which a topic's partitions and settings are no longer used; 100..3,600,000 ms, default 300,000. */
  readonly metadataMaxAgeMs?: number
  /**
   * The default timeout of `close`, also for producers and consumers; 0..3,600,000 ms.
   * Default: 30,000 ms, but `close` gives up earlier once no broker has responded for 3,000 ms.
   */
  readonly closeTimeoutMs?: number
  /** Largest message from a broker; 1 MiB..1 GiB, default 64 MiB. */
  readonly receiveMessageBytesMax?: number
  /**
   * Enables TLS. Broker certificates must come from a trusted CA; `true` uses Node's default CAs. Only `false`
   * allows credentials to be sent to another host without TLS.
   * Default: no TLS. If `bootstrap` is omitted, the default comes from the environment variables `STRATALOG_TLS_CA`,
   * `_CERT`, `_KEY` and `_SERVER_NAME`.
   */
  readonly tls?: boolean | TlsOptions
  /**
   * The credentials for authentication: `{ user, password }`, `{ token }`, or a function, possibly async, that returns
   * one of them and is called again when a token expires.
   * If `bootstrap` is omitted, the default comes from the environment variables `STRATALOG_USER` and
   * `STRATALOG_PASSWORD_FILE`, or `STRATALOG_TOKEN_FILE`. Without credentials the client is anonymous, or is identified
   * by `tls.cert` (mTLS).
   */
  readonly auth?: Credentials | CredentialsProvider
  /** Default: none. */
  readonly logger?: Logger
  /**
   * Connects to an in-process broker instead of `bootstrap`. The object that `embed()` of `stratalog/embed` returns
   * has this option set.
   */
  readonly transport?: LocalTransport
}

const OPTIONS: OptionNames<ClientOptions> = {
  bootstrap: true,
  clientId: true,
  connectTimeoutMs: true,
  silenceTimeoutMs: true,
  requestTimeoutMs: true,
  metadataMaxAgeMs: true,
  closeTimeoutMs: true,
  receiveMessageBytesMax: true,
  tls: true,
  auth: true,
  logger: true,
  transport: true,
}

/** Option names of other client libraries, for "did you mean" hints. */
const SYNONYMS = {
  bootstrap: ['brokers', 'bootstrapServers', 'bootstrapBrokers', 'servers', 'hosts', 'address'],
  tls: ['ssl', 'ca', 'cert', 'key'],
  auth: ['sasl', 'credentials', 'username', 'user', 'password', 'token'],
}
const SYNONYM_HINTS: OptionHints = Object.fromEntries(
  Object.entries(SYNONYMS).flatMap(([option, names]) => names.map((name) => [name, `did you mean ${option}?`])),
)

/**
 * Rejects unknown options. Also rejects a Client of another release that was passed in place of the options.
 * @param advice hints for options that belong elsewhere.
 * Errors: INVALID_CONFIG.
 */
export function checkClientOptions(functionName: string, options: ClientOptions, advice: OptionHints = {}): void {
  if (typeof (options as { readonly openStream?: unknown } | null)?.openStream === 'function') {
    const { version = 'an older release' } = options as { readonly version?: string }
    throw new StratalogError(
      'INVALID_CONFIG',
      `${functionName} got a client that another copy of @stratalog/client created: ${version}, while this one is ${VERSION}`,
      { hint: 'Install the same release of all Stratalog packages, or pass client options instead of a client.' },
    )
  }
  checkOptions(functionName, options, OPTIONS, { ...SYNONYM_HINTS, ...advice })
}

export interface ResolvedClientOptions {
  readonly bootstrap: readonly BrokerAddress[]
  readonly clientId: string
  readonly connectTimeoutMs: number
  readonly silenceTimeoutMs: number
  readonly requestTimeoutMs: number
  readonly metadataMaxAgeMs: number
  readonly closeTimeoutMs: number | undefined
  readonly receiveMessageBytesMax: number
  readonly tls: ClientTls | null
  /** Whether the user has turned TLS off, and not just omitted it. */
  readonly allowsPlaintextLogin: boolean
  readonly login: ClientAuthenticator | null
  readonly logger: Logger
  /** Null: brokers are reached over the network. */
  readonly transport: LocalTransport | null
}

const MIB = 1024 * 1024
const RANGES = {
  connectTimeoutMs: { default: 10_000, min: 1, max: 600_000 },
  // The minimum must exceed the ping interval, which is a second plus a round trip.
  silenceTimeoutMs: { default: 10_000, min: 3_000, max: 600_000 },
  requestTimeoutMs: { default: 30_000, min: 1, max: 3_600_000 },
  metadataMaxAgeMs: { default: 300_000, min: 100, max: 3_600_000 },
  receiveMessageBytesMax: { default: 64 * MIB, min: MIB, max: 1024 * MIB },
}

/** Errors: INVALID_CONFIG naming the option, its value and what is allowed. */
export function resolveClientOptions(
  options: ClientOptions,
  environment: NodeJS.ProcessEnv = process.env,
): ResolvedClientOptions {
  checkClientOptions('createClient', options)
  const { bootstrap, clientId = 'stratalog-client', closeTimeoutMs, tls, auth, logger, transport } = options
  if (transport !== undefined) checkLocalTransport(transport, { bootstrap, tls })
  const hasExplicitCluster = bootstrap !== undefined || transport !== undefined
  const fromEnvironment = hasExplicitCluster ? {} : accessFromEnvironment(environment)
  const login = auth ?? fromEnvironment.auth
  return {
    bootstrap: transport === undefined ? bootstrapOf(bootstrap, fromEnvironment.bootstrap) : [transport.address],
    clientId,
    ...checkedIntegers(options, RANGES),
    closeTimeoutMs: checkCloseTimeout(closeTimeoutMs, 'closeTimeoutMs'),
    tls: resolveTls(tls ?? fromEnvironment.tls),
    allowsPlaintextLogin: (tls ?? fromEnvironment.tls) === false,
    login: login === undefined ? null : new ClientAuthenticator(login),
    logger: logger === undefined ? SILENT_LOGGER : guardLogger(logger),
    transport: transport ?? null,
  }
}

function bootstrapOf(
  option: string | readonly string[] | undefined,
  variable: string | undefined,
): readonly BrokerAddress[] {
  if (option !== undefined) return parseAddresses(option, 'option bootstrap')
  return parseAddresses(variable ?? `127.0.0.1:${DEFAULT_PORT}`, 'environment variable STRATALOG_BOOTSTRAP')
}
