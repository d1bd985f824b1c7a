/**
 * Writes one partition's files into a topic, each batch at its original offset.
 *
 * ```
 *  backup     files    [ . . . ][ . . ]   [ . . . ]
 *  requests   0 ──────────────> 1 MiB ──> 1 MiB ──>
 * ```
 * Each request begins at the log end offset. The broker fills any offsets for which the backup has no batch.
 *
 * A request whose response was lost may have been written. The broker then reports its log end offset, and writing
 * resumes there if the log matches the backup up to that point. An interrupted restore resumes in the same way.
 *
 * A new leader serves only once it has a further batch, so metadata does not name it, and the replicas are tried in turn.
 */

import { type BackupFile, expandFiles } from '@stratalog/bucket/backup'
import {
  type BrokerAddress,
  type Client,
  delay,
  isStratalogError,
  leaderBackoffDelayMs,
  StratalogError,
} from '@stratalog/client'
import { clusterSource } from '@stratalog/consumer'
import { type RateLimiter, wholeSplit } from '@stratalog/consumer/output'
import { DEAD_SUFFIX, ProduceService } from '@stratalog/proto'
import {
  ATTRIBUTES_POSITION,
  type BatchView,
  decodeBatchSync,
  iterateBatches,
  recordCountOf,
  removeProducer,
} from '@stratalog/proto/records'
import type { BackupReader, BatchPiece } from './backup-reader.ts'
import { retryWhileThrottled } from './retry-while-throttled.ts'

/** Read-ahead when a partition is compared with the backup. */
const PREFETCH_BYTES = 1024 * 1024
/** The restore fails if requests keep failing for this long. */
const RETRY_TIMEOUT_MS = 120_000
const NEW_LEADER_POLL_MS = 500
const REQUEST_BYTES_MAX = 63 * 1024 * 1024
/** Errors that are retried here in addition to the generally retriable ones. */
const TRANSIENT_ERRORS: ReadonlySet<string> = new Set(['REQUEST_TIMED_OUT', 'DISK_FULL'])

export interface RestoreTarget {
  readonly topic: string
  /** 16 bytes. */
  readonly topicId: Buffer
  readonly partition: number
}

export interface RestoreContext {
  readonly client: Client
  readonly reader: BackupReader
  readonly limiter: RateLimiter | null
  readonly signal: AbortSignal
  readonly onWritten: (recordCount: number, bytes: number) => void
}

export class PartitionRestore {
  readonly #context: RestoreContext
  readonly #target: RestoreTarget
  readonly #files: readonly BackupFile[]
  /** The log end offset that this restore has reached. */
  position = 0
  /** Batches from `position` on, which a new leader commits together with the next ones. */
  #uncommitted: Buffer | null = null
  /** The broker that has accepted the last request. */
  #broker: BrokerAddress | null = null

  /** @param files sorted by offset. */
  constructor(context: RestoreContext, target: RestoreTarget, files: readonly BackupFile[]) {
    this.#context = context
    this.#target = target
    this.#files = files
  }

  /**
   * Writes all batches that the log does not have yet.
   * @param endOffset target end of the log, exclusive.
   * Errors: TOPIC_ALREADY_EXISTS if the log differs from the backup at some offset; BACKUP_DAMAGED; cluster errors.
   */
  async run(endOffset: number): Promise<void> {
    for await (const file of expandFiles(this.#files, (each) => each.endOffset > this.position)) {
      for await (const piece of this.#context.reader.readBatches(file)) await this.#writePiece(piece)
    }
    await this.#write({ bytes: Buffer.alloc(0), batches: [] }, endOffset, false)
  }

  async #writePiece(piece: BatchPiece): Promise<void> {
    const { limiter, signal, onWritten } = this.#context
    const last = piece.batches.at(-1)!
    const missing = piece.batches.filter(({ header }) => header.lastOffset >= this.position)
    if (missing.length === 0) return
    await this.#write(piece, last.header.lastOffset + 1, true)
    onWritten(
      missing.reduce((sum, { header }) => sum + header.recordCount, 0),
      piece.bytes.length,
    )
    if (limiter !== null) await limiter.pace(piece.bytes.length, signal)
  }

  /** Repeats the request until the log ends at `endOffset` or beyond, or the leader needs the next piece as well. */
  async #write(next: BatchPiece, endOffset: number, hasMore: boolean): Promise<void> {
    const { signal } = this.#context
    const piece = await this.#withUncommitted(next)
    let failureCount = 0
    let failingSinceMs = 0
    while (this.position < endOffset) {
      try {
        const batches = batchesFrom(piece, this.position)
        const position = await this.#send(batches, endOffset, failureCount)
        failureCount = 0
        if (position > this.position) this.position = position
        else if (!hasMore) await delay(NEW_LEADER_POLL_MS, signal)
        else {
          this.#uncommitted = batches
          return
        }
      } catch (error) {
        if (!isStratalogError(error)) throw error
        const logEndOffset = Number(error.metadata['logEndOffset'])
        if (error.code === 'OFFSET_OUT_OF_RANGE' && logEndOffset > this.position) {
          await this.continueAt(logEndOffset)
          continue
        }
        if (!error.retriable && !TRANSIENT_ERRORS.has(error.code)) throw error
        if (failureCount++ === 0) failingSinceMs = performance.now()
        if (performance.now() - failingSinceMs > RETRY_TIMEOUT_MS) throw error
        await delay(leaderBackoffDelayMs(failureCount, Math.random), signal)
        await this.#context.client.metadata.refresh([this.#target.topic], { signal }).catch(() => {})
      }
    }
  }

  async #withUncommitted(next: BatchPiece): Promise<BatchPiece> {
    const uncommitted = this.#uncommitted
    if (uncommitted === null) return next
    this.#uncommitted = null
    const pieceOf = (bytes: Buffer): BatchPiece => ({ bytes, batches: [...iterateBatches(bytes)] })
    if (uncommitted.length + next.bytes.length <= REQUEST_BYTES_MAX)
      return pieceOf(Buffer.concat([uncommitted, next.bytes]))
    const piece = pieceOf(uncommitted)
    await this.#write(piece, piece.batches.at(-1)!.header.lastOffset + 1, false)
    return next
  }

  /** @returns the new end of the log. */
  async #send(recordBatches: Buffer, endOffset: number, failureCount: number): Promise<number> {
    const { client, signal } = this.#context
    const broker = failureCount === 0 && this.#broker !== null ? this.#broker : await this.#candidate(failureCount)
    const request = { ...this.#target, startOffset: this.position, endOffset, recordBatches }
    const response = await retryWhileThrottled(
      () => client.call(ProduceService.restoreBatches, request, { broker, signal }),
      signal,
    )
    this.#broker = broker
    return response.endOffset
  }

  async #candidate(failureCount: number): Promise<BrokerAddress> {
    const { client, signal } = this.#context
    const { topic, partition } = this.#target
    if (failureCount > 0) {
      const replicas = (await client.metadata.topic(topic, { signal })).partitions[partition]?.liveReplicas ?? []
      const { brokers } = await client.admin.describeCluster({ signal })
      const address = brokers.find(({ brokerId }) => brokerId === replicas[failureCount % replicas.length])?.address
      if (address) return address
    }
    return await client.metadata.leader(topic, partition, { signal })
  }

  /** Whether the partition has only records from the backup. This is judged by its last batch. */
  async hasOnlyBackupRecords(): Promise<boolean> {
    const { topic, partition } = this.#target
    const { client, signal } = this.#context
    const [bounds] = await clusterSource(client).bounds([{ topic, partition }], { signal })
    const { visibleEnd } = bounds!
    return await this.#lastBatchMatches(visibleEnd, (await this.#batchesAround(visibleEnd)).before)
  }

  /** Sets `position` to the log's end. Errors: TOPIC_ALREADY_EXISTS unless the log matches the backup up to there. */
  async continueAt(logEndOffset: number): Promise<void> {
    const { before, isInsideBatch } = await this.#batchesAround(logEndOffset)
    if (isInsideBatch || !(await this.#lastBatchMatches(logEndOffset, before))) {
      throw this.#conflictError(
        `has records or control batches below offset ${logEndOffset} that are not in the backup`,
      )
    }
    this.position = logEndOffset
  }

  /**
   * Whether the log's last non-empty batch below `offset` is the same as the backup's.
   * @param before the backup's last non-empty batch below `offset`; null for none.
   */
  async #lastBatchMatches(offset: number, before: BackupBatch | null): Promise<boolean> {
    const found = await this.#lastClusterBatch(before?.header.baseOffset ?? 0, offset)
    return before === null ? found === null : found !== null && isSameBatch(before.bytes, found)
  }

  /** Finds the backup's last non-empty batch below `offset`, and whether a batch has offsets on both sides of it. */
  async #batchesAround(offset: number): Promise<{ before: BackupBatch | null; isInsideBatch: boolean }> {
    let before: BackupBatch | null = null
    let isInsideBatch = false
    for await (const file of expandFiles(this.#files, ({ startOffset }) => startOffset < offset, 'descending')) {
      for await (const { bytes, batches } of this.#context.reader.readBatches(file)) {
        for (const { position, header } of batches) {
          if (header.lastOffset >= offset) isInsideBatch ||= header.baseOffset < offset
          else if (header.recordCount > 0)
            before = { bytes: bytes.subarray(position, position + header.sizeBytes), header }
        }
      }
      if (before !== null) break
    }
    return { before, isInsideBatch }
  }

  /** Errors: TOPIC_ALREADY_EXISTS if the log has a record at an offset where the backup has none. */
  async assertNoOtherRecords(logEndOffset: number): Promise<void> {
    const backupOffsets = this.#backupOffsets()
    let nextBackupOffset = -1
    for await (const piece of this.#readCluster(0, logEndOffset)) {
      for (const offset of recordOffsets(piece)) {
        while (nextBackupOffset < offset)
          nextBackupOffset = (await backupOffsets.next()).value ?? Number.POSITIVE_INFINITY
        if (nextBackupOffset !== offset)
          throw this.#conflictError(`has a record at offset ${offset} that compaction had removed before the backup`)
      }
    }
  }

  /**
   * An earlier restore leaves a gap where its backup lacked records, and can still end with the same batch as this backup.
   * The records of a file are counted only if the log's size there suggests such a gap.
   * Errors: TOPIC_ALREADY_EXISTS if the log lacks records of a file that lies within the given offsets.
   */
  async assertNoGaps(logStartOffset: number, logEndOffset: number): Promise<void> {
    const { client, signal } = this.#context
    const { topic, topicId, partition } = this.#target
    for (const { startOffset, endOffset, recordCount, bytes } of this.#files) {
      if (startOffset < logStartOffset || endOffset > logEndOffset) continue
      const range = { topic, topicId: topicId.toString('hex'), partition, startOffset, endOffset }
      const { points } = await clusterSource(client).range(range, Number.MAX_SAFE_INTEGER, { signal })
      if (points.reduce((sum, point) => sum + point.bytes, 0) >= bytes) continue
      const missingCount = recordCount - (await this.#countClusterRecords(startOffset, endOffset))
      if (missingCount > 0)
        throw this.#conflictError(
          `lacks ${missingCount} of the backup's records between offsets ${startOffset} and ${endOffset}`,
        )
    }
  }

  async #countClusterRecords(startOffset: number, endOffset: number): Promise<number> {
    let count = 0
    for await (const { batches } of this.#readCluster(startOffset, endOffset)) {
      for (const { header } of batches) if (header.baseOffset < endOffset) count += header.recordCount
    }
    return count
  }

  async *#backupOffsets(): AsyncGenerator<number, void, undefined> {
    for await (const file of expandFiles(this.#files, () => true)) {
      for await (const piece of this.#context.reader.readBatches(file)) yield* recordOffsets(piece)
    }
  }

  /** The last batch with records that the cluster has in the range. */
  async #lastClusterBatch(startOffset: number, logEndOffset: number): Promise<Buffer | null> {
    let found: Buffer | null = null
    for await (const { bytes, batches } of this.#readCluster(startOffset, logEndOffset)) {
      const last = batches.findLast(({ header }) => header.recordCount > 0)
      if (last !== undefined) found = bytes.subarray(last.position, last.position + last.header.sizeBytes)
    }
    return found
  }

  /** Reads the part of the range that the leader has. */
  async *#readCluster(startOffset: number, logEndOffset: number): AsyncGenerator<BatchPiece> {
    const { client, signal } = this.#context
    const { topic, topicId, partition } = this.#target
    const source = clusterSource(client, { readFrom: 'leader' })
    const [bounds] = await source.bounds([{ topic, partition }], { signal })
    const endOffset = Math.min(logEndOffset, bounds!.visibleEnd)
    const fromOffset = Math.max(startOffset, bounds!.logStartOffset)
    if (fromOffset >= endOffset) return
    const split = wholeSplit({ topic, topicId: topicId.toString('hex'), partition, startOffset: fromOffset, endOffset })
    yield* source.read(split, { fromOffset, skipCorrupt: false, prefetchBytes: PREFETCH_BYTES, signal })
  }

  #conflictError(reason: string): StratalogError {
    const { topic, partition } = this.#target
    const hint = conflictHint(topic)
    return new StratalogError('TOPIC_ALREADY_EXISTS', `${topic}-${partition} ${reason}`, { topic, partition, hint })
  }
}

/** The remedies if the cluster has other records under a restored topic's name. */
export function conflictHint(topic: string): string {
  const hint = 'Restore the topic under another name with --rename, or delete it first if you do not need its records.'
  return topic.endsWith(DEAD_SUFFIX) ? `${hint} --exclude QUEUE${DEAD_SUFFIX} omits dead letters.` : hint
}

function* recordOffsets({ bytes, batches }: BatchPiece): Generator<number, void, undefined> {
  for (const { position } of batches) for (const { offset } of decodeBatchSync(bytes, position)) yield offset
}

interface BackupBatch {
  readonly bytes: Buffer
  readonly header: BatchView['header']
}

/** The batches that begin at the offset or later. */
function batchesFrom({ bytes, batches }: BatchPiece, offset: number): Buffer {
  const first = batches.find(({ header }) => header.baseOffset >= offset)
  return first === undefined ? Buffer.alloc(0) : bytes.subarray(first.position)
}

const BASE_OFFSET_BYTES = 8
const LAST_OFFSET_DELTA_POSITION = 23
const MAX_TIMESTAMP_POSITION = 35
const PRODUCER_ID_POSITION = 43
const RECORD_COUNT_POSITION = 57

/**
 * Whether the batch in the cluster is the restored form of the batch in the backup. A copied batch has a different
 * leader epoch and CRC, and no producer or transaction. It may also have fewer records, because the cluster omits
 * records below the log start offset.
 */
function isSameBatch(backupBatch: Buffer, foundBatch: Buffer): boolean {
  const [expectedBatch, clusterBatch] = [Buffer.from(backupBatch), Buffer.from(foundBatch)]
  removeProducer(expectedBatch, 0)
  removeProducer(clusterBatch, 0)
  const isSame = (start: number, end?: number): boolean =>
    expectedBatch.subarray(start, end).equals(clusterBatch.subarray(start, end))
  if (!isSame(0, BASE_OFFSET_BYTES) || !isSame(LAST_OFFSET_DELTA_POSITION, MAX_TIMESTAMP_POSITION)) return false
  const isTrimmed = recordCountOf(clusterBatch, 0) < recordCountOf(expectedBatch, 0)
  return isTrimmed || (isSame(ATTRIBUTES_POSITION, PRODUCER_ID_POSITION) && isSame(RECORD_COUNT_POSITION))
}
