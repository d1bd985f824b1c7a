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

/** Smaller buffers may share their ArrayBuffer with others, through Node's pool. */
const TRANSFER_BYTES_MIN = 64 * 1024

/** Returns the bytes in a form whose ArrayBuffer can be transferred; a copy unless `mayTransfer` is set. */
export function transferable(bytes: Uint8Array, mayTransfer: boolean): Uint8Array<ArrayBuffer> {
  return mayTransfer && bytes.length >= TRANSFER_BYTES_MIN ? (bytes as Uint8Array<ArrayBuffer>) : new Uint8Array(bytes)
}
