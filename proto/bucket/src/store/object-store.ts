/**
 * The interface to object storage. It needs only an atomic PUT, a ranged GET, DELETE, and a LIST that shows every
 * completed PUT. Only tables use conditional writes, because many stores lack or ignore them.
 *
 * Keys are relative paths with `/`, without empty, `.` or `..` segments.
 * Errors of all requests: BUCKET_UNAVAILABLE (a retry may succeed), BUCKET_REQUEST_REJECTED, CANCELLED. A request that
 * has failed may still take effect later.
 */

export interface RequestOptions {
  readonly signal?: AbortSignal | undefined
}

export interface PutOptions extends RequestOptions {
  /** Whether the store may detach the body's ArrayBuffer, which saves a copy. Default false. */
  readonly mayTransfer?: boolean | undefined
  /**
   * Fails with OBJECT_EXISTS instead of replacing an object. After a retry, the existing object may be this PUT's own.
   * Default false.
   */
  readonly ifAbsent?: boolean | undefined
}

export interface ByteRange {
  readonly start: number
  /** At least 1. */
  readonly length: number
}

export interface GetOptions extends RequestOptions {
  /** Default: the whole object. */
  readonly range?: ByteRange | undefined
}

export interface ListOptions extends RequestOptions {
  /** Whether to list only the immediate children of the prefix, including its subdirectories. Default false. */
  readonly isShallow?: boolean | undefined
  /** The `nextToken` of the previous page. */
  readonly token?: string | undefined
}

export interface ListedObject {
  readonly key: string
  readonly bytes: number
  /** The time of the PUT by the store's clock, in ms since 1970. Some stores round it to seconds. */
  readonly modifiedMs: number
}

export interface ListPage {
  /** In no particular order. May include leftovers of interrupted PUTs, whose keys end in `.tmp`. */
  readonly objects: readonly ListedObject[]
  /** The subdirectories in a shallow listing, as prefixes that end in `/`. */
  readonly directories: readonly string[]
  /** Null on the last page. */
  readonly nextToken: string | null
}

export interface ObjectStore {
  /** The location for messages, without credentials or a trailing slash. */
  readonly url: string
  /** Creates or replaces an object atomically and durably. The body must never be modified afterwards. */
  put(key: string, body: Buffer, options?: PutOptions): Promise<void>
  /** Errors: OBJECT_NOT_FOUND, only if the store has confirmed it; OBJECT_CORRUPT if the range exceeds the object. */
  get(key: string, options?: GetOptions): Promise<Buffer>
  /** @param prefix empty, or a directory that ends in `/`. */
  list(prefix: string, options?: ListOptions): Promise<ListPage>
  /** Succeeds if the object does not exist. */
  delete(key: string, options?: RequestOptions): Promise<void>
  /** Releases connections and threads. Requests in flight may fail with CANCELLED. */
  close(): Promise<void>
}

export type RequestKind = 'put' | 'get' | 'list' | 'delete'

/** Yields every object below the prefix. */
export async function* listObjects(
  store: ObjectStore,
  prefix: string,
  { signal }: RequestOptions = {},
): AsyncGenerator<ListedObject, void, undefined> {
  for await (const page of listPages(store, prefix, { signal })) yield* page.objects
}

/** Returns the names of the immediate subdirectories of the prefix, sorted. */
export async function listDirectories(
  store: ObjectStore,
  prefix: string,
  { signal }: RequestOptions = {},
): Promise<string[]> {
  const names = new Set<string>()
  for await (const { directories } of listPages(store, prefix, { signal, isShallow: true })) {
    for (const directory of directories) names.add(directory.slice(prefix.length, -1))
  }
  return [...names].sort()
}

export async function* listPages(
  store: ObjectStore,
  prefix: string,
  options: Omit<ListOptions, 'token'>,
): AsyncGenerator<ListPage, void, undefined> {
  let token: string | undefined
  do {
    const page = await store.list(prefix, { ...options, token })
    yield page
    token = page.nextToken ?? undefined
  } while (token !== undefined)
}
