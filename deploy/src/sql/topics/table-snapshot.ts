/** Reads the data files of a table's current snapshot. Those in a bucket are downloaded, and others are read in place. */
import { open, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { type ObjectStore, objectCorrupt, objectNotFound, openStore } from '@stratalog/bucket'
import {
  columnsOfTable,
  REST_FIELD_ID,
  stateOf,
  type TableColumns,
  type TableView,
  type UpsertRounds,
} from '@stratalog/consumer/tables'
import {
  keyOfPath,
  loadHead,
  type TableHead,
  type TableLocation,
  type TableStorage,
  tableMismatch,
  tableModeOf,
} from '@stratalog/iceberg'
import {
  currentManifests,
  DATA_CONTENT,
  type DataFileRecord,
  DELETE_CONTENT,
  liveFileCount,
  type ManifestFile,
  ownFileAt,
  readLiveEntries,
  SPEC_ID,
  TIMESTAMP_FIELD_ID,
} from '@stratalog/iceberg/write'
import { mapConcurrently } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import { EVERYTHING, type Interval, isEverything, overlaps, type Region, UNBOUNDED } from '../query/selection.ts'
import type { ReadReport } from '../reporter.ts'
import { workDirectoryError } from '../work-directory.ts'
import type { LocalFile } from './current-files.ts'
import { groupFiles } from './file-groups.ts'
import { PositionDeletes } from './position-deletes.ts'
import type { ReadContext } from './read-context.ts'
import type { ReadRequest } from './topic-data.ts'
import { OFFSET_FIELD_ID, PARTITION_FIELD_ID } from './topic-view.ts'

export interface TableFiles {
  readonly files: readonly LocalFile[]
  readonly deletes: PositionDeletes | null
  /** Both counts include deleted rows. */
  readonly rowCount: number
  /** The number of rows that have a value in `_rest`. */
  readonly restCount: number
  readonly isCutShort: boolean
  readonly report: NonNullable<ReadReport['table']>
}

const DAY_MS = 86_400_000
/** A user is waiting, so an unreachable bucket is reported soon. */
const RETRY_TIMEOUT_MS = 5_000
const REQUESTS_IN_FLIGHT_MAX = 8
const PART_BYTES = 8 * 1024 * 1024

/** Returns null if the location has no table. Errors: OBJECT_CORRUPT; those of the store. */
export function findHead({ bucket }: Pick<TableLocation, 'bucket'>, signal: AbortSignal): Promise<TableHead | null> {
  return withStore(bucket, signal, (store) => loadHead(store, { signal }))
}

export class TableSnapshot {
  readonly columns: TableColumns
  readonly isUpsert: boolean
  /** Whether a read has found delete files. */
  hasDeletes: boolean = false
  readonly #location: TableLocation
  readonly #head: TableHead
  /** The local paths of the files that were read, by key. */
  readonly #paths = new Map<string, string>()

  /** Errors: OBJECT_CORRUPT. */
  constructor(location: TableLocation, head: TableHead) {
    this.columns = columnsOfTable(head.metadata)
    this.isUpsert = tableModeOf(head.metadata).mode === 'upsert'
    this.#location = location
    this.#head = head
  }

  /** Only for an upsert table. */
  get sources(): TableView['sources'] {
    return stateOf(this.#head.metadata).sources
  }

  /** Errors: TABLE_MISMATCH if the table cannot give these rows. */
  checkRows({ latest, envelope }: Pick<ReadContext, 'latest' | 'envelope'>): void {
    const stored = tableModeOf(this.#head.metadata)
    const { url } = this.#location
    const hint = 'To query the table, set --latest and --envelope to match its mode and envelope.'
    if (this.isUpsert && latest === false) {
      throw tableMismatch(url, 'was written with table.mode=upsert, and has only the current rows', hint)
    }
    if (envelope !== undefined && envelope !== stored.envelope) {
      throw tableMismatch(url, `was written with table.envelope=${stored.envelope}, not ${envelope}`, hint)
    }
  }

  /** Errors: TABLE_MISMATCH for files that are not supported; those of the store; QUERY_FAILED for a corrupt file. */
  read(topic: string, { selection, rowBudget }: ReadRequest, context: ReadContext): Promise<TableFiles> {
    const { bucket, url } = this.#location
    return withStore(bucket, context.signal, async (store) => {
      const storage = { store, url }
      const allManifests = await currentManifests(storage, this.#head.metadata)
      const manifests = allManifests.filter(({ content }) => content === DATA_CONTENT)
      this.hasDeletes = manifests.length < allManifests.length
      const selectFiles = async (manifest: ManifestFile): Promise<DataFileRecord[]> => {
        if (!overlaps(selection, regionOfManifest(manifest))) return []
        const entries = await readLiveEntries(storage, manifest)
        return entries.map(({ data_file }) => data_file).filter((file) => overlaps(selection, regionOfFile(file)))
      }
      const selected = (await mapConcurrently(manifests, REQUESTS_IN_FLIGHT_MAX, selectFiles)).flat()
      selected.sort((a, b) => regionOfFile(a).offset[0] - regionOfFile(b).offset[0] || 0)
      let rowCount = 0
      const files: DataFileRecord[] = []
      for (const file of selected) {
        if (rowCount >= rowBudget) break
        files.push(file)
        rowCount += file.record_count
      }
      const partitions = new Set(files.map(partitionTextOf))
      const deleteFiles = (await findDeleteFiles(storage, allManifests)).filter(
        (file) => isEverything(selection) || partitions.has(partitionTextOf(file)),
      )
      const allFiles = [...files, ...deleteFiles]
      const bytes = allFiles.reduce((sum, file) => sum + file.file_size_in_bytes, 0)
      const totalFileCount = manifests.reduce((sum, manifest) => sum + liveFileCount(manifest), 0)
      const paths = await this.#localPaths(topic, storage, allFiles, bytes, context)
      const deletePaths = paths.splice(files.length)
      const localPaths = new Map(files.map(({ file_path }, index) => [file_path, paths[index]!]))
      // A corrupt file is found while the log can still be read instead.
      await groupFiles(context.engine, paths)
      return {
        files: files.map((file, index) => localFileOf(file, paths[index]!)),
        deletes: await PositionDeletes.collect(deletePaths, localPaths, context),
        rowCount,
        restCount: files.reduce((sum, file) => sum + restCountOf(file), 0),
        isCutShort: files.length < selected.length,
        report: { fileCount: files.length, totalFileCount, bytes },
      }
    })
  }

  /** Returns undefined unless {@link read} has selected the file. */
  localPathOf(key: string): string | undefined {
    return this.#paths.get(key)
  }

  /** Loads the state from which the rounds of an upsert table continue, and copies its tombstone files to their store. */
  loadView(rounds: UpsertRounds, roundStore: ObjectStore, signal: AbortSignal): Promise<TableView> {
    const { bucket, url } = this.#location
    return withStore(bucket, signal, async (store) => {
      const view = await rounds.load({ store, url }, this.#head.metadata)
      for (const key of view.tombstones) await roundStore.put(key, await store.get(key))
      return view
    })
  }

  async #localPaths(
    topic: string,
    storage: TableStorage,
    files: readonly DataFileRecord[],
    totalBytes: number,
    { directory, reporter }: ReadContext,
  ): Promise<string[]> {
    const { bucket, url } = this.#location
    let bytesRead = 0
    using _progress = reporter.showReading(topic, totalBytes, () => bytesRead)
    const localPath = async (file: DataFileRecord): Promise<string> => {
      const key = keyOfPath(storage, file.file_path)
      if (file.file_format.toUpperCase() !== 'PARQUET') {
        throw tableMismatch(url, `refers to ${file.file_path}, which is not a Parquet file`)
      }
      const newPath = bucket.kind === 's3' ? join(directory, `${crypto.randomUUID()}.parquet`) : join(bucket.path, key)
      const path = this.#paths.get(key) ?? newPath
      if (bucket.kind !== 's3') await checkSize(path, file.file_size_in_bytes)
      else if (!this.#paths.has(key)) {
        await download(storage.store, key, file.file_size_in_bytes, path, (bytes) => {
          bytesRead += bytes
        })
      }
      this.#paths.set(key, path)
      return path
    }
    return await mapConcurrently(files, REQUESTS_IN_FLIGHT_MAX, localPath)
  }
}

/** Returns the position delete files. Errors: TABLE_MISMATCH for equality deletes. */
async function findDeleteFiles(storage: TableStorage, manifests: readonly ManifestFile[]): Promise<DataFileRecord[]> {
  const entries = await mapConcurrently(
    manifests.filter(({ content }) => content !== DATA_CONTENT),
    REQUESTS_IN_FLIGHT_MAX,
    (manifest) => readLiveEntries(storage, manifest),
  )
  const files = entries.flat().map(({ data_file }) => data_file)
  if (files.some(({ content }) => content !== DELETE_CONTENT.position)) {
    const hint = 'Rewrite the data files with the engine that deleted rows, or query the table with that engine.'
    throw tableMismatch(storage.url, 'has equality delete files, which this command cannot apply', hint)
  }
  return files
}

/** A position delete file applies only to data files of its own partition. */
function partitionTextOf({ partition }: DataFileRecord): string {
  return Object.values(partition).join()
}

export function localFileOf(
  { file_path, file_size_in_bytes: sizeBytes, upper_bounds }: DataFileRecord,
  path: string,
): LocalFile {
  const upperBoundOf = (id: number): Buffer | undefined => upper_bounds?.find(({ key }) => key === id)?.value
  return { path, sizeBytes, layout: ownFileAt(file_path)?.layout ?? '', upperBoundOf }
}

async function withStore<Result>(
  bucket: TableLocation['bucket'],
  signal: AbortSignal,
  action: (store: ObjectStore) => Promise<Result>,
): Promise<Result> {
  const store = openStore(bucket, { retryTimeoutMs: RETRY_TIMEOUT_MS })
  const stopListening = whenAborted(signal, () => void store.close())
  try {
    return await action(store)
  } finally {
    stopListening()
    await store.close()
  }
}

async function checkSize(path: string, expectedBytes: number): Promise<void> {
  const stats = await stat(path).catch(() => null)
  if (stats === null) throw objectNotFound(path)
  if (stats.size !== expectedBytes) throw objectCorrupt(path, `it has ${stats.size} bytes instead of ${expectedBytes}`)
}

async function download(
  store: ObjectStore,
  key: string,
  sizeBytes: number,
  path: string,
  onRead: (bytes: number) => void,
): Promise<void> {
  const fail = (error: unknown): never => {
    throw workDirectoryError(join(path, '..'), error)
  }
  await using file = await open(path, 'wx').catch(fail)
  for (let start = 0; start < sizeBytes; start += PART_BYTES) {
    const part = await store.get(key, { range: { start, length: Math.min(PART_BYTES, sizeBytes - start) } })
    await file.appendFile(part).catch(fail)
    onRead(part.length)
  }
}

/** The first partition spec is the writer's, by day. Other engines may add others. */
function regionOfManifest({ partition_spec_id, partitions }: ManifestFile): Region {
  const { lower_bound, upper_bound } = partitions?.[0] ?? {}
  if (partition_spec_id !== SPEC_ID || !lower_bound || !upper_bound) return EVERYTHING[0]!
  const timeMs: Interval = [lower_bound.readInt32LE() * DAY_MS, (upper_bound.readInt32LE() + 1) * DAY_MS]
  return { ...EVERYTHING[0]!, timeMs }
}

function regionOfFile({ lower_bounds, upper_bounds }: DataFileRecord): Region {
  const intervalOf = (fieldId: number): Interval => {
    const [lower, upper] = [lower_bounds, upper_bounds].map(
      (bounds) => bounds?.find(({ key }) => key === fieldId)?.value,
    )
    const decode = (bytes: Buffer): number =>
      bytes.length === 4 ? bytes.readInt32LE() : Number(bytes.readBigInt64LE())
    return lower === undefined || upper === undefined ? UNBOUNDED : [decode(lower), decode(upper)]
  }
  const [firstMicros, lastMicros] = intervalOf(TIMESTAMP_FIELD_ID)
  return {
    partition: intervalOf(PARTITION_FIELD_ID),
    offset: intervalOf(OFFSET_FIELD_ID),
    timeMs: [Math.floor(firstMicros / 1000), Math.ceil(lastMicros / 1000)],
  }
}

function restCountOf({ record_count, null_value_counts }: DataFileRecord): number {
  return record_count - (null_value_counts?.find(({ key }) => key === REST_FIELD_ID)?.value ?? record_count)
}
