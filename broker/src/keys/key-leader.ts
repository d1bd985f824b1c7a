/**
 * Linearizable reads and conditional appends on the leader of a partition.
 *
 * ```
 *  read     confirm the leadership ─> find the last record
 *  append   watch the key ─> find its version ─> validate ─> duplicate? ─> compare and propose, in one step
 *  conflict wait until the winning record is committed ─> confirm the leadership
 * ```
 */

import type { KeyVersion } from '@stratalog/proto'
import { type KeyIndexStatus, partitionForKey, StratalogError } from '@stratalog/proto'
import { type LogRecord, readBatchHeader } from '@stratalog/proto/records'
import type { ProduceOutcome } from '../partition/produce-outcome.ts'
import { type KeyWatch, keyFingerprint, type ProposedRecord } from '../partition/proposed-keys.ts'
import { type HistoryPage, type KeyQuery, KeyReads } from './key-reads.ts'
import type { IndexContext, PartitionIndex } from './partition-index.ts'
import { visitBatch } from './record-reads.ts'

const CONFLICTS_MAX = 10_000

/** The conflicts that a leader has reported for retried appends. Their earlier attempts must not succeed afterwards. */
export class RetryConflicts {
  /** By attempt id, oldest first. */
  readonly #versions = new Map<string, KeyVersion>()
  #leaderEpoch = -1

  get(attemptId: string, leaderEpoch: number): KeyVersion | undefined {
    return leaderEpoch === this.#leaderEpoch ? this.#versions.get(attemptId) : undefined
  }

  add(attemptId: string, leaderEpoch: number, version: KeyVersion): void {
    const versions = this.#versions
    if (leaderEpoch !== this.#leaderEpoch) versions.clear()
    this.#leaderEpoch = leaderEpoch
    if (versions.set(attemptId, version).size > CONFLICTS_MAX) versions.delete(versions.keys().next().value!)
  }
}

export type KeyCondition = KeyVersion | 'present'

export interface KeyAppend {
  readonly key: Buffer
  readonly batch: Buffer
  readonly condition: KeyCondition | null
  /** The same for all attempts of one append; null without a producer id. */
  readonly attemptId: string | null
  /** Whether an earlier attempt may still arrive. */
  readonly isRetry: boolean
  readonly timeoutMs: number
}

/** Lets a small index finish, so that the first request for a topic need not be retried. */
const STATUS_WAIT_MS = 200

export class KeyLeader {
  readonly index: PartitionIndex
  readonly #context: IndexContext
  readonly #reads: KeyReads
  readonly #conflicts: RetryConflicts
  #nextConfirmation: Promise<void> | null = null
  /** The end of the records that may have been accepted without a check of their partition. */
  #uncheckedEnd: number | null = null
  /** The end of the records beyond the index that are known to be in the right partition. */
  #checkedEnd = 0

  constructor(index: PartitionIndex, context: IndexContext, conflicts: RetryConflicts) {
    this.index = index
    this.#context = context
    this.#conflicts = conflicts
    this.#reads = new KeyReads(index, context)
  }

  /** Returns null if the key is absent. Errors: those of {@link KeyReads}. */
  async get(key: Buffer): Promise<LogRecord | null> {
    const query = this.#queryOf(key)
    await this.#confirmLeadership()
    const record = await this.#reads.last(query)
    return record?.value === null ? null : record
  }

  async history(key: Buffer, fromVersion: number, countMax: number): Promise<HistoryPage> {
    const query = this.#queryOf(key)
    await this.#confirmLeadership()
    return await this.#reads.history(query, fromVersion, countMax)
  }

  /**
   * Rejects only if this attempt has written nothing: with VERSION_CONFLICT, or an error of {@link KeyReads}. After an
   * error in the outcome, the batch may have been written.
   */
  async append(append: KeyAppend): Promise<ProduceOutcome> {
    if (append.condition === null) return await this.#produce(append)
    const { path } = this.index
    const query = this.#queryOf(append.key)
    const watch = path.proposed.watch(query.fingerprint)
    try {
      const seen = watch.last
      const stored = seen?.isTransactional === false ? null : await this.#reads.last(query)
      let conflictEnd = 0
      const outcome = await this.#produce(append, () => {
        conflictEnd = path.endOffset
        const version = this.#currentVersion(query, watch, seen, stored)
        return version instanceof StratalogError ? version : this.#compare(append, version, query.leaderEpoch)
      })
      // The batch of a duplicate, or one that was recompressed, has not been stamped with its offset.
      if (outcome.kind === 'ok' && readBatchHeader(append.batch, 0).baseOffset > 0)
        this.#reads.onCommitted(query, append.batch)
      if (outcome.kind === 'ok' || outcome.error.code !== 'VERSION_CONFLICT') return outcome
      await path.whenCommitted(conflictEnd, query.leaderEpoch)
      await this.#confirmLeadership()
      path.assertLeading(query.leaderEpoch)
      throw outcome.error
    } finally {
      path.proposed.unwatch(watch)
    }
  }

  /** Errors: those of ServingErrors. */
  async status(): Promise<KeyIndexStatus> {
    const { index } = this
    index.path.assertLeading()
    this.#uncheckedEnd = Math.min(this.#uncheckedEnd ?? index.path.proposed.untrackedEnd, index.path.endOffset)
    await index.whenApplied(this.#uncheckedEnd, STATUS_WAIT_MS)
    await this.#checkBehindTransaction(this.#uncheckedEnd)
    const { startOffset } = index.path
    const { partition, committedEnd: endOffset } = index.partition
    const { appliedEnd: indexedOffset = startOffset, misplacedOffset = -1 } = index.rows?.checkpoint ?? {}
    const offsets = { partition, startOffset, indexedOffset, endOffset }
    if (misplacedOffset >= startOffset) {
      return {
        ...offsets,
        state: 'misplaced',
        detail: `the key at offset ${misplacedOffset} belongs in another partition`,
      }
    }
    if (index.failure !== null) return { ...offsets, state: 'failed', detail: index.failure }
    const isChecked = Math.max(indexedOffset, this.#checkedEnd) >= this.#uncheckedEnd
    const state = index.rows === null ? 'verifying' : isChecked ? 'ready' : 'building'
    const isBlocked = index.lag === 0 && indexedOffset < Math.min(endOffset, this.#uncheckedEnd)
    return { ...offsets, state, detail: isBlocked ? `a transaction is open at offset ${indexedOffset}` : '' }
  }

  /** The index stops at an open transaction, for which the topic's other partitions must not wait. */
  async #checkBehindTransaction(endOffset: number): Promise<void> {
    const { partition, path, rows, lag } = this.index
    if (rows === null || lag > 0) return
    const { builds, clock } = this.#context
    const untilMs = clock.monotonicMs() + STATUS_WAIT_MS
    let offset = Math.max(rows.checkpoint.appliedEnd, this.#checkedEnd)
    let isPlaced = true
    const check = ({ key }: LogRecord): boolean => {
      isPlaced = key === null || partitionForKey(key, path.partitionCount) === partition.partition
      return isPlaced
    }
    while (offset < Math.min(endOffset, partition.committedEnd) && clock.monotonicMs() < untilMs) {
      offset = await builds.run(partition, offset, () => visitBatch(partition, offset, check))
      if (!isPlaced) return
      this.#checkedEnd = Math.max(this.#checkedEnd, offset)
    }
  }

  #queryOf(key: Buffer): KeyQuery {
    return { key, fingerprint: keyFingerprint(key), leaderEpoch: this.index.path.assertLeading() }
  }

  #produce({ batch, timeoutMs }: KeyAppend, precondition?: () => StratalogError | null): Promise<ProduceOutcome> {
    const options = { acks: 'all', timeoutMs, isEncoderTrusted: true, isSentAlone: true, precondition } as const
    return new Promise((resolve) => this.index.partition.produce(batch, options, resolve))
  }

  /** The version at the end of the log. `stored` was read while `seen` or a later record was the last proposal. */
  #currentVersion(
    query: KeyQuery,
    watch: KeyWatch,
    seen: ProposedRecord | null,
    stored: LogRecord | null,
  ): KeyVersion | StratalogError {
    const { path, partition } = this.index
    const { last } = watch
    if (watch.isStale || partition.bounds().leaderEpoch !== query.leaderEpoch) {
      return this.#error('KEY_INDEX_NOT_READY', 'records that are not indexed yet have arrived')
    }
    if (last !== seen && last?.isTransactional)
      return this.#error('CONCURRENT_TRANSACTIONS', 'a transaction has written the key')
    const current =
      last?.isTransactional === false ? last : stored && { offset: stored.offset, isTombstone: stored.value === null }
    return current === null || current.isTombstone || current.offset < path.startOffset ? 'absent' : current.offset
  }

  #compare(
    { condition, attemptId, isRetry }: KeyAppend,
    version: KeyVersion,
    leaderEpoch: number,
  ): StratalogError | null {
    const earlier = attemptId === null ? undefined : this.#conflicts.get(attemptId, leaderEpoch)
    const holds = condition === 'present' ? version !== 'absent' : condition === version
    if (holds && earlier === undefined) return null
    const current = earlier ?? version
    if (isRetry && attemptId !== null) this.#conflicts.add(attemptId, leaderEpoch, current)
    const describe = (each: KeyCondition | null): string =>
      typeof each === 'number' ? `at version ${each}` : `${each}`
    return this.#error('VERSION_CONFLICT', `the key is ${describe(current)}, not ${describe(condition)}`, {
      currentVersion: String(current),
    })
  }

  /** Requests that arrive together share one confirmation, which begins after all of them. */
  #confirmLeadership(): Promise<void> | null {
    if (this.index.path.isSoleVoter) return null
    this.#nextConfirmation ??= Promise.resolve().then(() => {
      this.#nextConfirmation = null
      return this.index.partition.leadership().confirmLeadership()
    })
    return this.#nextConfirmation
  }

  #error(code: StratalogError['code'], text: string, metadata: Record<string, string> = {}): StratalogError {
    const { topic, partition } = this.index.partition
    return StratalogError.withoutStack(code, text, { topic, partition, metadata })
  }
}
