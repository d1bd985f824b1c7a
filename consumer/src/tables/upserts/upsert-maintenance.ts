/** Merges and rewrites the data files of an upsert table, which leaves out their deleted rows. */
import { checkLocation, type TableHead } from '@stratalog/iceberg'
import {
  append,
  type DataFile,
  type MergeFiles,
  ownFileAt,
  planMerges,
  type RewritePlan,
  type SchemaUpdate,
  SMALL_FILE_BYTES,
  type SmallFile,
  type TableContext,
} from '@stratalog/iceberg/write'
import { invariant, mapConcurrently } from '@stratalog/proto'
import { editBetween, type LiveFile, newFile, type TableView } from './table-view.ts'
import { deletedSinceMs, type UpsertRounds } from './upsert-rounds.ts'

interface Replacement {
  readonly removed: readonly SmallFile[]
  readonly files: readonly DataFile[]
  readonly schema: SchemaUpdate | null
  readonly misfitChange: number
}

/** Rounds wait for a commit of maintenance, so its work is limited. */
const BATCH_MAX = { bytes: 64 * 1024 * 1024, rowCount: 2_000_000, fileCount: 256 }
/** A row counts as at least this size, which bounds the rows of a merged file, and so the memory for its keys. */
const ROW_BYTES_MIN = 128
/** A file is written again once more than this share of its rows is deleted. */
const DELETED_SHARE_MAX = 1 / 2

export class UpsertMaintenance {
  readonly #table: TableContext
  readonly #rounds: UpsertRounds
  readonly #mergeFiles: MergeFiles
  readonly #parallelism: number

  constructor(table: TableContext, rounds: UpsertRounds, mergeFiles: MergeFiles, parallelism: number) {
    this.#table = table
    this.#rounds = rounds
    this.#mergeFiles = mergeFiles
    this.#parallelism = parallelism
  }

  /**
   * Returns the new head; null if there was nothing to do, or if nothing is known to be committed.
   * @param purgeUntilMs if set, only the files that had deleted rows at that time are written again.
   */
  async merge(base: TableHead, purgeUntilMs?: number): Promise<TableHead | null> {
    const view = await this.#rounds.load(this.#table, base.metadata)
    const own = view.files.filter(({ path }) => ownFileAt(path) !== null)
    const groups = firstBatch(
      purgeUntilMs === undefined
        ? this.#planMerges(own)
        : own.filter(({ deletes }) => deletedSinceMs(deletes) <= purgeUntilMs).map((file) => [file]),
    )
    if (groups.length === 0 && view.dangling.length === 0) return null
    return await this.#replace(base, view, async () => {
      const inputs = await mapConcurrently(groups, 1, (group) => this.#withDeletedRows(group))
      const files = await mapConcurrently(inputs, this.#parallelism, (group) => this.#mergeFiles(group, base.version))
      return { removed: inputs.flat(), files, schema: null, misfitChange: 0 }
    })
  }

  /** Like {@link merge}, for outdated files, and for those of other engines that have deleted rows. */
  async rewrite(base: TableHead, plan: RewritePlan): Promise<TableHead | null> {
    const view = await this.#rounds.load(this.#table, base.metadata)
    const due = view.files.filter(
      ({ record, path, deletes }) => plan.isOutdated(record!) || (ownFileAt(path) === null && deletes.length > 0),
    )
    if (due.length === 0 && plan.finalSchema === null) return null
    return await this.#replace(base, view, async () => {
      const removed = await this.#withDeletedRows(firstBatch(due.map((file) => [file])).flat())
      const result = await plan.rewrite(removed)
      if ('fields' in result) return { removed: [], files: [], schema: result, misfitChange: 0 }
      return { ...result, removed, schema: removed.length === due.length ? plan.finalSchema : null }
    })
  }

  #planMerges(files: readonly LiveFile[]): LiveFile[][] {
    const byKey = new Map(files.map((file) => [file.key, file]))
    const small = files
      .map((file) => {
        const sizeBytes = Math.max(file.sizeBytes, file.rowCount * ROW_BYTES_MIN) * (1 - deletedShareOf(file))
        return { ...smallFileOf(file), sizeBytes }
      })
      .filter(({ sizeBytes }) => sizeBytes < SMALL_FILE_BYTES)
    const groups = planMerges(small, 0, this.#table.limits.mergeCount).map((group) =>
      group.map(({ key }) => byKey.get(key)!),
    )
    const grouped = new Set(groups.flat())
    const sparse = files.filter((file) => !grouped.has(file) && deletedShareOf(file) > DELETED_SHARE_MAX)
    return [...groups, ...sparse.map((file) => [file])]
  }

  #withDeletedRows(files: readonly LiveFile[]): Promise<SmallFile[]> {
    const { keys } = this.#rounds
    return mapConcurrently(files, this.#parallelism, async (file) => ({
      ...smallFileOf(file),
      deleted: await keys.deletedRows(file),
    }))
  }

  #replace(base: TableHead, view: TableView, write: () => Promise<Replacement>): Promise<TableHead | null> {
    const table = this.#table
    return append(table, base, async () => {
      const { removed, files, schema, misfitChange } = await write()
      const liveCount = removed.reduce((sum, file) => sum + file.rowCount - file.deleted!.length, 0)
      const writtenCount = files.reduce((sum, file) => sum + file.rowCount, 0)
      invariant(writtenCount === liveCount, 'new files must have the live rows of those that they replace')
      const removedKeys = new Set(removed.map(({ key }) => key))
      const kept = view.files.filter(({ key }) => !removedKeys.has(key))
      const added = files.filter(({ rowCount }) => rowCount > 0).map((file) => newFile(table.url, file))
      const stored = checkLocation(table, base)
      const checkpoint = { ...stored, misfitCount: Math.max(0, stored.misfitCount + misfitChange) }
      return { ...editBetween(view, { ...view, files: [...kept, ...added] }, 'replace'), checkpoint, schema }
    })
  }
}

function smallFileOf({ key, path, partition, rowCount, sizeBytes }: LiveFile): SmallFile {
  return { key, partition, layout: ownFileAt(path)?.layout ?? '', rowCount, sizeBytes }
}

function deletedShareOf({ deletes, rowCount }: LiveFile): number {
  return Math.min(1, deletes.reduce((sum, file) => sum + file.rowCount, 0) / rowCount)
}

function firstBatch(groups: readonly LiveFile[][]): LiveFile[][] {
  const free = { ...BATCH_MAX }
  return groups.filter((group) => {
    const hasRoom = Object.values(free).every((amount) => amount > 0)
    for (const { sizeBytes, rowCount } of group) {
      free.bytes -= sizeBytes
      free.rowCount -= rowCount
      free.fileCount--
    }
    return hasRoom
  })
}
