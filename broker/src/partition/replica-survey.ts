/** Describes a replica, open or closed, for the planning of a disaster recovery. */

import { basename } from 'node:path'
import type { StratalogError } from '@stratalog/proto'
import { isCompacted } from '../config/partition-config.ts'
import { logConfigOf } from '../log/log-config.ts'
import type { PartitionLogOptions } from '../log/log-core.ts'
import { LogError, LogIoError, LogRepairPendingError, LogSegmentCorruptError } from '../log/log-errors.ts'
import { PartitionLog } from '../log/partition-log.ts'
import { mayLackAcknowledged } from '../replication/raft-group-state.ts'
import {
  type GroupStateRow,
  hasLostJournal,
  hasLostVotes,
  raftGroupKey,
} from '../replication/raft-group-state-store.ts'
import { openRepairedLog } from './open-replica.ts'
import { LostJournalError } from './partition-errors.ts'
import type { PartitionContext, PartitionSpec, ReplicaParts } from './partition-types.ts'
import { ProducerStateUpdater } from './producer-state-updater.ts'
import {
  directoryTopicId,
  isUnwritten,
  staleDirectory,
  staleGenerationOf,
  withoutStaleSuffix,
} from './replica-directory.ts'

const VERIFY_CHUNK_BYTES = 1024 * 1024

/** The state of one replica on a surviving broker. */
export interface ReplicaSurvey {
  readonly topicId: string
  readonly partition: number
  readonly generation: number
  /**
   * - `intact`: no corruption is known.
   * - `corrupt`: the log opens, but has batches that could not be repaired.
   * - `unusable`: the log does not open. It is then described as empty.
   */
  readonly condition: 'intact' | 'corrupt' | 'unusable'
  /** Exclusive end of the log on disk. */
  readonly endOffset: number
  /** Leader epoch of the last batch on disk. */
  readonly lastEpoch: number
  /** The highest Raft term that the replica has seen. */
  readonly term: number
  /** The highest commit position that the replica knows of, which may exceed its end offset. */
  readonly knownCommit: number
  /** The end of its own records that it knows to be committed. */
  readonly highWatermark: number
  /** The greatest record timestamp, in ms since 1970; -1 if there is none. */
  readonly lastTimestampMs: number
  /** The voters as Raft node ids; empty if the replica does not know them. */
  readonly voters: readonly number[]
  /** The previous voters during a membership change. */
  readonly votersOutgoing: readonly number[]
  /** Whether its host lost power with acknowledged records unsynced, in which case its vote does not count yet. */
  readonly mayLackRecords: boolean
  /** Whether it knows of records in the bucket. */
  readonly hasHistory: boolean
  /** Present if the replica has its log, but cannot vote again, or not before it has caught up from a leader. */
  readonly hasLostVotes?: true | undefined
  readonly startOffset: number
  /** Whether it is known to have all that its last leader reported as committed. A restart forgets this. */
  readonly isCaughtUp?: boolean | undefined
  readonly isCompacted?: boolean | undefined
  /** The generation of the oldest abandoned replica that is still on disk. */
  readonly staleGeneration?: number | undefined
  /** An intact abandoned replica that ends after this one, which is being rebuilt. */
  readonly longerCopy?: LongerCopy | undefined
}

export type LongerCopy = Pick<ReplicaSurvey, 'generation' | 'endOffset' | 'lastEpoch' | 'lastTimestampMs'>

export interface SurveyedReplica
  extends Pick<PartitionSpec, 'topic' | 'topicId' | 'partition' | 'config' | 'directory'> {
  /** Whether to read the whole log, in order to find corruption that is not known yet. */
  readonly verifiesLog: boolean
}

/** @param log null if the replica has no usable log. */
function surveyOf(
  { topicId, partition }: Pick<PartitionSpec, 'topicId' | 'partition'>,
  row: GroupStateRow,
  log: PartitionLog | null,
  boot: string | undefined,
): ReplicaSurvey {
  const endOffset = log?.flushedEndOffset ?? 0
  const { voters, votersOutgoing } = row.conf.confState
  return {
    topicId,
    partition,
    generation: row.generation,
    condition: 'intact',
    startOffset: log?.localStartOffset ?? 0,
    endOffset,
    lastEpoch: log?.epochs.epochAt(endOffset - 1) ?? 0,
    term: Math.max(row.hardState?.term ?? 0, log?.lastEpoch ?? 0),
    knownCommit: row.hardState?.commit ?? 0,
    highWatermark: Math.max(row.hardState?.commit ?? 0, log?.localStartOffset ?? 0),
    lastTimestampMs: lastTimestampOf(log),
    voters,
    votersOutgoing,
    mayLackRecords: mayLackAcknowledged(row, boot),
    hasHistory: (row.remote?.pointer.endOffset ?? 0) > 0,
    ...((hasLostVotes(row) || hasLostJournal(row)) && { hasLostVotes: true }),
  }
}

/**
 * Describes an open replica; null if its stored state is gone.
 * @param problem see Partition.problem.
 * Errors: STORAGE_ERROR while its disk fails.
 */
export function surveyOpenReplica(
  spec: PartitionSpec,
  { log, group, errors, context }: ReplicaParts,
  problem: StratalogError | null,
): ReplicaSurvey | null {
  const row = context.groupStates.get(group.key)
  if (row === null) return null
  if (errors.terminalError?.code === 'STORAGE_ERROR') throw errors.terminalError
  const survey = surveyOf(spec, row, log, context.fileSystem.boot)
  const knownCommit = Math.max(survey.knownCommit, group.highWatermark, group.leaderCommit)
  const hasCurrentEpoch = survey.endOffset > log.localStartOffset && survey.lastEpoch === group.leaderEpoch
  return {
    ...survey,
    isCaughtUp: hasCurrentEpoch && group.leaderCommit > 0 && survey.endOffset >= group.leaderCommit,
    knownCommit,
    highWatermark: group.highWatermark,
    condition: problem?.code === 'PARTITION_DAMAGED' && !(problem instanceof LostJournalError) ? 'corrupt' : 'intact',
  }
}

/**
 * Opens the log of a replica that is not open, describes it and closes it again. The caller must ensure that nothing
 * else opens it meanwhile.
 * @returns null if this broker has no such replica. Errors: LOG_IO_FAILED, file system errors.
 */
export async function surveyClosedReplica(
  replica: SurveyedReplica,
  context: PartitionContext,
): Promise<ReplicaSurvey | null> {
  const { groupStates, fileSystem } = context
  const key = raftGroupKey(replica.topicId, replica.partition)
  const row = groupStates.get(key)
  if (row === null) return null
  const withoutLog = surveyOf(replica, row, null, fileSystem.boot)
  const unusable: ReplicaSurvey = { ...withoutLog, condition: 'unusable' }
  // An interrupted reset discards the log when the replica is opened.
  if (row.resetTo !== null) return withoutLog
  if ((await directoryTopicId(fileSystem, replica.directory)) !== replica.topicId)
    return isUnwritten(row) ? withoutLog : unusable
  try {
    const isJournalLost = (): boolean => hasLostJournal(groupStates.get(key))
    const options = { ...logOptionsOf(replica, row, context), hasLostJournal: isJournalLost }
    const log = await openRepairedLog(options, replica, context)
    const survey = surveyOf(replica, groupStates.get(key) ?? row, log, fileSystem.boot)
    const verified = replica.verifiesLog ? verifiedCondition(log) : Promise.resolve(survey.condition)
    const condition = await verified.finally(() => log.close())
    return survey.endOffset < row.flushedEnd && !isJournalLost() ? unusable : { ...survey, condition }
  } catch (error) {
    if (error instanceof LogIoError || !(error instanceof LogError)) throw error
    return unusable
  }
}

/** Adds what the topic's settings and the abandoned replicas show. Errors: LOG_IO_FAILED, file system errors. */
export async function completeSurvey(
  survey: ReplicaSurvey,
  replica: SurveyedReplica,
  staleNames: readonly string[],
  context: PartitionContext,
): Promise<ReplicaSurvey> {
  const names = staleNames.filter((name) => withoutStaleSuffix(name) === basename(replica.directory))
  const generations = names.flatMap((name) => staleGenerationOf(name) ?? [])
  let longerCopy: LongerCopy | null = null
  for (const generation of generations.filter((each) => each < survey.generation)) {
    longerCopy = (await surveyAbandoned(replica, generation, (longerCopy ?? survey).endOffset, context)) ?? longerCopy
  }
  return {
    ...survey,
    ...(longerCopy && { longerCopy }),
    isCompacted: isCompacted(replica.config),
    ...(generations.length > 0 && { staleGeneration: Math.min(...generations) }),
  }
}

/** Returns null unless the abandoned replica is intact, and ends after `endOffset`. */
async function surveyAbandoned(
  replica: SurveyedReplica,
  generation: number,
  endOffset: number,
  context: PartitionContext,
): Promise<LongerCopy | null> {
  const directory = staleDirectory(replica.directory, generation)
  if ((await directoryTopicId(context.fileSystem, directory)) !== replica.topicId) return null
  try {
    const log = await PartitionLog.open(logOptionsOf({ ...replica, directory }, { flushedEnd: 0 }, context))
    try {
      if (log.logEndOffset <= endOffset || (await verifiedCondition(log)) !== 'intact') return null
      return {
        generation,
        endOffset: log.logEndOffset,
        lastEpoch: log.lastEpoch,
        lastTimestampMs: lastTimestampOf(log),
      }
    } finally {
      await log.close()
    }
  } catch (error) {
    if (error instanceof LogIoError || !(error instanceof LogError)) throw error
    return null
  }
}

function lastTimestampOf(log: PartitionLog | null): number {
  return (log?.segments ?? []).reduce((greatest, { maxTimestamp }) => Math.max(greatest, maxTimestamp), -1)
}

/** Reads the whole log. Errors: LOG_IO_FAILED, file system errors. */
export async function verifiedCondition(log: PartitionLog): Promise<'intact' | 'corrupt'> {
  if (log.sizeBytes === 0) return 'intact'
  const buffer = Buffer.allocUnsafe(Math.min(log.sizeBytes, VERIFY_CHUNK_BYTES))
  try {
    for (let step = await log.scrub(null, buffer); step.next !== null;) step = await log.scrub(step.next, buffer)
    return 'intact'
  } catch (error) {
    if (error instanceof LogSegmentCorruptError || error instanceof LogRepairPendingError) return 'corrupt'
    throw error
  }
}

function logOptionsOf(
  { directory, config }: SurveyedReplica,
  { flushedEnd }: Pick<GroupStateRow, 'flushedEnd'>,
  { fileSystem, flusher, openFiles, journal, sharedPoints, tailCaches, ticks, limits }: PartitionContext,
): PartitionLogOptions {
  return {
    directory,
    fileSystem,
    config: logConfigOf(config),
    flusher,
    openFiles,
    journal,
    sharedPoints,
    tailCacheBudget: tailCaches,
    clock: ticks.clock,
    knownFlushedEnd: flushedEnd,
    derivedState: new ProducerStateUpdater(limits.producerCountMax, ticks.clock),
  }
}
