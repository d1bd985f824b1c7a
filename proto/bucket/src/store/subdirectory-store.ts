/** A view of one directory of an object store. Code that holds only this view cannot touch objects outside it. */
import type { GetOptions, ListOptions, ListPage, ObjectStore, PutOptions, RequestOptions } from './object-store.ts'
import { assertKey } from './store-errors.ts'

export class SubdirectoryStore implements ObjectStore {
  readonly url: string
  readonly #parent: ObjectStore
  readonly #prefix: string

  /** @param directory a key, without a trailing slash. */
  constructor(parent: ObjectStore, directory: string) {
    assertKey(directory)
    this.url = `${parent.url}/${directory}`
    this.#parent = parent
    this.#prefix = `${directory}/`
  }

  put(key: string, body: Buffer, options?: PutOptions): Promise<void> {
    return this.#parent.put(this.#prefix + key, body, options)
  }

  get(key: string, options?: GetOptions): Promise<Buffer> {
    return this.#parent.get(this.#prefix + key, options)
  }

  async list(prefix: string, options?: ListOptions): Promise<ListPage> {
    const { objects, directories, nextToken } = await this.#parent.list(this.#prefix + prefix, options)
    const { length } = this.#prefix
    return {
      objects: objects.map((object) => ({ ...object, key: object.key.slice(length) })),
      directories: directories.map((directory) => directory.slice(length)),
      nextToken,
    }
  }

  delete(key: string, options?: RequestOptions): Promise<void> {
    return this.#parent.delete(this.#prefix + key, options)
  }

  /** Leaves the parent open. */
  async close(): Promise<void> {}
}
