/** Wraps the buckets of a test cluster's brokers, to record, delay and fail their requests. */
import type { ObjectStore, RequestKind, RequestOptions } from '@stratalog/bucket'
import { StratalogError } from '@stratalog/proto'

export interface BucketRequest {
  readonly brokerId: number
  readonly kind: RequestKind
  readonly key: string
}

export class FaultyBucket {
  readonly requests: BucketRequest[] = []
  /** Runs before each request, which fails if this rejects. */
  before: (request: BucketRequest) => Promise<void> | void = () => undefined
  /** Changes the result of each GET. */
  afterGet: (key: string, body: Buffer) => Buffer = (_, body) => body

  /** Makes all requests fail, until {@link heal}. */
  goDown(): void {
    this.before = () => {
      throw new StratalogError('BUCKET_UNAVAILABLE', 'the store is down')
    }
  }

  /** Holds the matching requests, and returns a function that lets them continue. */
  hold(matches: (request: BucketRequest) => boolean): () => void {
    let release: () => void = () => undefined
    const released = new Promise<void>((resolve) => {
      release = resolve
    })
    this.before = (request) => (matches(request) ? released : undefined)
    return release
  }

  /** Holds deletions while a reader of the bucket runs, which may outlast a short delete delay. */
  async withoutSweeps<Result>(read: () => Promise<Result>): Promise<Result> {
    const release = this.hold(({ kind }) => kind === 'delete')
    return await read().finally(release)
  }

  heal(): void {
    this.before = () => undefined
    this.afterGet = (_, body) => body
  }

  wrap(brokerId: number, store: ObjectStore): ObjectStore {
    const begin = async (kind: RequestKind, key: string, { signal }: RequestOptions = {}): Promise<void> => {
      this.requests.push({ brokerId, kind, key })
      let cancel: () => void = () => undefined
      const cancelled = new Promise<never>((_, reject) => {
        cancel = () => reject(new StratalogError('CANCELLED'))
      })
      signal?.addEventListener('abort', cancel)
      try {
        await Promise.race([this.before({ brokerId, kind, key }), cancelled])
      } finally {
        signal?.removeEventListener('abort', cancel)
      }
    }
    return {
      url: store.url,
      put: (key, body, options) => begin('put', key, options).then(() => store.put(key, body, options)),
      get: (key, options) =>
        begin('get', key, options).then(async () => this.afterGet(key, await store.get(key, options))),
      list: (prefix, options) => begin('list', prefix, options).then(() => store.list(prefix, options)),
      delete: (key, options) => begin('delete', key, options).then(() => store.delete(key, options)),
      close: () => store.close(),
    }
  }
}
