/** A store in memory whose single requests a test can delay, fail or repeat. */
import type { GetOptions, ListOptions, ListPage, PutOptions, RequestKind } from '@stratalog/bucket'
import { MemoryStore } from '@stratalog/bucket/testing'

/** Replaces a request. It may call `apply`, which performs the request, at any time and any number of times. */
export type Interceptor = <Result>(apply: () => Promise<Result>) => Promise<Result>

export const VERSION_FILE: RegExp = /\.metadata\.json$/

export class InterceptedStore extends MemoryStore {
  readonly #interceptors: { readonly kind: RequestKind; readonly key: RegExp; readonly run: Interceptor }[] = []

  /** Intercepts the next request that matches. The key of a listing is its prefix followed by its token. */
  intercept(kind: RequestKind, key: RegExp, run: Interceptor): void {
    this.#interceptors.push({ kind, key, run })
  }

  /** Delays the next request that matches until `action` has completed. */
  before(kind: RequestKind, key: RegExp, action: () => Promise<unknown>): void {
    this.intercept(kind, key, (apply) => action().then(apply))
  }

  override put(key: string, body: Buffer, options?: PutOptions): Promise<void> {
    return this.#request('put', key, () => super.put(key, body, options))
  }

  override get(key: string, options?: GetOptions): Promise<Buffer> {
    return this.#request('get', key, () => super.get(key, options))
  }

  override list(prefix: string, options?: ListOptions): Promise<ListPage> {
    return this.#request('list', prefix + (options?.token ?? ''), () => super.list(prefix, options))
  }

  #request<Result>(kind: RequestKind, key: string, apply: () => Promise<Result>): Promise<Result> {
    const index = this.#interceptors.findIndex((each) => each.kind === kind && each.key.test(key))
    return index === -1 ? apply() : this.#interceptors.splice(index, 1)[0]!.run(apply)
  }
}
