/** Opens a replica: recovers its log if necessary, loads its stored Raft state, and rebuilds the producer state. */
import { invariant } from '@stratalog/proto'
import type { NodeId } from 'raft-ts'
import { confStateOf } from 'raft-ts'
import { isCompacted } from '../config/partition-config.ts'
import { logConfigOf } from '../log/log-config.ts'
import type { LogListener, LogState, PartitionLogOptions, RecoveryReport } from '../log/log-core.ts'
import { LogRepairPendingError, LogSegmentCorruptError } from '../log/log-errors.ts'
import { PartitionLog } from '../log/partition-log.ts'
import { ClosedLogTarget } from '../log/repair/closed-log-target.ts'
import { RaftGroupState } from '../replication/raft-group-state.ts'
import { hasLostJournal, hasLostVotes, raftGroupKey } from '../replication/raft-group-state-store.ts'
import { nodeOfReplica } from '../replication/raft-ids.ts'
import { encodeSnapshotData } from '../replication/snapshot-data.ts'
import type { EventLog } from '../runtime/event-log.ts'
import { BatchRepair } from './batch-repair.ts'
import { historyToStartFrom, startFromHistory } from './bucket-start.ts'
import type { PartitionContext, PartitionSpec } from './partition-types.ts'
import { ProducerStateUpdater } from './producer-state-updater.ts'
import { claimDirectory, claimReplica, hasSegments } from './replica-directory.ts'

const MAY_LACK_RECORDS_WARNING =
  'the host lost power before acknowledged records were synced; this replica must catch up before its vote counts'
const LOST_JOURNAL_WARNING =
  'acknowledged records may have been lost with the journal; this replica must catch up before its vote counts'

/** Receives the events of a log. */
export interface LogEventHandler {
  onLogState(state: LogState): void
  /** See LogListener.repair. */
  repair(error: LogSegmentCorruptError): Promise<boolean>
  /** Data below the flushed end is missing or corrupt, and cannot be repaired. */
  onCorruption(error: unknown): void
  /** @param endOffset exclusive end of the data in the page cache. */
  onWritten(endOffset: number): void
  /** @param endOffset exclusive end of the durable data. */
  onFlushed(endOffset: number): void
}

/** What {@link openReplica} has opened. */
export type OpenedParts = [log: PartitionLog, state: RaftGroupState, producers: ProducerStateUpdater]

/** A replica that failed in this process and was closed, to be reopened. */
export interface FailedReplica {
  readonly generation: number
  /** The offset (exclusive) up to which the log was synced and can be trusted. */
  readonly flushedEnd: number
}

/**
 * Checks that the directory belongs to this replica, opens the log and the stored Raft state, and calls
 * `createPartition`. Closes the log if a later step fails.
 */
export async function openReplica<T>(
  spec: PartitionSpec,
  context: PartitionContext,
  createPartition: (...parts: OpenedParts) => T,
  eventHandlerOf: (partition: T) => LogEventHandler,
  failed: FailedReplica | null,
): Promise<T> {
  await forgetUnneededRow(spec, context)
  const isForkStart = spec.origin !== undefined && (await prepareForkStart(spec, context))
  const history = await historyToStartFrom(spec, context)
  const hasDirectory = (await claimReplica(spec, context)) || history !== null
  if (history !== null) await claimDirectory(context.fileSystem, spec, true)
  const { ticks, logger, groupStates, fileSystem } = context
  const key = raftGroupKey(spec.topicId, spec.partition)
  const stored = groupStates.get(key)
  const producers = new ProducerStateUpdater(context.limits.producerCountMax, ticks.clock)
  context.producerBudget?.add(producers.state)
  const events = new LogEvents(spec, context)
  const logOptions: PartitionLogOptions = {
    directory: spec.directory,
    isUnwritten: !hasDirectory,
    fileSystem,
    config: logConfigOf(spec.config),
    flusher: context.flusher,
    openFiles: context.openFiles,
    commitLoop: context.commitLoop,
    journal: context.journal,
    hasLostJournal: () => hasLostJournal(groupStates.get(key)),
    sharedPoints: context.sharedPoints,
    tailCacheBudget: context.tailCaches,
    clock: ticks.clock,
    // `resetTo` is set if a reset of the log to another offset was interrupted. Parts of the log may be missing until
    // that reset is completed, so no offset counts as flushed.
    knownFlushedEnd:
      stored === null || stored.resetTo !== null ? 0 : Math.max(stored.flushedEnd, failed?.flushedEnd ?? 0),
    dropUnflushed: failed !== null,
    listener: events,
    derivedState: producers,
  }
  const log = await openRepairedLog(logOptions, spec, context)
  try {
    if (history !== null) await startFromHistory(history, log, producers, spec, context)
    const state = await RaftGroupState.open({
      store: groupStates,
      key,
      log,
      generation: spec.generation,
      nodeId: nodeIdOf(spec, context),
      initialVoters: spec.initialVoters?.map(nodeOfReplica) ?? null,
      recoveryTerm: spec.recoveryTerm,
      boot: fileSystem.boot,
      isUnwritten: !hasDirectory,
      acksBeforeSync: spec.config.flushPolicy === 'replicated',
      mustStore: failed !== null,
      isForkStart,
      isTiered: spec.config.remoteStorage === 'true',
    })
    const warning = hasLostJournal(stored) ? LOST_JOURNAL_WARNING : MAY_LACK_RECORDS_WARNING
    if (state.isRecovering) logger.warn({ ...nameOf(spec), logEndOffset: log.logEndOffset }, warning)
    const opened = createPartition(log, state, producers)
    events.forwardTo(eventHandlerOf(opened), state)
    if (!hasDirectory) context.filePreparation?.add(log)
    return opened
  } catch (error) {
    await log.close()
    throw error
  }
}

/** Without a log there is no state to restore, so a replica that may keep its vote starts as a new one. */
async function forgetUnneededRow(spec: PartitionSpec, { groupStates, fileSystem }: PartitionContext): Promise<void> {
  const key = raftGroupKey(spec.topicId, spec.partition)
  const row = groupStates.get(key)
  if (row?.lostState === undefined || hasLostVotes(row) || (await hasSegments(fileSystem, spec.directory))) return
  await groupStates.put(key, null)
}

/** Passes the events of a log to its partition, which is created after the log was opened. */
class LogEvents implements LogListener {
  readonly #spec: PartitionSpec
  readonly #context: PartitionContext
  #partition: LogEventHandler | null = null
  #state: RaftGroupState | null = null

  constructor(spec: PartitionSpec, context: PartitionContext) {
    this.#spec = spec
    this.#context = context
  }

  forwardTo(partition: LogEventHandler, state: RaftGroupState): void {
    this.#partition = partition
    this.#state = state
  }

  onStateChange(state: LogState): void {
    this.#partition?.onLogState(state)
  }

  repair(error: LogSegmentCorruptError): Promise<boolean> {
    return this.#partition?.repair(error) ?? Promise.reject(error)
  }

  onCorruption(error: unknown): void {
    this.#partition?.onCorruption(error)
  }

  onRecovered(report: RecoveryReport): void {
    logRecovery(this.#context.logger, this.#spec, report)
  }

  onWritten(writtenEndOffset: number, sizeBytes: number): void {
    this.#context.diskSpace.onWritten(sizeBytes)
    this.#partition?.onWritten(writtenEndOffset)
  }

  onFlushed(flushedEndOffset: number): void {
    this.#partition?.onFlushed(flushedEndOffset)
  }

  async createDirectory(): Promise<void> {
    invariant(this.#state !== null, 'the log was written before its Raft group was open')
    const { fileSystem } = this.#context
    await claimDirectory(fileSystem, this.#spec, true)
    // Record that the directory exists. This is not awaited, because the store may reject writes for a while. Until it
    // is stored, the only risk is that a removal of the directory goes undetected.
    this.#state.markDirectoryCreated().catch(() => undefined)
  }
}

/** Raft id of this broker's replica. */
export function nodeIdOf({ generation }: PartitionSpec, { brokerId }: PartitionContext): NodeId {
  return nodeOfReplica({ brokerId, generation })
}

function nameOf({ topic, partition }: PartitionSpec): { readonly topic: string; readonly partition: number } {
  return { topic, partition }
}

function logRecovery(logger: EventLog, spec: PartitionSpec, report: RecoveryReport): void {
  if (report.truncatedBytes === 0) return
  const { topic, partition } = spec
  logger.warn({ topic, partition, ...report }, 'a torn write at the end of the log was truncated')
}

/**
 * Starts the first replicas of a forked partition as if each had received the same Raft snapshot: with an empty log at
 * the end of the origin's history, and a pointer to that history. Later replicas get a snapshot from the leader.
 *
 * Stores the Raft state with a pending reset, which opening the log then carries out. Does nothing unless this is an
 * initial replica of a fork that has never run. Errors: STORAGE_ERROR, StoreError.
 * @returns whether it has stored the state.
 */
async function prepareForkStart(spec: PartitionSpec, context: PartitionContext): Promise<boolean> {
  const { origin, initialVoters, generation } = spec
  const { groupStates, fileSystem, limits, ticks } = context
  if (origin === undefined || initialVoters === null) return false
  const key = raftGroupKey(spec.topicId, spec.partition)
  // A log without Raft state has lost that state, and must not be reset.
  if (groupStates.get(key) !== null || (await hasSegments(fileSystem, spec.directory))) return false
  const { pointer, leaderEpoch, endEpoch, visibleEnd } = origin
  const position = pointer.endOffset
  const producers = new ProducerStateUpdater(limits.producerCountMax, ticks.clock).takeSnapshot(position)
  const data = encodeSnapshotData({ deletedEnd: 0, visibleEnd, pointer, producers }).toString('base64')
  await claimDirectory(fileSystem, spec, true)
  await groupStates.put(key, {
    generation,
    hardState: { term: leaderEpoch, vote: null, commit: position },
    conf: { confState: confStateOf(initialVoters.map(nodeOfReplica)), confPosition: 0, pending: [] },
    flushedEnd: 0,
    resetTo: { position, term: endEpoch, data },
    remote: { pointer, isShared: true },
  })
  return true
}

/**
 * Opens a replica's log, and first repairs any corruption that prevents it from opening.
 *
 * Errors: as PartitionLog.open, where LOG_SEGMENT_CORRUPT means that the replica should be rebuilt; LOG_REPAIR_PENDING
 * if it must be kept, and opened again later. A replica that is not open does not vote.
 */
export async function openRepairedLog(
  options: PartitionLogOptions,
  spec: Pick<PartitionSpec, 'topic' | 'topicId' | 'partition' | 'config'>,
  { repairPeers, logger }: PartitionContext,
): Promise<PartitionLog> {
  for (;;) {
    try {
      return await PartitionLog.open(options)
    } catch (error) {
      if (!(error instanceof LogSegmentCorruptError) || repairPeers === undefined) throw error
      const repair = new BatchRepair(spec, repairPeers, logger)
      if (!repair.hasPeers) throw error
      const target = new ClosedLogTarget(options.fileSystem, options.directory, error, options.knownFlushedEnd ?? 0)
      const attempted = await repair.attempt(target, isCompacted(spec.config), error)
      const outcome = attempted === 'not-found' ? await repair.assessRebuild() : attempted
      if (outcome === 'rebuild') throw error
      if (outcome !== 'repaired') throw new LogRepairPendingError(error, outcome !== 'no-copy')
    }
  }
}
