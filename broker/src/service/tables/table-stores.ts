/**
 * Reads the current metadata of tables, with a deadline and bounded concurrency. The tables of one bucket share a
 * client and a concurrency limit, so an unreachable bucket delays only its own tables.
 */
import { type BucketLocation, type ObjectStore, openStore, SubdirectoryStore } from '@stratalog/bucket'
import {
  type Checkpoint,
  checkTopic,
  loadHead,
  parseTableLocation,
  readMirroredVersion,
  type TableHead,
} from '@stratalog/iceberg'
import { StratalogError } from '@stratalog/proto'
import type { Clock } from '../../runtime/clock.ts'
import { Semaphore } from '../../runtime/semaphore.ts'
import type { TopicTable } from './topic-tables.ts'

export interface StoredTable {
  readonly head: TableHead
  readonly checkpoint: Checkpoint
  /** The version that the catalog of `table.catalog` has. Null without one, and unless the status is read. */
  readonly mirroredVersion: number | null
  /** The location as Iceberg writes it. */
  readonly url: string
  /** The location as it is configured, with its parameters. */
  readonly location: string
}

/** Each purpose has its own concurrency limit, so that monitoring does not delay the catalog. */
export type ReadPurpose = 'status' | 'catalog'

interface Bucket {
  /** Null for directories, which need no client. */
  readonly store: ObjectStore | null
  readonly permits: Readonly<Record<ReadPurpose, Semaphore>>
  readCount: number
  /** As `Clock.monotonicMs`. */
  usedMs: number
}

const READ_TIMEOUT_MS = 10_000
const RETRY_TIMEOUT_MS = 2000
/** Directories get fewer, because they share the threads that read and write the log. */
const READS_IN_FLIGHT_MAX = { s3: 8, directory: 2 }
const IDLE_MS_MAX = 15 * 60_000

export class TableStores {
  readonly #clock: Pick<Clock, 'monotonicMs' | 'schedule'>
  readonly #buckets = new Map<string, Bucket>()
  readonly #reads = new Set<AbortController>()
  #isClosed = false

  constructor(clock: Pick<Clock, 'monotonicMs' | 'schedule'>) {
    this.#clock = clock
  }

  /**
   * Returns null if the location has no table.
   * Errors: TABLE_MISMATCH if the table is not this topic's; OBJECT_CORRUPT; INVALID_CONFIG; those of the store.
   */
  async read(table: TopicTable, purpose: ReadPurpose): Promise<StoredTable | null> {
    const { bucket: location, url } = parseTableLocation(table.location)
    const bucket = this.#bucketOf(location)
    const controller = new AbortController()
    const startDeadline = (): (() => void) =>
      this.#clock.schedule(READ_TIMEOUT_MS, () => controller.abort(timeoutError(url)))
    // A client waits for a catalog read, so its time in the queue counts. Status reads of many tables may queue long.
    let cancelDeadline = purpose === 'catalog' ? startDeadline() : null
    const store = storeAt(bucket, location)
    bucket.readCount++
    this.#reads.add(controller)
    try {
      return await bucket.permits[purpose].run(async () => {
        cancelDeadline ??= startDeadline()
        const options = { signal: controller.signal }
        const head = await loadHead(store, options)
        if (head === null) return null
        const checkpoint = checkTopic({ store, url }, head, table)
        const catalog = purpose === 'status' ? table.config.tableCatalog : ''
        const mirroredVersion = catalog === '' ? null : await readMirroredVersion(store, catalog, options)
        return { head, checkpoint, mirroredVersion, url, location: table.location }
      })
    } catch (error) {
      throw controller.signal.aborted ? controller.signal.reason : error
    } finally {
      cancelDeadline?.()
      this.#reads.delete(controller)
      bucket.readCount--
      bucket.usedMs = this.#clock.monotonicMs()
      if (store !== bucket.store) await store.close()
    }
  }

  /** Closes the clients of buckets that are no longer used. */
  closeIdle(): void {
    for (const [key, { store, readCount, usedMs }] of this.#buckets) {
      if (readCount > 0 || this.#clock.monotonicMs() - usedMs < IDLE_MS_MAX) continue
      this.#buckets.delete(key)
      void store?.close()
    }
  }

  /** Reads in flight fail with SHUTTING_DOWN. */
  close(): void {
    this.#isClosed = true
    for (const controller of this.#reads) controller.abort(new StratalogError('SHUTTING_DOWN'))
    for (const { store } of this.#buckets.values()) void store?.close()
    this.#buckets.clear()
  }

  #bucketOf(location: BucketLocation): Bucket {
    if (this.#isClosed) throw new StratalogError('SHUTTING_DOWN')
    const root = location.kind === 's3' ? { ...location, prefix: '' } : null
    const key = JSON.stringify(root)
    const readsMax = READS_IN_FLIGHT_MAX[location.kind]
    return this.#buckets.getOrInsertComputed(key, () => ({
      store: root && openStore(root, { retryTimeoutMs: RETRY_TIMEOUT_MS }),
      permits: { status: new Semaphore(readsMax), catalog: new Semaphore(readsMax) },
      readCount: 0,
      usedMs: this.#clock.monotonicMs(),
    }))
  }
}

function storeAt({ store }: Bucket, location: BucketLocation): ObjectStore {
  if (store === null || location.kind !== 's3') return openStore(location, { retryTimeoutMs: RETRY_TIMEOUT_MS })
  return location.prefix === '' ? store : new SubdirectoryStore(store, location.prefix.slice(0, -1))
}

function timeoutError(url: string): StratalogError {
  const message = `the metadata of the table at ${url} could not be read within ${READ_TIMEOUT_MS} ms`
  return new StratalogError('BUCKET_UNAVAILABLE', message, { metadata: { url } })
}
