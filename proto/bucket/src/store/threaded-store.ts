/**
 * An object store whose requests run in a worker thread. Transfers through the AWS SDK cause many full garbage
 * collections, which would otherwise pause a broker's event loop.
 *
 * The first request starts the thread. If the thread exits, its requests fail and the next request starts another.
 */
import { bufferOf, StratalogError } from '@stratalog/proto'
import { TaskThread, workerEntry } from '@stratalog/proto/threads'
import { type BucketLocation, displayUrl } from './bucket-location.ts'
import type { GetOptions, ListOptions, ListPage, ObjectStore, PutOptions, RequestOptions } from './object-store.ts'
import { type OpenStoreOptions, openStore } from './open-store.ts'
import { requestCancelled } from './store-errors.ts'
import { type StoreRequest, type StoreResult, type StoreThreadData, transferable } from './store-thread-messages.ts'

/** Like `openStore`, but runs S3 requests in a worker thread, unless a bundler has left out the thread's file. */
export function openThreadedStore(location: BucketLocation, options: OpenStoreOptions = {}): ObjectStore {
  const entry = location.kind === 's3' ? workerEntry(import.meta.url, 'store-worker') : null
  return entry === null ? openStore(location, options) : new ThreadedStore(entry, location, options)
}

class ThreadedStore implements ObjectStore {
  readonly url: string
  readonly #thread: TaskThread<StoreRequest, StoreResult>

  constructor(entry: URL, location: BucketLocation, { onAttempt, ...options }: OpenStoreOptions) {
    this.url = displayUrl(location)
    this.#thread = new TaskThread(entry, {
      name: 'stratalog-bucket',
      workerData: { location, options } satisfies StoreThreadData,
      // In Jest, `process.env` is a copy that the thread would not inherit.
      copiesEnv: true,
      onEvent: onAttempt,
      crashError: (cause) => {
        const message = `the thread for requests to ${this.url} has exited: ${cause.message}`
        return new StratalogError('BUCKET_UNAVAILABLE', message, { cause })
      },
    })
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

  close(): Promise<void> {
    return this.#thread.close(requestCancelled())
  }

  async #send(request: StoreRequest, { signal }: RequestOptions, transfer: ArrayBuffer[] = []): Promise<StoreResult> {
    if (signal?.aborted) throw requestCancelled()
    return await this.#thread.run(request, { signal, transfer })
  }
}
