/**
 * Starts the replica that a recovery continues from the history in the bucket.
 *
 * Its log begins empty at the end of that history, as after a Raft snapshot. A compacted partition is never read from
 * the bucket, so its replica downloads the mirror instead. The Raft state is stored last, so an interrupted start is
 * simply repeated.
 */
import { messageOf } from '@stratalog/proto'
import {
  baseOffsetOf,
  isTransactional,
  lastOffsetOf,
  leaderEpochOf,
  readBatchHeader,
  removeProducer,
  stampBatch,
} from '@stratalog/proto/records'
import { confStateOf } from 'raft-ts'
import type { PartitionLog } from '../log/partition-log.ts'
import { resetLogTo } from '../replication/raft-group-state.ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import { nodeOfReplica } from '../replication/raft-ids.ts'
import { encodeSnapshotData } from '../replication/snapshot-data.ts'
import type { SurvivingHistory } from './cold-path.ts'
import type { PartitionContext, PartitionSpec } from './partition-types.ts'
import { ProducerStateUpdater } from './producer-state-updater.ts'
import { emptyBatches } from './restore-path.ts'

/** Returns null unless the replica has yet to start from the bucket. Errors: plain ones, so that opening is retried. */
export async function historyToStartFrom(
  { topicId, partition, generation, recoveredHistoryEnd }: PartitionSpec,
  context: PartitionContext,
): Promise<SurvivingHistory | null> {
  if (recoveredHistoryEnd === undefined) return null
  const stored = context.groupStates.get(raftGroupKey(topicId, partition))
  if (stored !== null && stored.generation >= generation) return null
  if (stored !== null) throw startError('the earlier replica has not been set aside')
  const history = await context
    .coldReads?.()
    ?.openHistory(topicId, partition)
    .catch((error: unknown) => Promise.reject(startError(messageOf(error))))
  if (history === undefined) throw startError('this broker has no remote.storage.url')
  if (history !== null && history.pointer.endOffset >= recoveredHistoryEnd) return history
  throw startError(`it no longer has the records below offset ${recoveredHistoryEnd}`)
}

/** Replaces the log, and stores the replica as the only voter. Errors: LogError; StoreError; plain ones for the bucket. */
export async function startFromHistory(
  history: SurvivingHistory,
  log: PartitionLog,
  producers: ProducerStateUpdater,
  { topicId, partition, generation, recoveryTerm, origin }: PartitionSpec,
  context: PartitionContext,
): Promise<void> {
  const { pointer } = history
  if (pointer.mirror === undefined) await startAtEnd(history, log, origin?.pointer.endOffset ?? 0, context)
  else await copyMirror(history, log, producers, context)
  const end = pointer.endOffset
  const voters = [nodeOfReplica({ brokerId: context.brokerId, generation })]
  await context.groupStates.put(raftGroupKey(topicId, partition), {
    generation,
    hardState: { term: recoveryTerm!, vote: null, commit: end },
    conf: { confState: confStateOf(voters), confPosition: end, pending: [] },
    flushedEnd: end,
    resetTo: null,
    remote: { pointer, isShared: true },
  })
}

/**
 * The newest batches give the producer state, so that a retry of one of them is recognized as a duplicate.
 * @param originEnd the batches below it were written to the origin of this fork, which has its own sequences.
 */
async function startAtEnd(
  history: SurvivingHistory,
  log: PartitionLog,
  originEnd: number,
  context: PartitionContext,
): Promise<void> {
  const producers = newProducers(context)
  for await (const batches of batchesOf(history, 'newest')) {
    // The bucket has no markers, so a transactional batch would leave its transaction open.
    for (const batch of batches.filter((each) => baseOffsetOf(each, 0) >= originEnd && !isTransactional(each, 0)))
      producers.onRecoveredBatch(readBatchHeader(batch, 0))
  }
  const { pointer, endEpoch, visibleEnd } = history
  await reset(log, { position: pointer.endOffset, term: endEpoch, visibleEnd, deletedEnd: 0 }, producers)
}

/** Fills the gaps that control batches, aborted records and compaction have left with empty batches. */
async function copyMirror(
  history: SurvivingHistory,
  log: PartitionLog,
  producers: ProducerStateUpdater,
  context: PartitionContext,
): Promise<void> {
  const { startOffset, endOffset } = history.pointer
  let epoch: number | null = null
  const append = (batch: Buffer): void => {
    log.append([batch])
    producers.onRecoveredBatch(readBatchHeader(batch, 0))
  }
  const advanceTo = async (offset: number, firstEpoch: number): Promise<void> => {
    if (epoch === null) {
      const position = Math.min(startOffset, offset)
      const start = { position, term: firstEpoch, visibleEnd: position, deletedEnd: startOffset }
      await reset(log, start, newProducers(context))
    }
    for (const { batch } of emptyBatches(log.logEndOffset, offset)) {
      stampBatch(batch, 0, log.logEndOffset, epoch ?? firstEpoch)
      append(batch)
    }
    epoch = firstEpoch
  }
  for await (const batches of batchesOf(history, 'all')) {
    for (const batch of batches.filter((each) => lastOffsetOf(each, 0) >= startOffset)) {
      await advanceTo(baseOffsetOf(batch, 0), leaderEpochOf(batch, 0))
      if (isTransactional(batch, 0)) removeProducer(batch, 0)
      append(batch)
    }
    await log.flush()
  }
  await advanceTo(endOffset, history.endEpoch)
  await log.flush()
  await log.sync()
  if (log.state.kind === 'failed') throw log.state.error
}

async function reset(
  log: PartitionLog,
  { position, term, ...state }: { position: number; term: number; visibleEnd: number; deletedEnd: number },
  producers: ProducerStateUpdater,
): Promise<void> {
  if (producers.state.endOffset < position) producers.state.advanceTo(position)
  const data = encodeSnapshotData({ ...state, pointer: null, producers: producers.takeSnapshot(position) })
  await resetLogTo(log, { position, term, data: data.toString('base64') })
}

async function* batchesOf(history: SurvivingHistory, part: 'all' | 'newest'): AsyncGenerator<readonly Buffer[]> {
  try {
    yield* history.batches(part)
  } catch (error) {
    throw startError(messageOf(error))
  }
}

function newProducers({ limits, ticks }: PartitionContext): ProducerStateUpdater {
  return new ProducerStateUpdater(limits.producerCountMax, ticks.clock)
}

function startError(reason: string): Error {
  return new Error(`the recovery cannot continue from the bucket: ${reason}`)
}
