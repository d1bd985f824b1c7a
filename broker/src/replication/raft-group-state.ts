/**
 * The stored state of one Raft group: one row in the broker's key-value store. The row is cached in memory, and is
 * reconciled with the log when it is opened.
 *
 * Invariant: a membership change is durable in `conf.pending` before its entry is in the log, so a restarted node knows
 * of every change in its log.
 * Invariant: neither the commit position nor `flushedEnd` exceeds the durable end of the log; `flushedEnd` is lowered
 * before the log is truncated.
 * Invariant: before the node first acknowledges an entry that is not synced, it durably stores the host's boot id in
 * `memoryBoot`. After a reboot, that field keeps the earlier boot id until the node has recovered every entry that it
 * may have acknowledged.
 */
import { StratalogError, toOffset } from '@stratalog/proto'
import { type ConfState, changeMembership, confStateOf, type Entry, type InitialState, type NodeId } from 'raft-ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { WriteStall } from '../storage/recovering-store.ts'
import { scanMembership } from './membership-scan.ts'
import {
  type GroupStateRow,
  hasLostJournal,
  LOST_JOURNAL,
  type PendingChange,
  type PendingReset,
  type RaftGroupStateStore,
  type RaftMembership,
} from './raft-group-state-store.ts'
import { endOffsetAt, leaderEpochOfTerm, positionAt, termOfLeaderEpoch } from './raft-ids.ts'
import { decodeSnapshotData } from './snapshot-data.ts'

export interface OpenGroupStateOptions {
  readonly store: RaftGroupStateStore
  readonly key: string
  readonly log: PartitionLog
  /** The replica's generation, which distinguishes it from earlier replicas of the partition on this broker. */
  readonly generation: number
  readonly nodeId: NodeId
  /** Voters of a new group; null for a replica that joins an existing one. */
  readonly initialVoters: readonly NodeId[] | null
  /** See PartitionSpec.recoveryTerm. */
  readonly recoveryTerm?: number | undefined
  /** Boot id of the host, see FileSystem; default: unknown. */
  readonly boot?: string | undefined
  /** Whether entries are acknowledged before they are synced. Default false. */
  readonly acksBeforeSync?: boolean
  /** Whether the log has no directory yet. Default false. */
  readonly isUnwritten?: boolean
  /** Whether to store the row even if it is unchanged, because its last write may have failed. Default false. */
  readonly mustStore?: boolean
  /** Whether the row was just stored for a fork's new replica. Default false. */
  readonly isForkStart?: boolean
  /** Whether the topic has remote storage. Default false. */
  readonly isTiered?: boolean
}

const UNCONFIGURED: ConfState = confStateOf([])

export class RaftGroupState {
  readonly generation: number
  /** Whether the replica has never run before. */
  readonly isNew: boolean
  /** The term in which a new replica begins: 0, or that of a fork's origin. */
  readonly firstTerm: number
  readonly #store: RaftGroupStateStore
  readonly #key: string
  readonly #bootId: string
  #isRecovering: boolean
  #row: GroupStateRow
  #isClosed = false

  private constructor(options: OpenGroupStateOptions, row: GroupStateRow, isNew: boolean, isRecovering: boolean) {
    this.generation = options.generation
    this.isNew = isNew || options.isForkStart === true
    this.firstTerm = options.isForkStart === true ? (row.hardState?.term ?? 0) : 0
    this.#store = options.store
    this.#key = options.key
    this.#bootId = bootIdOf(options)
    this.#isRecovering = isRecovering
    this.#row = row
  }

  /**
   * Reads the row, completes an interrupted truncation or reset of the log, and checks that log and row match.
   *
   * The state is durable when this resolves, and the node must not vote before then. Errors: PARTITION_DAMAGED if the
   * log or the row has lost data that was durable; LogError; StoreError.
   */
  static async open(options: OpenGroupStateOptions): Promise<RaftGroupState> {
    const { store, key, log, generation } = options
    const stored = store.get(key)
    if (stored === null) checkLogWithoutState(options)
    const conf = stored?.conf ?? initialConf(options)
    const found: GroupStateRow = { ...(stored ?? { generation, hardState: null, flushedEnd: 0, resetTo: null }), conf }
    if (found.resetTo !== null) await resetLogTo(log, found.resetTo)
    else if (stored !== null) checkNothingLost(log, stored)
    const { recoveryTerm } = options
    const isTakenOver = recoveryTerm !== undefined && stored?.generation !== generation
    const before = isTakenOver ? asSoleVoter(found, recoveryTerm, options) : await withStateRestored(found, options)
    const row = {
      ...before,
      conf: reconcileMembership(before.conf, log, before),
      flushedEnd: log.flushedEndOffset,
      resetTo: null,
      ...((before.isUnwritten || options.isUnwritten) && { isUnwritten: options.isUnwritten === true }),
      ...memoryBootUpdate(before, options),
      ...(found.lostState !== undefined && options.isTiered === true && { isRemoteLost: true }),
    }
    const state = new RaftGroupState(options, row, stored === null, isFromEarlierBoot(before, bootIdOf(options)))
    const isStored = stored !== null && JSON.stringify(stored) === JSON.stringify(row)
    if (!isStored || options.mustStore === true) await store.put(key, row)
    return state
  }

  get key(): string {
    return this.#key
  }

  /** Reports whether updates are stalled by a disk problem. */
  get writeStall(): WriteStall {
    return this.#store.writeStall
  }

  get row(): GroupStateRow {
    return this.#row
  }

  /** Whether the node may lack entries that it acknowledged, because its host lost power before they were synced. */
  get isRecovering(): boolean {
    return this.#isRecovering
  }

  /** Whether entries may be acknowledged before they are synced. */
  get acksBeforeSync(): boolean {
    return Boolean(this.#row.memoryBoot)
  }

  /** Makes {@link acksBeforeSync} true. Errors: as {@link update}. */
  async enableAcksBeforeSync(): Promise<void> {
    if (!this.acksBeforeSync) await this.update({ memoryBoot: this.#bootId })
  }

  /** Records that the log has a directory, so a missing one is an error from now on. Errors: as {@link update}. */
  async markDirectoryCreated(): Promise<void> {
    if (this.#row.isUnwritten === true) await this.update({ isUnwritten: false })
  }

  /**
   * Records that the node has recovered everything it had acknowledged, or no longer needs to.
   * Errors: as {@link update}.
   */
  async markRecovered(): Promise<void> {
    this.#isRecovering = false
    await this.update({ memoryBoot: this.#bootId })
  }

  /** The `memoryBoot` to store after a clean shutdown, when the whole log is on disk. */
  get memoryBootAtClose(): string | null {
    return this.#isRecovering ? (this.#row.memoryBoot ?? null) : null
  }

  /** Rejects later updates, because the row may belong to another replica from now on. */
  close(): void {
    this.#isClosed = true
  }

  /** Changes fields of the row. Fsynced when it resolves. Errors: SHUTTING_DOWN after {@link close}; StoreError. */
  update(change: Partial<Omit<GroupStateRow, 'generation'>>): Promise<void> {
    if (this.#isClosed) return Promise.reject(new StratalogError('SHUTTING_DOWN', `${this.#key} is closed`))
    this.#row = { ...this.#row, ...change }
    return this.#store.put(this.#key, this.#row)
  }

  /** Stores the membership changes among entries that are about to be appended, except those already in effect. */
  storeMembershipChanges(entries: readonly Entry<Buffer>[]): Promise<void> {
    const { conf } = this.#row
    const first = entries[0]!
    const added = entries
      .filter(({ kind, end }) => kind === 'config' && end > conf.confPosition)
      .map(({ end, term, change }): PendingChange => ({ end, term, change: change! }))
    const pending = [...conf.pending.filter(({ end }) => end <= first.base), ...added]
    return this.update({ conf: { ...conf, pending } })
  }

  /** Drops the membership changes whose entries the log has lost in a durable truncation at `position`. */
  async truncateMembershipChanges(position: number): Promise<void> {
    const { conf } = this.#row
    const pending = conf.pending.filter(({ end }) => end <= position)
    if (pending.length < conf.pending.length) await this.update({ conf: { ...conf, pending } })
  }

  /** Stores the configuration after a committed change, whose entry ends at `confPosition`. */
  applyMembershipChange(confState: ConfState, confPosition: number): Promise<void> {
    const { pending } = this.#row.conf
    return this.update({ conf: { confState, confPosition, pending: pending.filter(({ end }) => end > confPosition) } })
  }

  /**
   * Returns Raft's state at startup. The stored values are adjusted in two cases: the log was synced with a later term
   * than the stored one, or retention has moved the log start past the stored commit position.
   */
  initialState(log: PartitionLog): InitialState<Buffer> {
    const { hardState, conf } = this.#row
    const logTerm = termOfLeaderEpoch(log.lastEpoch)
    const initial = {
      confState: conf.confState,
      confPosition: conf.confPosition,
      configEntries: conf.pending.map(configEntry),
      isRecovering: this.#isRecovering,
      hasLostDurableEntries: hasLostJournal(this.#row),
    }
    if (hardState === null && logTerm === 0) return { hardState: null, ...initial }
    const stored = hardState ?? { term: 0, vote: null, commit: 0 }
    const term = Math.max(stored.term, logTerm)
    const vote = term === stored.term ? stored.vote : null
    const commit = Math.min(Math.max(stored.commit, positionAt(log.localStartOffset)), positionAt(log.logEndOffset))
    return { hardState: { term, vote, commit }, ...initial }
  }
}

/**
 * Returns the row of a replica that a recovery has made the only voter. Its whole log counts as committed, and the
 * membership changes in it no longer apply, also on replicas that copy the log later.
 */
function asSoleVoter(
  { lostState: _, ...row }: GroupStateRow,
  term: number,
  { generation, nodeId, log }: OpenGroupStateOptions,
): GroupStateRow {
  const end = positionAt(log.logEndOffset)
  return {
    ...row,
    generation,
    hardState: { term: Math.max(term, row.hardState?.term ?? 0), vote: null, commit: end },
    conf: { confState: confStateOf([nodeId]), confPosition: end, pending: [] },
    memoryBoot: null,
  }
}

/** Returns the row to continue with, if `found` stands in for one that was lost. Errors: PARTITION_DAMAGED, LogError. */
async function withStateRestored(found: GroupStateRow, options: OpenGroupStateOptions): Promise<GroupStateRow> {
  const { lostState, ...row } = found
  const { log } = options
  if (lostState === undefined || lostState === 'halt') return found
  const lostJournal = hasLostJournal(row) && { memoryBoot: LOST_JOURNAL }
  if (lostState === 'sole') return { ...asSoleVoter(row, termOfLeaderEpoch(log.lastEpoch), options), ...lostJournal }
  if (lostState === 'replace') throw lostVotesError(log)
  const conf = await scanMembership(log, row.conf.confState)
  // A move may have added voters. As after a power loss, the vote then counts only once the replica has caught up.
  const hasGrown = conf.confState.voters.length > row.conf.confState.voters.length
  return { ...row, conf, ...(hasGrown && { memoryBoot: 'lost' }), ...lostJournal }
}

export function lostVotesError({ directory }: PartitionLog): StratalogError {
  return new StratalogError('PARTITION_DAMAGED', `the votes of ${directory} were lost with the key-value store`)
}

/** Whether the host has lost power since the replica acknowledged entries that it had not synced. */
export function mayLackAcknowledged(row: GroupStateRow, boot: string | undefined): boolean {
  return isFromEarlierBoot(row, bootIdOf({ boot }))
}

/** The host's boot id, or `unknown`, which {@link isFromEarlierBoot} treats as a different boot. */
function bootIdOf({ boot }: Pick<OpenGroupStateOptions, 'boot'>): string {
  return boot || 'unknown'
}

function isFromEarlierBoot({ memoryBoot }: Pick<GroupStateRow, 'memoryBoot'>, boot: string): boolean {
  return Boolean(memoryBoot) && (memoryBoot !== boot || boot === 'unknown')
}

/** Returns the row's new `memoryBoot`, as when the replica begins to acknowledge unsynced entries; {} if it stays. */
function memoryBootUpdate(before: GroupStateRow, options: OpenGroupStateOptions): Pick<GroupStateRow, 'memoryBoot'> {
  // A log without a directory has had no entry in the journal.
  if (hasLostJournal(before) && options.isUnwritten === true) return { memoryBoot: 'lost' }
  if (before.memoryBoot || !options.acksBeforeSync) return {}
  return { memoryBoot: bootIdOf(options) }
}

/** Empties the log and resets it to `position`, which follows an entry of `term`. */
export async function resetLogTo(log: PartitionLog, { position, term, data }: PendingReset): Promise<void> {
  const startOffset = endOffsetAt(position)
  const previous = { epoch: leaderEpochOfTerm(term), startOffset: toOffset(Math.max(0, startOffset - 1)) }
  const state = data === undefined ? null : decodeSnapshotData(Buffer.from(data, 'base64'))
  await log.resetTo(startOffset, startOffset === 0 || term === 0 ? null : previous, state)
}

function initialConf({ initialVoters }: OpenGroupStateOptions): RaftMembership {
  return { confState: initialVoters === null ? UNCONFIGURED : confStateOf(initialVoters), confPosition: 0, pending: [] }
}

/**
 * Rejects a non-empty log without stored Raft state, because its node may already have voted and must not vote twice.
 * A sole voter may continue.
 */
function checkLogWithoutState({ log, initialVoters, nodeId, key }: OpenGroupStateOptions): void {
  if (log.logEndOffset === 0 && log.localStartOffset === 0) return
  if (initialVoters?.length === 1 && initialVoters[0] === nodeId) return
  const text = `${log.directory} holds a log up to offset ${log.logEndOffset}, but its Raft state (${key}) is missing`
  throw new StratalogError('PARTITION_DAMAGED', text)
}

function checkNothingLost(log: PartitionLog, row: GroupStateRow): void {
  const flushedEnd = hasLostJournal(row) ? 0 : row.flushedEnd
  if (log.logEndOffset >= flushedEnd) return
  const text = `${log.directory} ends at offset ${log.logEndOffset}; it was durable up to ${flushedEnd}, so it may be an old copy`
  throw new StratalogError('PARTITION_DAMAGED', text)
}

/**
 * Reconciles the pending membership changes with the log: drops any that the log lacks, and applies committed ones.
 * Rows of releases before 0.5.0 can list truncated changes before valid ones, and changes that are already in effect.
 */
function reconcileMembership(conf: RaftMembership, log: PartitionLog, { hardState }: GroupStateRow): RaftMembership {
  const committed = Math.min(Math.max(hardState?.commit ?? 0, log.localStartOffset), log.logEndOffset)
  let { confState, confPosition } = conf
  const pending: PendingChange[] = []
  for (const change of conf.pending) {
    const { end, term } = change
    const isInLog = end <= log.logEndOffset && (end <= log.localStartOffset || log.epochs.epochAt(end - 1) === term)
    if (!isInLog || end <= confPosition) continue
    if (end > committed) {
      pending.push(change)
      continue
    }
    const result = changeMembership(confState, change.change)
    if (result.kind === 'changed') confState = result.confState
    confPosition = end
  }
  return { confState, confPosition, pending }
}

function configEntry({ end, term, change }: PendingChange): Entry<Buffer> {
  return { base: end - 1, end, term, kind: 'config', bytes: 0, data: null, change }
}
