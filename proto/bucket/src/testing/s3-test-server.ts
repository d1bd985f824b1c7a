/**
 * A small S3 server for tests, with fault injection: one bucket in memory, on a free loopback port. It checks the
 * access key id and `Content-MD5`, but not signatures.
 */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { StoredObject } from './memory-store.ts'
import { type FaultFilter, FaultRules, type InjectedFault, type S3Fault } from './s3-faults.ts'
import {
  digestError,
  errorResponse,
  listResponse,
  NO_CONTENT,
  objectResponse,
  parseRequest,
  type S3Request,
  type S3Response,
  storedResponse,
} from './s3-messages.ts'

export interface S3TestServerOptions {
  /** Default 1,000, as in S3. */
  readonly pageKeysMax?: number
  /** The clock for the modification times of objects. Default: the system's. */
  readonly nowMs?: () => number
  /** Accepts the uploads of other clients, which send no `Content-MD5`. */
  readonly ignoresDigests?: boolean
}

/** Made-up credentials, which all test servers accept. */
export const S3_TEST_ENV: Readonly<Record<string, string>> = {
  AWS_ACCESS_KEY_ID: 'test-access-key',
  AWS_SECRET_ACCESS_KEY: 'test-secret-key',
  AWS_SESSION_TOKEN: '',
  AWS_EC2_METADATA_DISABLED: 'true',
}

const ERROR_CODES: Readonly<Record<number, string>> = { 403: 'AccessDenied', 503: 'SlowDown' }

export async function startS3TestServer(options: S3TestServerOptions = {}): Promise<S3TestServer> {
  // Without timeouts, only the client ends a stalled request.
  const server = createServer({ requestTimeout: 0, keepAliveTimeout: 0 })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return new S3TestServer(server, options)
}

export class S3TestServer {
  readonly bucket: string = 'test-bucket'
  /** `http://127.0.0.1:PORT` */
  readonly endpoint: string
  /** The `s3://` URL of the bucket's root, including the endpoint. See {@link urlOf} for a prefix. */
  readonly url: string
  /** The credentials and the endpoint, for a child process, for `process.env`, or for the `env` option of a store. */
  readonly env: Readonly<Record<string, string>>
  /** By whole key. Tests may read and change this directly. */
  readonly objects: Map<string, StoredObject> = new Map()
  /** The accepted access key ids. Tests may change this. */
  readonly accessKeyIds: Set<string> = new Set([S3_TEST_ENV['AWS_ACCESS_KEY_ID']!])
  /** All requests in order of arrival, including those that failed. Tests may empty this. */
  readonly requests: S3Request[] = []
  readonly #server: Server
  readonly #options: S3TestServerOptions
  readonly #faults = new FaultRules()
  readonly #sockets = new Set<Socket>()

  constructor(server: Server, options: S3TestServerOptions) {
    this.endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    this.url = this.urlOf('')
    this.env = { ...S3_TEST_ENV, AWS_ENDPOINT_URL_S3: this.endpoint }
    this.#server = server
    this.#options = options
    server.on('connection', (socket) => {
      this.#sockets.add(socket)
      socket.on('close', () => this.#sockets.delete(socket))
    })
    server.on('request', (incoming, outgoing) => void this.#serve(incoming, outgoing))
  }

  /** The number of open connections. */
  get connectionCount(): number {
    return this.#sockets.size
  }

  /** Returns the `s3://` URL of a prefix in the bucket, including the endpoint. */
  urlOf(prefix: string): string {
    return `s3://${this.bucket}/${prefix}?endpoint=${this.endpoint}`
  }

  /** Applies a fault to the matching requests from now on. A request gets at most one fault, the oldest. */
  inject(fault: S3Fault, filter: FaultFilter = {}): InjectedFault {
    return this.#faults.add(fault, filter)
  }

  clearFaults(): void {
    this.#faults.clear()
  }

  /** Closes all connections. Further requests are refused. */
  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve))
    for (const socket of this.#sockets) socket.destroy()
    await closed
  }

  async #serve(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    const request = parseRequest(incoming)
    if (request === null) return send(outgoing, errorResponse(501, 'NotImplemented', 'Unsupported operation.'), null)
    this.requests.push(request)
    const fault = this.#faults.take(request)
    if (fault?.type === 'stalled-body' && request.kind === 'put') await (fault.until ?? new Promise(() => undefined))
    if (fault?.type === 'error') {
      const code = fault.code ?? ERROR_CODES[fault.status] ?? 'InternalError'
      return send(outgoing, errorResponse(fault.status, code, 'Injected fault.'), null)
    }
    if (fault?.type === 'raw-response') {
      return send(outgoing, { status: fault.status, headers: {}, body: Buffer.from(fault.body) }, null)
    }
    const body = await incoming.toArray().then(Buffer.concat, () => null)
    // The client has closed the connection before the end of its body.
    if (body === null) return
    if (fault?.type === 'delay') await sleep(fault.ms, undefined, { ref: false })
    if (fault?.type === 'hold') await fault.until
    const isUploadFault = request.kind === 'put' && (fault?.type === 'wrong-bytes' || fault?.type === 'stalled-body')
    const received = fault?.type === 'wrong-bytes' ? withFlippedBit(body) : body
    send(outgoing, this.#execute(request, received, fault), isUploadFault ? null : fault)
  }

  #execute(request: S3Request, body: Buffer, fault: S3Fault | null): S3Response {
    const { pageKeysMax = 1000, nowMs = Date.now } = this.#options
    if (!this.accessKeyIds.has(request.accessKeyId ?? '')) {
      return errorResponse(403, 'InvalidAccessKeyId', 'The access key id is unknown.')
    }
    if (request.bucket !== this.bucket) return errorResponse(404, 'NoSuchBucket', 'The bucket does not exist.')
    switch (request.kind) {
      case 'put': {
        if (request.ifNoneMatch === '*' && this.objects.has(request.key)) {
          return errorResponse(412, 'PreconditionFailed', 'The object exists.')
        }
        const error = this.#options.ignoresDigests ? null : digestError(request, body)
        if (error === null) this.objects.set(request.key, { body, modifiedMs: nowMs() })
        return (
          error ?? storedResponse(fault?.type === 'ignored-encryption' ? { ...request, encryption: null } : request)
        )
      }
      case 'get': {
        const response = objectResponse(this.objects.get(request.key), servedRange(request, fault))
        return fault?.type === 'range-status' ? { ...response, status: 200 } : response
      }
      case 'list':
        return listResponse(this.objects, request, { pageKeysMax, isDescending: fault?.type === 'unordered-list' })
      case 'delete':
        this.objects.delete(request.key)
        return NO_CONTENT
    }
  }
}

function servedRange({ range }: S3Request, fault: S3Fault | null): string | null {
  if (range === null || fault?.type === 'ignored-range') return null
  return fault?.type === 'partial-range' ? range.replace(/(\d+)-\d*/, '$1-$1') : range
}

function send(outgoing: ServerResponse, { status, headers, body }: S3Response, fault: S3Fault | null): void {
  if (fault?.type === 'lost-response') return void outgoing.destroy()
  const half = body.subarray(0, body.length >> 1)
  const sent = fault?.type === 'invalid-xml' ? half : fault?.type === 'wrong-bytes' ? withFlippedBit(body) : body
  outgoing.writeHead(status, { ...headers, 'content-length': sent.length })
  if (fault?.type === 'stalled-body') outgoing.write(half)
  else if (fault?.type === 'short-body') outgoing.write(half, () => outgoing.destroy())
  else outgoing.end(sent)
}

function withFlippedBit(body: Buffer): Buffer {
  const copy = Buffer.from(body)
  if (copy.length > 0) copy[copy.length >> 1]! ^= 1
  return copy
}
