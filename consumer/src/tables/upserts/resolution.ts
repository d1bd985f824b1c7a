/** Decides which rows a round deletes, in the table's files and in its own, and where placeholders get their values. */
import { invariant } from '@stratalog/proto'
import { type Changes, tableOfChange } from '../columns/changes.ts'
import { ENTRY_LENGTH, HASH, NO_ROW, PARTITION, type Place, POSITION, placeAt, ROW } from '../columns/key-entries.ts'
import type { Fill, RowReference } from '../files/fill-rows.ts'
import { ChangedKeys, NONE } from './changed-keys.ts'
import type { KeyMap } from './key-map.ts'
import { precedes } from './source-order.ts'
import { type LiveFile, partitionOf, type TableView, truncationsOf } from './table-view.ts'

/** How far the database's clock may be ahead of record timestamps. */
const CLOCK_SKEW_MS = 10_000

interface Duplicates extends Pick<TableView, 'skippedDeletes'> {
  readonly changes: ReadonlySet<number>
}

/** What earlier rounds have stored for a key. */
const STORED = { nothing: 0, older: 1, newer: 2 } as const

export class Resolution {
  /** Those of the table, and then those of the round. */
  readonly files: readonly LiveFile[]
  /** For each file, the rows to delete. They include the rows that are filled, and so written again. */
  readonly deleted: number[][]
  readonly fills: Fill[] = []
  /** The number of rows that have placeholders, but no earlier row. */
  unresolvedCount = 0
  /** The changes that need values which their own partition does not have. */
  readonly withoutLocalSource: Place[] = []
  skippedDeletes: TableView['skippedDeletes'] = {}
  readonly #view: TableView
  readonly #changes: Changes
  readonly #truncations: ReadonlyMap<string, Place>
  #keys: ChangedKeys
  /** By change. */
  readonly #fileIndexes: Int32Array
  /** By key. */
  readonly #stored: Uint8Array
  readonly #storedRows = new Map<number, RowReference>()
  /** The deletions that have won. */
  readonly #tombstones: number[] = []
  /** For each creation that changes a key, the deletion of the old key. */
  readonly #movedFrom = new Map<number, number>()
  readonly #predecessors = new Map<number, number>()

  constructor(view: TableView, added: readonly LiveFile[], changes: Changes) {
    this.files = [...view.files, ...added]
    this.deleted = this.files.map(() => [])
    this.#view = view
    this.#changes = changes
    this.#truncations = truncationsOf(view)
    this.#keys = new ChangedKeys(changes.entries)
    this.#fileIndexes = new Int32Array(this.#keys.count).fill(NONE)
    this.#stored = new Uint8Array(this.#keys.count)
  }

  /** The entries of the keys that the round deletes. */
  get tombstones(): Float64Array {
    return this.#entriesOf(this.#tombstones)
  }

  /** Whether rows get values from what earlier rounds have stored in these partitions. */
  isFilledFrom(partitions: ReadonlySet<number>): boolean {
    const isStored = ({ file }: RowReference): boolean =>
      file < this.#view.files.length && partitions.has(partitionOf(this.files[file]!))
    return this.fills.some(({ sources }) => sources.some(isStored))
  }

  async resolve(map: KeyMap): Promise<void> {
    for (const [file, changes] of this.#assignRows()) await map.addEntries(file.key, this.#entriesOf(changes))
    const duplicates = await this.#skipDuplicates(map)
    await this.#findStored(map)
    this.#pairKeyChanges(this.#changes.keyChanges.filter((change) => !duplicates.has(change)))
    for (const key of this.#keys.slots) if (key !== NONE) this.#resolveKey(key)
  }

  /** Gives each change its file and row. Returns the changes of each new file. */
  #assignRows(): Map<LiveFile, number[]> {
    const keys = this.#keys
    const byFile = new Map(this.files.slice(this.#view.files.length).map((file) => [file, [] as number[]]))
    let open = { index: NONE, partition: NONE, rowCount: 0, changes: [] as number[] }
    for (let change = 0; change < keys.count; change++) {
      if (keys.get(change, ROW) === NO_ROW) continue
      const partition = keys.get(change, PARTITION)
      if (partition !== open.partition || open.changes.length === open.rowCount) {
        const index = this.files.findIndex((file) => partitionOf(file) === partition && byFile.get(file)?.length === 0)
        invariant(index !== NONE && open.changes.length === open.rowCount, 'changes must be in the order of their rows')
        open = { index, partition, rowCount: this.files[index]!.rowCount, changes: byFile.get(this.files[index]!)! }
      }
      this.#fileIndexes[change] = open.index
      keys.entries[change * ENTRY_LENGTH + ROW] = open.changes.push(change) - 1
    }
    return byFile
  }

  async #skipDuplicates(map: KeyMap): Promise<ReadonlySet<number>> {
    const { changes, skippedDeletes } = await findDuplicates(this.#view, map, this.#keys, this.#changes.commitTimes)
    this.skippedDeletes = skippedDeletes
    if (changes.size > 0) this.#keys = new ChangedKeys(this.#keys.entries, changes)
    for (const change of changes) {
      const { file, row } = this.#rowOf(change)
      if (file !== NONE) this.deleted[file]!.push(row)
    }
    return changes
  }

  async #findStored(map: KeyMap): Promise<void> {
    const keys = this.#keys
    const needsRows = this.#changes.unavailable.size > 0
    for (const [file, source] of this.#view.files.entries()) {
      await map.scan(source, keys, (entries, at, key) => {
        // Only another engine can have given a key several rows. One of them stays at most.
        if (this.#stored[key] !== STORED.newer && !keys.replaces(key, entries, at)) {
          this.#stored[key] = STORED.newer
          return
        }
        const row = entries[at + ROW]!
        this.#stored[key] ||= STORED.older
        this.deleted[file]!.push(row)
        if (needsRows) this.#storedRows.set(key, { file, row })
      })
    }
    for (const source of this.#view.tombstones.toReversed()) {
      await map.scan(source, keys, (entries, at, key) => {
        this.#stored[key] ||= keys.replaces(key, entries, at) ? STORED.older : STORED.newer
      })
    }
  }

  #pairKeyChanges(keyChanges: readonly number[]): void {
    const deletions = keyChanges.filter((change) => this.#fileIndexes[change] === NONE).reverse()
    const byPosition = new Map(deletions.map((change) => [this.#keys.get(change, POSITION), change]))
    for (const change of keyChanges) {
      const deletion = byPosition.get(this.#keys.get(change, POSITION))
      if (deletion !== undefined && this.#fileIndexes[change] !== NONE) this.#movedFrom.set(change, deletion)
    }
  }

  #resolveKey(key: number): void {
    const keys = this.#keys
    const winner = this.#stored[key] === STORED.newer ? NONE : keys.winnerOf(key)
    for (let change = key; change !== NONE; change = keys.previous[change]!) {
      const file = this.#fileIndexes[change]!
      if (file === NONE) {
        if (change === winner) this.#tombstones.push(change)
      } else if (change !== winner || this.#isTruncated(change) || this.#planFill(change)) {
        this.deleted[file]!.push(keys.get(change, ROW))
      }
    }
  }

  /** Returns whether the row is written again. */
  #planFill(winner: number): boolean {
    const { unavailable } = this.#changes
    let missing = unavailable.get(winner)
    if (missing === undefined) return false
    const sources: Fill['sources'][number][] = []
    const visited = new Set<number>()
    for (let change = winner; missing.length > 0 && !visited.has(change);) {
      visited.add(change)
      // A new key has a row already if the connector repeats the change.
      const moved = this.#movedFrom.get(change)
      const earlier = this.#rowBefore(change) ?? (moved === undefined ? null : this.#rowBefore(moved))
      const place = placeAt(this.#keys.entries, (moved ?? change) * ENTRY_LENGTH)
      if (earlier === null || partitionOf(this.files[earlier.file]!) !== place.partition)
        this.withoutLocalSource.push(place)
      if (earlier === null) break
      const lacking = unavailable.get(earlier.change) ?? []
      for (const field of missing)
        if (!lacking.includes(field)) sources.push({ file: earlier.file, row: earlier.row, field })
      missing = missing.filter((field) => lacking.includes(field))
      change = earlier.change
    }
    if (sources.length === 0) this.unresolvedCount++
    else this.fills.push({ ...this.#rowOf(winner), sources })
    return sources.length > 0
  }

  /** Returns the key's row before a change. That of an earlier round has the change {@link NONE}. */
  #rowBefore(later: number): (RowReference & { readonly change: number }) | null {
    const key = this.#keys.find(this.#keys.entries, later * ENTRY_LENGTH)
    if (!this.#predecessors.has(later)) {
      const history = this.#keys.historyOf(key)
      for (const [index, change] of history.entries()) this.#predecessors.set(change, history[index + 1] ?? NONE)
    }
    const change = this.#predecessors.get(later)!
    if (change === NONE) return this.#storedRows.has(key) ? { ...this.#storedRows.get(key)!, change } : null
    return this.#fileIndexes[change] === NONE || this.#isTruncated(change) ? null : { ...this.#rowOf(change), change }
  }

  #rowOf(change: number): RowReference {
    return { file: this.#fileIndexes[change]!, row: this.#keys.get(change, ROW) }
  }

  #isTruncated(change: number): boolean {
    if (this.#truncations.size === 0) return false
    return ['', tableOfChange(this.#changes, change)].some((table) => {
      const truncation = this.#truncations.get(table)
      return truncation !== undefined && precedes(placeAt(this.#keys.entries, change * ENTRY_LENGTH), truncation)
    })
  }

  #entriesOf(changes: readonly number[]): Float64Array {
    const entries = new Float64Array(changes.length * ENTRY_LENGTH)
    let at = 0
    for (const change of changes) {
      for (let index = 0; index < ENTRY_LENGTH; index++) entries[at++] = this.#keys.get(change, index)
    }
    return entries
  }
}

/**
 * Finds the events that a restarted PostgreSQL connector has sent again, and that are older than their key's row. Applying
 * them would discard unchanged large values that no later event restores.
 */
async function findDuplicates(
  view: TableView,
  map: KeyMap,
  keys: ChangedKeys,
  commitTimes: ReadonlyMap<number, number>,
): Promise<Duplicates> {
  const changes = new Set<number>()
  const skippedDeletes = { ...view.skippedDeletes }
  if (commitTimes.size === 0 && Object.keys(skippedDeletes).length === 0) return { changes, skippedDeletes }
  const rows = new Map<number, Place>()
  for (const file of view.files) await map.scan(file, keys, (entries, at, key) => rows.set(key, placeAt(entries, at)))
  for (let change = 0; change < keys.count; change++) {
    const key = keys.find(keys.entries, change * ENTRY_LENGTH)
    const place = placeAt(keys.entries, change * ENTRY_LENGTH)
    const isDelete = keys.get(change, ROW) === NO_ROW
    const isTombstone = isDelete && place.position < 0
    const isDuplicate = isTombstone
      ? skippedDeletes[place.partition] === keys.get(change, HASH)
      : isOlder(place, commitTimes.get(change), rows.get(key))
    if (isDuplicate && isDelete && !isTombstone) skippedDeletes[place.partition] = keys.get(change, HASH)
    else delete skippedDeletes[place.partition]
    if (isDuplicate) changes.add(change)
    else if (isDelete) rows.delete(key)
    else rows.set(key, place)
  }
  return { changes, skippedDeletes }
}

/** An event with a lower position but a later commit comes from a database that has replaced the earlier one. */
function isOlder(event: Place, commitMs: number | undefined, row: Place | undefined): boolean {
  if (commitMs === undefined || row?.partition !== event.partition) return false
  return event.position < row.position && commitMs <= row.timestamp + CLOCK_SKEW_MS
}
