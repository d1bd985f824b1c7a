/**
 * Stores the state of all Raft groups of a broker in the key-value store, one row per group.
 *
 * Changes that arrive during a write share the next synced batch. A row has the key `raft/<topic id>-<partition>`, and
 * its value is JSON in format version 2.
 * Invariant: a put resolves only after its row, or a later one of the same group, is on disk.
 */
import type { Pointer } from '@stratalog/bucket'
import { invariant } from '@stratalog/proto'
import type { ConfChange, ConfState, HardState, Position, Term } from 'raft-ts'
import { type KeyValueStore, keysWithPrefix, type StoreOperation } from '../storage/key-value-store.ts'
import { NEVER_STALLED, type WriteStall } from '../storage/recovering-store.ts'

const PREFIX = 'raft/'
const ROW_VERSION = 2

/** A membership change that is in the log but not applied yet. */
export interface PendingChange {
  /** Exclusive end of its entry. */
  readonly end: Position
  readonly term: Term
  readonly change: ConfChange
}

/** Members of a group, as far as this replica knows. */
export interface RaftMembership {
  /** The applied configuration. It has no voters while the membership is unknown. */
  readonly confState: ConfState
  /** End of the last entry included in `confState`. */
  readonly confPosition: Position
  /** Changes above `confPosition`, in order. */
  readonly pending: readonly PendingChange[]
}

/** A reset of the log that has begun. */
export interface PendingReset {
  readonly position: Position
  readonly term: Term
  /** The snapshot's data in base64, if it has any; see snapshot-data.ts. */
  readonly data?: string
}

/** What a replica knows of its partition's history in the bucket. */
export interface RemoteState {
  readonly pointer: Pointer
  /** Whether other replicas have found this history too, which shows that they use the same bucket. */
  readonly isShared: boolean
}

export interface GroupStateRow {
  /** Generation of the replica that wrote the row. It increases each time this broker's replica is lost. */
  readonly generation: number
  /** Null before the first term. */
  readonly hardState: HardState | null
  readonly conf: RaftMembership
  /** The log was flushed up to this position. A log that ends below it has lost data. */
  readonly flushedEnd: Position
  /** Set while the log is being emptied and reset to a position. */
  readonly resetTo: PendingReset | null
  /** Absent if the partition has never had history in a bucket. */
  readonly remote?: RemoteState
  /** Set if `remote` was lost with the key-value store. It has no meaning once `remote` is set again. */
  readonly isRemoteLost?: boolean
  /**
   * The host's boot id (see FileSystem). It is set while this replica acknowledges entries before syncing them, and is
   * null or absent if all acknowledged entries are on disk. If the host has a different boot id now, it has rebooted,
   * and the replica may have lost acknowledged entries. See also {@link LOST_JOURNAL}.
   */
  readonly memoryBoot?: string | null
  /** Set if the log was never written and may have no directory. */
  readonly isUnwritten?: boolean
  /**
   * Set if the row stands in for one that was lost; see cluster/lost-votes.ts. It says what opening the replica does:
   * - `replace`: it fails, and the replica is replaced;
   * - `halt`: its log opens, but it takes no part in Raft until it is replaced;
   * - `sole`: the replica continues as the only voter;
   * - `scan`: it reads the members from the log, and continues.
   */
  readonly lostState?: 'replace' | 'halt' | 'sole' | 'scan'
}

/**
 * The key of a group in the store and in messages. It includes the topic id, so that a re-created topic never finds old
 * votes. It omits the replica generation, so that all replicas of a partition belong to one group.
 */
export function raftGroupKey(topicId: string, partition: number): string {
  return `${PREFIX}${topicId}-${partition}`
}

export class RaftGroupStateStore {
  readonly writeStall: WriteStall
  readonly #store: KeyValueStore
  readonly #rows: Map<string, GroupStateRow>
  #pending = new Map<string, GroupStateRow | null>()
  #nextWrite: Promise<void> | null = null
  #writing: Promise<void> = Promise.resolve()

  private constructor(store: KeyValueStore, writeStall: WriteStall, rows: Map<string, GroupStateRow>) {
    this.#store = store
    this.writeStall = writeStall
    this.#rows = rows
  }

  /**
   * Reads all rows in one pass. Rejects if the store fails.
   * @param writeStall reports whether the store's writes are stalled.
   */
  static async open(store: KeyValueStore, writeStall: WriteStall = NEVER_STALLED): Promise<RaftGroupStateStore> {
    const rows = new Map<string, GroupStateRow>()
    for await (const [key, value] of store.iterate(keysWithPrefix(PREFIX))) rows.set(key, decodeRow(value))
    return new RaftGroupStateStore(store, writeStall, rows)
  }

  /** The row as of the last put; null for a group that has never run on this broker. */
  get(key: string): GroupStateRow | null {
    const pending = this.#pending.get(key)
    return pending === undefined ? (this.#rows.get(key) ?? null) : pending
  }

  get count(): number {
    return this.#rows.size
  }

  keys(): string[] {
    const keys = new Set([...this.#rows.keys(), ...this.#pending.keys()])
    return [...keys].filter((key) => this.get(key) !== null)
  }

  /** Stores the row, or deletes it if `row` is null. Fsynced when it resolves; rejects if the store fails. */
  put(key: string, row: GroupStateRow | null): Promise<void> {
    this.#pending.set(key, row)
    this.#nextWrite ??= this.#writing.then(() => this.#write())
    return this.#nextWrite
  }

  async #write(): Promise<void> {
    const changes = this.#pending
    this.#pending = new Map()
    this.#nextWrite = null
    const operations: StoreOperation[] = []
    for (const [key, row] of changes) {
      if (row === null) this.#rows.delete(key)
      else this.#rows.set(key, row)
      operations.push(row === null ? { kind: 'delete', key } : { kind: 'put', key, value: encodeRow(row) })
    }
    const written = this.#store.batch(operations, { sync: true })
    this.#writing = written.catch(() => undefined)
    await written
  }
}

function encodeRow(row: GroupStateRow): Buffer {
  return Buffer.from(JSON.stringify({ version: ROW_VERSION, ...row }))
}

function decodeRow(bytes: Buffer): GroupStateRow {
  const { version, ...row } = JSON.parse(bytes.toString()) as GroupStateRow & { readonly version: number }
  invariant(version === ROW_VERSION, () => `group state row has version ${version}; this release reads ${ROW_VERSION}`)
  return row
}

/**
 * The `memoryBoot` of a replica whose synced entries may have been lost with the journal. It casts no vote that counts
 * until it has caught up, or a recovery has accepted the loss. Release 0.5.0 takes it for an earlier boot.
 */
export const LOST_JOURNAL = 'lost-journal'

export function hasLostJournal(row: Pick<GroupStateRow, 'memoryBoot'> | null): boolean {
  return row?.memoryBoot === LOST_JOURNAL
}

/** Whether the replica may have cast votes that it has forgotten, so that it must never vote again. */
export function hasLostVotes(row: GroupStateRow | null): boolean {
  return row?.lostState === 'replace' || row?.lostState === 'halt'
}
