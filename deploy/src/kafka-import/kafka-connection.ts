/** A connection to a Kafka broker, with one request in flight at a time. */
import { randomBytes } from 'node:crypto'
import { connect, isIP, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import {
  type Api,
  ApiVersions,
  type Draft,
  decodeResponse,
  encodeRequest,
  SaslAuthenticate,
  SaslHandshake,
  SIZE_BYTES,
  type VersionRange,
} from '@stratalog/kafka'
import { messageOf, saltPassword, scramHmac, scramVerifierOf } from '@stratalog/proto'
import type { KafkaSecurity, SaslCredentials } from './client-properties.ts'
import { KafkaError } from './kafka-error.ts'

export interface Address {
  readonly host: string
  readonly port: number
}

/** A function receives the version that is used. */
export type RequestOf<Request> = Draft<Request> | ((version: number) => Draft<Request>)

const SILENCE_MS_MAX = 30_000
/** Also less than the size that the first bytes of a TLS alert or an HTTP response would give. */
const RESPONSE_BYTES_MAX = 256 * 1024 * 1024
const SECURITY_HINT = 'check security.protocol, the trust store and the credentials in --command-config'

export class KafkaConnection {
  readonly #name: string
  readonly #socket: Socket
  readonly #chunks: AsyncIterator<Buffer>
  /** By API key. */
  #versions = new Map<number, VersionRange>([[ApiVersions.key, [0, 0]]])
  #correlationId = 0

  constructor({ host, port }: Address, { tls }: KafkaSecurity, signal: AbortSignal) {
    const options = { host, port, signal, highWaterMark: 1024 * 1024 }
    this.#name = `${host}:${port}`
    this.#socket = tls ? connectTls({ ...options, ...tls, ...(!isIP(host) && { servername: host }) }) : connect(options)
    this.#socket.setNoDelay().setTimeout(SILENCE_MS_MAX, () => this.#socket.destroy(new Error('no response')))
    // The next request reports the error.
    this.#socket.on('error', () => {})
    this.#chunks = this.#socket[Symbol.asyncIterator]()
  }

  get isClosed(): boolean {
    return this.#socket.destroyed
  }

  /** Errors, here and below: KafkaError. */
  async open(sasl: SaslCredentials | null): Promise<void> {
    const { apiKeys } = await this.call(ApiVersions, [0, 0], {})
    this.#versions = new Map(apiKeys.map(({ apiKey, minVersion, maxVersion }) => [apiKey, [minVersion, maxVersion]]))
    if (sasl !== null) await this.#authenticate(sasl)
  }

  /** Uses the latest version in the range that the broker has. */
  async call<Request, Response>(
    api: Api<Request, Response>,
    [first, last]: VersionRange,
    request: RequestOf<Request>,
  ): Promise<Response> {
    const [min, max] = this.#versions.get(api.key) ?? [0, -1]
    const version = Math.min(last, max)
    if (version < Math.max(first, min)) {
      const message = `the broker at ${this.#name} does not support versions ${first} to ${last} of ${api.name}`
      throw new KafkaError(
        'UNSUPPORTED_VERSION',
        message,
        "give a broker's address rather than a controller's, or upgrade Kafka to 2.7 or later",
      )
    }
    const header = { correlationId: ++this.#correlationId, clientId: 'stratalog-import' }
    const frame = Buffer.concat(
      encodeRequest(api, version, header, request instanceof Function ? request(version) : request),
    )
    try {
      this.#socket.write(frame)
      return decodeResponse(api, version, await this.#readFrame()).message
    } catch (error) {
      this.close()
      const text = `the connection to Kafka at ${this.#name} has failed: ${messageOf(error)}`
      const isTlsError = /CERT|SSL|SIGNATURE/.test((error as NodeJS.ErrnoException).code ?? '')
      throw isTlsError ? new KafkaError('TLS_FAILED', text, SECURITY_HINT) : new KafkaError('NETWORK_EXCEPTION', text)
    }
  }

  close(): void {
    this.#socket.destroy()
  }

  async #readFrame(): Promise<Buffer> {
    const chunks: Buffer[] = []
    let receivedBytes = 0
    for (let size: number | null = null; size === null || receivedBytes < SIZE_BYTES + size;) {
      const { done, value } = await this.#chunks.next()
      if (done) throw new Error('closed by the broker; check the TLS and SASL settings')
      chunks.push(value)
      receivedBytes += value.length
      if (receivedBytes >= SIZE_BYTES) size ??= Buffer.concat(chunks, SIZE_BYTES).readUInt32BE()
      if (size !== null && size > RESPONSE_BYTES_MAX) throw new Error('it expects TLS, or is no Kafka broker')
    }
    return Buffer.concat(chunks).subarray(SIZE_BYTES)
  }

  /** Sources: RFC 4616, RFC 5802. */
  async #authenticate({ mechanism, user, password }: SaslCredentials): Promise<void> {
    const fail = (reason: string): never => {
      const message = `the authentication of ${user} at ${this.#name} has failed: ${reason}`
      throw new KafkaError('SASL_AUTHENTICATION_FAILED', message, SECURITY_HINT)
    }
    const exchange = async (text: string): Promise<string> => {
      const response = await this.call(SaslAuthenticate, [0, 1], { authBytes: Buffer.from(text) })
      return response.errorCode === 0 ? response.authBytes.toString() : fail(response.errorMessage ?? 'it was rejected')
    }
    const { errorCode, mechanisms } = await this.call(SaslHandshake, [1, 1], { mechanism })
    if (errorCode !== 0) fail(`the broker offers ${mechanisms.join(', ') || 'no mechanism'}`)
    if (mechanism === 'PLAIN') return void (await exchange(`\0${user}\0${password}`))
    const nonce = randomBytes(18).toString('hex')
    const first = `n=${user.replaceAll('=', '=3D').replaceAll(',', '=2C')},r=${nonce}`
    const challenge = await exchange(`n,,${first}`)
    const [, fullNonce, salt = '', iterations] = /^r=([^,]+),s=([^,]+),i=(\d{4,6})(?:,|$)/.exec(challenge) ?? []
    if (!fullNonce?.startsWith(nonce)) fail('the challenge is invalid')
    const parameters = { salt: Buffer.from(salt, 'base64'), iterations: Number(iterations) }
    const salted = await saltPassword(mechanism, password, parameters)
    const { storedKey, serverKey } = scramVerifierOf(mechanism, salted, parameters)
    const final = `c=biws,r=${fullNonce}`
    const signatureOf = (key: Buffer): Buffer => scramHmac(mechanism, key, `${first},${challenge},${final}`)
    const signature = signatureOf(storedKey)
    const proof = Buffer.from(scramHmac(mechanism, salted, 'Client Key').map((byte, at) => byte ^ signature[at]!))
    const verifier = await exchange(`${final},p=${proof.toString('base64')}`)
    if (verifier !== `v=${signatureOf(serverKey).toString('base64')}`) fail('the broker does not know the password')
  }
}
