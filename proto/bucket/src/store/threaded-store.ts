/**
 * An object store whose requests run in a worker thread. Transfers through the AWS SDK cause many full garbage
 * collections, which would otherwise pause a broker's event loop.
 *
 * The first request starts the thread. If the thread exits, its requests fail and the next request starts another.
 */
import { existsSync } from 'node:fs'
import { Worker } from 'node:worker_threads'
import { bufferOf, messageOf, type Resolvers, StratalogError, withResolvers } from '@stratalog/proto'
import { type BucketLocation, displayUrl } from './bucket-location.ts'
import type { GetOptions, ListOptions, ListPage, ObjectStore, PutOptions, RequestOptions } from './object-store.ts'
import { type OpenStoreOptions, openStore } from './open-store.ts'
import { requestCancelled } from './store-errors.ts'
import {
  type FromStoreThread,
  type StoreRequest,
  type StoreResult,
  type StoreThreadData,
  type ToStoreThread,
  transferable,
} from './store-thread-messages.ts'

/** Like `openStore`, but runs S3 requests in a worker thread, unless a bundler has left out the thread's file. */
export function openThreadedStore(location: BucketLocation, options: OpenStoreOptions = {}): ObjectStore {
  const entry = location.kind === 's3' ? workerEntry() : null
  return entry === null ? openStore(location, options) : new ThreadedStore(entry, location, options)
}

function workerEntry(): URL | null {
  // Code that is bundled as CommonJS has no URL.
  const moduleUrl: string | undefined = import.meta.url
  if (moduleUrl === undefined) return null
  const entry = new URL(`./store-worker${moduleUrl.endsWith('.ts') ? '.ts' : '.js'}`, moduleUrl)
  return existsSync(entry) ? entry : null
}

class ThreadedStore implements ObjectStore {
  readonly url: string
  readonly #entry: URL
  readonly #workerData: StoreThreadData
  readonly #onAttempt: OpenStoreOptions['onAttempt']
  readonly #pending = new Map<number, Resolvers<StoreResult>>()
  #worker: Worker | null = null
  #nextId = 0
  #isClosed = false

  constructor(entry: URL, location: BucketLocation, { onAttempt, ...options }: OpenStoreOptions) {
    this.url = displayUrl(location)
    this.#entry = entry
    this.#workerData = { location, options }
    this.#onAttempt = onAttempt
  }

  async put(key: string, body: Buffer, options: PutOptions = {}): Promise<void> {
    const sent = transferable(body, options.mayTransfer === true)
    await this.#send({ kind: 'put', key, body: sent, ifAbsent: options.ifAbsent }, options, [sent.buffer])
  }

  async get(key: string, options: GetOptions = {}): Promise<Buffer> {
    return bufferOf((await this.#send({ kind: 'get', key, range: options.range }, options)) as Uint8Array)
  }

  async list(prefix: string, options: ListOptions = {}): Promise<ListPage> {
    const { isShallow = false, token } = options
    return (await this.#send({ kind: 'list', prefix, isShallow, token }, options)) as ListPage
  }

  async delete(key: string, options: RequestOptions = {}): Promise<void> {
    await this.#send({ kind: 'delete', key }, options)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#worker?.terminate()
  }

  async #send(request: StoreRequest, { signal }: RequestOptions, transfer: ArrayBuffer[] = []): Promise<StoreResult> {
    if (signal?.aborted || this.#isClosed) throw requestCancelled()
    this.#worker ??= this.#start()
    const worker = this.#worker
    const id = this.#nextId++
    const response = withResolvers<StoreResult>()
    const cancel = (): void => worker.postMessage({ id, request: null } satisfies ToStoreThread)
    this.#pending.set(id, response)
    signal?.addEventListener('abort', cancel, { once: true })
    worker.ref()
    try {
      worker.postMessage({ id, request } satisfies ToStoreThread, transfer)
      return await response.promise
    } finally {
      signal?.removeEventListener('abort', cancel)
      this.#pending.delete(id)
      // A thread that is being terminated must keep the process alive until `close` has resolved.
      if (this.#pending.size === 0 && !this.#isClosed) worker.unref()
    }
  }

  #start(): Worker {
    // A thread cannot start from a file if it inherits `--input-type`, so it imports the file.
    const worker = new Worker(`import(${JSON.stringify(this.#entry.href)})`, {
      eval: true,
      name: 'stratalog-bucket',
      workerData: this.#workerData,
      // In Jest, `process.env` is a copy that the thread would not inherit.
      env: process.env,
    })
    let cause: unknown = null
    worker.on('message', (message: FromStoreThread) => this.#receive(message))
    worker.on('error', (error) => {
      cause = error
    })
    worker.on('exit', () => {
      this.#worker = null
      const message = `the thread for requests to ${this.url} has exited: ${messageOf(cause)}`
      const error = this.#isClosed ? requestCancelled() : new StratalogError('BUCKET_UNAVAILABLE', message, { cause })
      for (const { reject } of this.#pending.values()) reject(error)
    })
    return worker
  }

  #receive(message: FromStoreThread): void {
    if (message.kind === 'attempt') this.#onAttempt?.(message.report)
    else if (message.kind === 'result') this.#pending.get(message.id)?.resolve(message.result)
    else {
      const { code, message: text, hint, metadata } = message.error
      this.#pending.get(message.id)?.reject(new StratalogError(code, text, { hint, metadata }))
    }
  }
}
