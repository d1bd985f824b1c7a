/** TLS for a client's connections: the trusted CAs and the client certificate. */
import { isIP, type Socket } from 'node:net'
import {
  type ConnectionOptions,
  checkServerIdentity,
  connect,
  createSecureContext,
  type PeerCertificate,
  type SecureContext,
  type TLSSocket,
} from 'node:tls'
import { checkOptions, messageOf, type OptionNames, StratalogError } from '@stratalog/proto'
import { type BrokerAddress, formatAddress } from '../connection/address.ts'

/** PEM text, or the bytes of a PEM file. The elements of an array are used together. */
export type Pem = string | Uint8Array | readonly (string | Uint8Array)[]

export interface TlsOptions {
  /** The CA certificates used to verify brokers; default: Node's default CAs. */
  readonly ca?: Pem
  /** The client certificate, for brokers that authenticate clients by mTLS. */
  readonly cert?: Pem
  /** Private key of `cert`, without a passphrase. */
  readonly key?: Pem
  /** Name that the brokers' certificates must have; default: the host that is connected to. */
  readonly serverName?: string
}

const OPTION_NAMES: OptionNames<TlsOptions> = { ca: true, cert: true, key: true, serverName: true }
/**
 * Error codes for an untrusted broker certificate, each with a hint. The last pattern excludes `ERR_SSL_` codes,
 * because those are TLS alerts from the broker.
 */
const UNTRUSTED_CERTIFICATE_HINTS: readonly [RegExp, string][] = [
  [/ALTNAME/, 'Connect by a name that is in the certificate, or give tls.serverName.'],
  [/EXPIRED|NOT_YET_VALID/, "Replace the broker's certificate, and compare the clocks of both hosts."],
  [
    /^(?!ERR_SSL_).*(CERT|ISSUER|SIGNATURE|INVALID_CA|INVALID_PURPOSE)/,
    "Pass the cluster's CA certificate as tls.ca, or as --tls-ca in the CLI.",
  ],
]
/** The alerts with which a broker rejects the client certificate. */
const CLIENT_CERTIFICATE_ALERT = /^ERR_SSL_.*ALERT_.*(CERT|UNKNOWN_CA|ACCESS_DENIED)/

export class ClientTls {
  /** The original options, kept so that they can be passed to the worker threads of a replay. */
  readonly #options: TlsOptions
  readonly #context: SecureContext

  /** Errors: INVALID_CONFIG if a certificate or key cannot be used. */
  constructor(options: TlsOptions) {
    checkOptions('tls', options, OPTION_NAMES)
    const { ca, cert, key } = options
    if ((cert === undefined) !== (key === undefined)) {
      throw invalidTlsOptionError(
        `tls.${cert === undefined ? 'cert' : 'key'} is missing: the certificate and the key must be set together`,
      )
    }
    this.#options = options
    try {
      this.#context = createSecureContext({
        minVersion: 'TLSv1.2',
        allowPartialTrustChain: true,
        ...(ca === undefined ? {} : { ca: toBuffers('ca', ca) }),
        ...(cert === undefined ? {} : { cert: toBuffers('cert', cert) }),
        ...(key === undefined ? {} : { key: toBuffers('key', key) }),
      })
    } catch (error) {
      throw invalidTlsOptionError(`option tls cannot be used: ${messageOf(error)}`)
    }
  }

  get options(): TlsOptions {
    return this.#options
  }

  /** Begins a handshake for HTTP/2 on a connected socket. */
  start(socket: Socket, host: string): TLSSocket {
    const name = this.#options.serverName ?? host
    return connect({ socket, host: name, ...sniOptions(name), secureContext: this.#context, ALPNProtocols: ['h2'] })
  }

  /** Connects without ALPN, for a protocol that the broker detects from its first bytes. */
  connect(options: ConnectionOptions & { readonly host: string }): TLSSocket {
    const name = this.#options.serverName ?? options.host
    return connect({
      ...options,
      ...sniOptions(name),
      checkServerIdentity: (_, certificate) => checkServerIdentity(name, certificate),
      secureContext: this.#context,
    })
  }
}

/** @param option `true` uses Node's default CAs. */
export function resolveTls(option: boolean | TlsOptions | undefined): ClientTls | null {
  if (option === undefined || option === false) return null
  return new ClientTls(option === true ? {} : option)
}

/** Returns a non-retriable error if either side's certificate prevents the connection; null for other failures. */
export function certificateError(address: BrokerAddress, cause: unknown): StratalogError | null {
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : ''
  const broker = `broker ${formatAddress(address)}`
  if (CLIENT_CERTIFICATE_ALERT.test(code)) {
    const hint = "Set tls.cert and tls.key to a certificate issued by a CA in the broker's tls.ca.file."
    const text = `${broker} rejected the certificate of this client: ${messageOf(cause)}`
    return new StratalogError('SASL_AUTHENTICATION_FAILED', text, { cause, hint })
  }
  const hint = UNTRUSTED_CERTIFICATE_HINTS.find(([pattern]) => pattern.test(code))?.[1]
  if (hint === undefined) return null
  const text = `${broker} has a certificate that is not trusted: ${reasonOf(cause)}`
  return new StratalogError('BROKER_NOT_TRUSTED', text, { cause, hint })
}

export function plaintextLoginError(address: BrokerAddress): StratalogError {
  const text = `the credentials were not sent, because the connection to ${formatAddress(address)} has no TLS`
  const hint =
    'Set the option tls, or --tls-ca in the CLI. If the network itself is encrypted, set tls: false, or --tls-ca none.'
  return new StratalogError('BROKER_NOT_TRUSTED', text, { hint })
}

/**
 * Describes why a certificate was rejected. For a name mismatch it lists all names in the certificate, because Node's
 * message for an IP address lists only the certificate's IP addresses, and there may be none.
 */
function reasonOf(cause: unknown): string {
  const { host, cert } = cause as { host?: string; cert?: PeerCertificate }
  if (host === undefined || cert?.subjectaltname === undefined) return messageOf(cause)
  return `it is valid for ${cert.subjectaltname}, not for ${host}`
}

/** Returns the SNI option for a host name. An IP address gets none, because RFC 6066, section 3, forbids it. */
function sniOptions(name: string): ConnectionOptions {
  return isIP(name) === 0 ? { servername: name } : {}
}

/** Converts PEM input to Buffers. Throws for other input, which Node would accept as a CA and then trust nothing. */
function toBuffers(name: string, pem: Pem): Buffer[] {
  return (typeof pem === 'string' || pem instanceof Uint8Array ? [pem] : pem).map((part) => {
    const bytes = Buffer.from(part as string)
    if (!bytes.includes('-----BEGIN'))
      throw new Error(`${name} is not PEM text; pass the contents of the file, not its path`)
    return bytes
  })
}

function invalidTlsOptionError(message: string): StratalogError {
  return new StratalogError('INVALID_CONFIG', message, {
    hint: 'Pass PEM text, such as the result of readFileSync for the .pem and .key files. A key must not have a passphrase.',
    metadata: { field: 'tls' },
  })
}
