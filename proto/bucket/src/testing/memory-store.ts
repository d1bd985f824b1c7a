/** An object store in memory, for tests and simulations. */
import type {
  GetOptions,
  ListOptions,
  ListPage,
  ObjectStore,
  PutOptions,
  RequestOptions,
} from '../store/object-store.ts'
import {
  assertKey,
  assertPrefix,
  objectExists,
  objectNotFound,
  rangeExceedsObject,
  requestCancelled,
} from '../store/store-errors.ts'

export interface StoredObject {
  readonly body: Buffer
  readonly modifiedMs: number
}

export interface MemoryStoreOptions {
  /** Default: the system's clock. */
  readonly nowMs?: () => number
  /** Default 1,000, as in S3. */
  readonly pageKeysMax?: number
}

export class MemoryStore implements ObjectStore {
  readonly url: string = 's3://memory'
  /** Tests may read and change this directly. */
  readonly objects: Map<string, StoredObject> = new Map()
  readonly #nowMs: () => number
  readonly #pageKeysMax: number

  constructor({ nowMs = Date.now, pageKeysMax = 1000 }: MemoryStoreOptions = {}) {
    this.#nowMs = nowMs
    this.#pageKeysMax = pageKeysMax
  }

  async put(key: string, body: Buffer, { ifAbsent = false, signal }: PutOptions = {}): Promise<void> {
    assertKey(key)
    if (signal?.aborted) throw requestCancelled()
    if (ifAbsent && this.objects.has(key)) throw objectExists(`${this.url}/${key}`)
    this.objects.set(key, { body: Buffer.from(body), modifiedMs: this.#nowMs() })
  }

  async get(key: string, { range, signal }: GetOptions = {}): Promise<Buffer> {
    assertKey(key)
    if (signal?.aborted) throw requestCancelled()
    const body = this.objects.get(key)?.body
    if (body === undefined) throw objectNotFound(`${this.url}/${key}`)
    if (range === undefined) return Buffer.from(body)
    if (range.start + range.length > body.length) throw rangeExceedsObject(`${this.url}/${key}`, range)
    return Buffer.from(body.subarray(range.start, range.start + range.length))
  }

  async list(prefix: string, { isShallow = false, token = '', signal }: ListOptions = {}): Promise<ListPage> {
    assertPrefix(prefix)
    if (signal?.aborted) throw requestCancelled()
    const names = new Set<string>()
    for (const key of this.objects.keys()) {
      if (!key.startsWith(prefix)) continue
      const slash = isShallow ? key.indexOf('/', prefix.length) : -1
      names.add(slash === -1 ? key : key.slice(0, slash + 1))
    }
    const remaining = [...names].filter((name) => name > token).sort()
    const page = remaining.slice(0, this.#pageKeysMax)
    const objects = page.flatMap((key) => {
      const object = this.objects.get(key)
      return object === undefined ? [] : [{ key, bytes: object.body.length, modifiedMs: object.modifiedMs }]
    })
    const directories = page.filter((name) => name.endsWith('/'))
    return { objects, directories, nextToken: remaining.length > page.length ? page.at(-1)! : null }
  }

  async delete(key: string, { signal }: RequestOptions = {}): Promise<void> {
    assertKey(key)
    if (signal?.aborted) throw requestCancelled()
    this.objects.delete(key)
  }

  async close(): Promise<void> {}
}
