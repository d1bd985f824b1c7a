/**
 * Reads a split (an offset range of one partition) from any replica in a cluster. The read continues across leader
 * changes and lost connections.
 *
 * Invariant: each attempt starts where the previous one ended, so no batch is duplicated or skipped.
 * Invariant: all batches come from the same log. After a reconnection, the last batch is compared with the log again.
 */
import {
  type BrokerAddress,
  type Client,
  delay,
  isStratalogError,
  leaderBackoffDelayMs,
  throwIfAborted,
} from '@stratalog/client'
import type { StratalogError } from '@stratalog/proto'
import { type BatchView, iterateBatches, verifyBatchCrc } from '@stratalog/proto/records'
import { compareLog } from '../ancestry/compare-log.ts'
import { type ComparedSource, recordBatch, sourceLog } from '../ancestry/source-log.ts'
import { type Trail, TrailRecorder } from '../ancestry/trail.ts'
import { batchCorrupt, logDiverged, logTruncated, rangeDeleted, sourceEndsEarly, topicRecreated } from '../errors.ts'
import type { ReplaySplit } from '../manifest.ts'
import type { SourceChunk, SourceReadOptions } from '../source.ts'
import { type ClusterReadOptions, type PulledData, pullRange } from './fetch-pull.ts'

/** Attempts before an unknown topic counts as deleted. A broker that has just started may not know the topic yet. */
const UNKNOWN_TOPIC_ATTEMPTS = 5
export async function* readCluster(
  client: Client,
  split: ReplaySplit,
  options: SourceReadOptions,
  readOptions: ClusterReadOptions,
): AsyncGenerator<SourceChunk, void, undefined> {
  const cursor: ReadCursor = { position: options.fromOffset, lastEpoch: 0 }
  const attempts = new ReadAttempts(client, split, options.signal, readOptions)
  const recorder = new TrailRecorder(options.fromOffset)
  const source: ComparedSource = {
    spec: { kind: 'cluster', isolation: readOptions.isolation },
    read: (range, rangeOptions) => readCluster(client, range, rangeOptions, readOptions),
  }
  while (cursor.position < split.endOffset) {
    let isCompared = cursor.position === options.fromOffset
    try {
      const broker = await attempts.chooseBroker()
      const { position: fromOffset, lastEpoch } = cursor
      const pulled = pullRange(client, { ...options, ...readOptions, split, broker, fromOffset, lastEpoch })
      for await (const data of pulled) {
        if (!isCompared) await checkSameLog(source, split, recorder.trail(fromOffset), options.signal)
        isCompared = true
        attempts.recordSuccess()
        for (const chunk of validChunks(split, data, cursor, options.skipCorrupt)) {
          for (const { header } of chunk.batches) recordBatch(recorder, source, header)
          if (chunk.corrupt !== null) recorder.skipTo(chunk.nextOffset)
          yield chunk
        }
      }
    } catch (error) {
      throwIfAborted(options.signal)
      if (isStratalogError(error, 'OFFSET_OUT_OF_RANGE') && error.metadata['reason'] === 'rewritten') throw error
      await attempts.handleFailure(error, cursor.position)
    }
  }
}

/** Errors: OFFSET_OUT_OF_RANGE if the log no longer has what was read from it; those of `source`. */
async function checkSameLog(
  source: ComparedSource,
  split: ReplaySplit,
  trail: Trail,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { differsAt } = await compareLog(sourceLog(source, { ...split, endOffset: trail.endOffset }, signal), trail)
  if (differsAt !== null) throw logDiverged(split, differsAt)
}

interface ReadCursor {
  position: number
  /**
   * The leader epoch of the batch before `position`, or an upper bound on it; 0 = nothing was read. With an earlier
   * epoch, the next broker would report a truncation.
   */
  lastEpoch: number
}

/**
 * Converts received batches into chunks with valid CRCs, and advances `cursor`. A corrupt batch throws, or with
 * `skipCorrupt` yields a separate chunk that describes the corruption.
 */
function* validChunks(
  split: ReplaySplit,
  { bytes, nextOffset, leaderEpoch }: PulledData,
  cursor: ReadCursor,
  skipCorrupt: boolean,
): Generator<SourceChunk, void, undefined> {
  const all = batchesIn(split, bytes, cursor.position)
  const chunkEndingAt = (
    offset: number,
    batches: readonly BatchView[],
    corrupt: SourceChunk['corrupt'],
  ): SourceChunk => {
    if (offset > cursor.position) {
      const last = batches.at(-1)?.header
      // The epoch of an omitted batch (control or aborted) or of a corrupt one is unknown.
      cursor.lastEpoch = last?.lastOffset === offset - 1 ? last.leaderEpoch : leaderEpoch
      cursor.position = offset
    }
    return { bytes, batches, nextOffset: cursor.position, file: null, corrupt }
  }
  let valid: BatchView[] = []
  for (const [index, batch] of all.entries()) {
    const { position, header } = batch
    if (verifyBatchCrc(bytes, position, header.sizeBytes)) {
      valid.push(batch)
      continue
    }
    const last = valid.at(-1)
    if (last !== undefined) yield chunkEndingAt(last.header.lastOffset + 1, valid, null)
    valid = []
    const startOffset = cursor.position
    const error = batchCorrupt(split, startOffset, 'its CRC does not match', null)
    if (!skipCorrupt) throw error
    // The last offset in a corrupt header cannot be trusted, so use the base offset of the next batch.
    const corruptEnd = all[index + 1]?.header.baseOffset ?? nextOffset
    yield chunkEndingAt(Math.min(corruptEnd, split.endOffset), [], { startOffset, error })
  }
  yield chunkEndingAt(nextOffset, valid, null)
}

/** Parses the batches in `bytes`. Errors: CORRUPT_MESSAGE if the bytes are not a sequence of batches. */
function batchesIn(split: ReplaySplit, bytes: Buffer, position: number): BatchView[] {
  try {
    return [...iterateBatches(bytes)]
  } catch (error) {
    if (!isStratalogError(error)) throw error
    throw batchCorrupt(split, position, error.message, null, error)
  }
}

/** Chooses the broker of each attempt and decides whether a failure is final. */
class ReadAttempts {
  readonly #client: Client
  readonly #split: ReplaySplit
  readonly #signal: AbortSignal | undefined
  readonly #options: ClusterReadOptions
  #failureCount = 0
  #failingSinceMs = 0
  #unknownTopicCount = 0

  constructor(client: Client, split: ReplaySplit, signal: AbortSignal | undefined, options: ClusterReadOptions) {
    this.#client = client
    this.#split = split
    this.#signal = signal
    this.#options = options
  }

  /**
   * Returns the broker to read from: any live replica if that is allowed and no attempt has failed, otherwise the
   * leader. Errors: UNKNOWN_TOPIC_ID, network errors.
   */
  async chooseBroker(): Promise<BrokerAddress> {
    const { topic, partition, startOffset } = this.#split
    const { metadata } = this.#client
    const signal = this.#signal
    if (this.#failureCount > 0) await metadata.refresh([topic], { signal })
    await this.#checkTopicId()
    const leader = await metadata.leader(topic, partition, { signal })
    if (this.#options.readFrom === 'leader' || this.#failureCount > 0) return leader
    const { liveReplicas = [], liveStandbys = [] } =
      (await metadata.topic(topic, { signal })).partitions[partition] ?? {}
    const inRack = [...liveReplicas, ...liveStandbys].filter((id) => metadata.rackOf(id) === this.#options.rack)
    const live = new Set(inRack.length > 0 ? inRack : liveReplicas)
    const brokers = metadata.brokers.filter(({ brokerId }) => brokerId !== null && live.has(brokerId))
    // Spreads the splits of a partition over its replicas, in the same way in every run.
    return brokers.length === 0 ? leader : brokers[splitHash(partition, startOffset) % brokers.length]!
  }

  recordSuccess(): void {
    this.#failureCount = 0
    this.#unknownTopicCount = 0
  }

  /** Throws if the error is final. Otherwise waits until the next attempt may start. */
  async handleFailure(error: unknown, position: number): Promise<void> {
    if (!isStratalogError(error)) throw error
    const { topic, partition, endOffset } = this.#split
    const nowMs = performance.now()
    if (this.#failureCount++ === 0) this.#failingSinceMs = nowMs
    if (error.code === 'OFFSET_OUT_OF_RANGE') {
      // Each replica applies retention independently, so the leader may still have records that a follower has deleted.
      if (this.#options.readFrom === 'any' && this.#failureCount === 1) return
      throw this.#outOfRangeError(error, position)
    }
    if (error.code === 'UNKNOWN_TOPIC_ID' && error.metadata['plannedTopicId'] !== undefined) throw error
    if (error.code === 'UNKNOWN_TOPIC_OR_PARTITION' || error.code === 'UNKNOWN_TOPIC_ID') {
      if (++this.#unknownTopicCount >= UNKNOWN_TOPIC_ATTEMPTS) throw error
    } else if (!error.retriable && error.code !== 'PARTITION_DAMAGED') throw error
    // PARTITION_DAMAGED is retried, because the broker abandons the corrupt replica and another one becomes the leader.
    if (nowMs - this.#failingSinceMs > this.#options.retryTimeoutMs) {
      throw error.code === 'OFFSET_NOT_AVAILABLE' ? sourceEndsEarly(this.#split, endOffset, position) : error
    }
    if (this.#client.metadata.applyLeaderHint(topic, partition, error.leader)) return
    await delay(leaderBackoffDelayMs(this.#failureCount, Math.random), this.#signal)
  }

  /** Errors: UNKNOWN_TOPIC_ID if a metadata refresh confirms that the topic was re-created after planning. */
  async #checkTopicId(): Promise<void> {
    const { topic, topicId } = this.#split
    const { metadata } = this.#client
    const options = { signal: this.#signal }
    let found = (await metadata.topic(topic, options)).topicId.toString('hex')
    if (found === topicId) return
    await metadata.refresh([topic], options)
    found = (await metadata.topic(topic, options)).topicId.toString('hex')
    if (found !== topicId) throw topicRecreated(this.#split, found)
  }

  #outOfRangeError(error: StratalogError, position: number): StratalogError {
    const { logStartOffset, visibleEnd, divergingEpoch } = error.metadata
    if (divergingEpoch !== undefined) return logTruncated(this.#split, position, error)
    if (Number(logStartOffset) > position) return rangeDeleted(this.#split, position, Number(logStartOffset))
    if (visibleEnd !== undefined) return sourceEndsEarly(this.#split, this.#split.endOffset, Number(visibleEnd))
    return error
  }
}

/** A pseudo-random number that is the same for a split in every run. */
function splitHash(partition: number, startOffset: number): number {
  return (Math.imul(partition + 1, 0x9e37_79b1) ^ Math.imul(startOffset | 0, 0x85eb_ca6b)) >>> 8
}
