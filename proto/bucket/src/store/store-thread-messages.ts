/** The messages between a ThreadedStore and its worker thread. */
import type { BucketLocation } from './bucket-location.ts'
import type { ByteRange, ListPage } from './object-store.ts'
import type { OpenStoreOptions } from './open-store.ts'

export interface StoreThreadData {
  readonly location: BucketLocation
  readonly options: Omit<OpenStoreOptions, 'onAttempt'>
}

export type StoreRequest =
  | { readonly kind: 'put'; readonly key: string; readonly body: Uint8Array; readonly ifAbsent: boolean | undefined }
  | { readonly kind: 'get'; readonly key: string; readonly range: ByteRange | undefined }
  | { readonly kind: 'list'; readonly prefix: string; readonly isShallow: boolean; readonly token: string | undefined }
  | { readonly kind: 'delete'; readonly key: string }

export type StoreResult = Uint8Array | ListPage | null

/**
 * Returns the bytes in a form whose ArrayBuffer can be transferred: a copy, unless `mayTransfer` is set and they cannot
 * be a slice of Node's pool, whose size a program may have raised.
 */
export function transferable(bytes: Uint8Array, mayTransfer: boolean): Uint8Array<ArrayBuffer> {
  const isUnpooled = bytes.length === bytes.buffer.byteLength || bytes.length >= Buffer.poolSize
  return mayTransfer && isUnpooled ? (bytes as Uint8Array<ArrayBuffer>) : new Uint8Array(bytes)
}
