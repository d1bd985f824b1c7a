/**
 * Applies the committed records of the metadata log to the store and the image, on every broker.
 *
 * ```
 *  committed batch ─> new image ─> store (rows and offset, one synced write) ─> image ─┬─> listeners
 *                                                                                      └─> subscriber
 * ```
 * Invariant: a batch is applied atomically, and `image` shows only durable state.
 * Applying a change does not wait for the subscriber, which opens the replicas. Opening thousands of partitions takes a
 * minute or two, and meanwhile brokers must register and producers must get ids.
 * If a record cannot be read or stored, applying stops and `onFailed` is called. The broker must then stop, because its
 * image would be wrong.
 */
import { invariant, isStratalogError, type StratalogError } from '@stratalog/proto'
import { RecordBatchBuilder } from '@stratalog/proto/records'
import { type DecodedBatch, decodeBatches, LogFollower, type ReplicatedState } from '../replication/log-follower.ts'
import type { LogRead, PendingAppend, ReplicatedLog } from '../replication/replicated-log.ts'
import { Listeners } from '../runtime/listeners.ts'
import type { StoreOperation } from '../storage/key-value-store.ts'
import { replayCommitted } from './committed-records.ts'
import { decodeMetadataRecord, encodeMetadataRecord } from './metadata-codec.ts'
import { MetadataError } from './metadata-error.ts'
import type { MetadataImage } from './metadata-image.ts'
import type { MetadataRecord } from './metadata-records.ts'
import { checkFeatureLevel } from './metadata-rows.ts'
import type { MetadataStore } from './metadata-store.ts'

/** A record to append. Its time and user are stored alongside it and do not affect how it is applied. */
export interface AttributedRecord {
  readonly value: Buffer
  /** The requesting user; null for internal or unauthenticated changes. */
  readonly user: string | null
}

export const USER_HEADER = 'user'

/** A change that has become durable. */
export interface MetadataChange {
  readonly before: MetadataImage
  readonly after: MetadataImage
  readonly records: readonly MetadataRecord[]
}

/**
 * Opens and removes replicas according to the metadata. `start` and `apply` reject only with errors that are fatal to
 * the broker.
 */
export interface MetadataSubscriber {
  /** Called with the current image. Later changes go to `apply` without waiting for this call. */
  start(image: MetadataImage): Promise<void>
  /** Called for each change. The next call may come before the previous one has resolved. */
  apply(change: MetadataChange): Promise<void>
  /** Resolves when all changes so far are applied to the named topic. */
  whenTopicApplied(topic: string): Promise<void>
}

export interface MetadataLogOptions {
  readonly log: ReplicatedLog
  readonly store: MetadataStore
  /** Returns operations to store atomically with the records, such as rows that name directories to remove. */
  readonly extraWrites?: (records: readonly MetadataRecord[], before: MetadataImage) => readonly StoreOperation[]
  /** Returns the error that currently delays storing changes, or null. Default: always null. */
  readonly storeFault?: () => StratalogError | null
  /** Called for each committed command that was skipped; see committed-records.ts. */
  readonly onContradiction?: (contradiction: string) => void
  /** Called once, with a MetadataError, StoreError or InvariantError. The broker must then stop. */
  readonly onFailed: (error: unknown) => void
}

/** This broker's view of the metadata log. Each broker has one instance. */
export class MetadataLog implements ReplicatedState {
  readonly #options: MetadataLogOptions
  readonly #follower: LogFollower
  readonly #changeListeners = new Set<(change: MetadataChange) => void>()
  readonly #advanceListeners = new Listeners()
  #image: MetadataImage
  #subscriber: MetadataSubscriber | null = null

  private constructor(options: MetadataLogOptions, image: MetadataImage) {
    this.#options = options
    this.#image = image
    this.#follower = new LogFollower(options.log, this, {
      onAdvance: () => this.#onAdvance(),
      onFailed: (error) => options.onFailed(this.#asMetadataError(error)),
    })
  }

  /** Loads the stored image and begins to apply the log. Errors: MetadataError for unreadable rows; StoreError. */
  static async open(options: MetadataLogOptions): Promise<MetadataLog> {
    const metadataLog = new MetadataLog(options, await options.store.load())
    metadataLog.#follower.start()
    return metadataLog
  }

  /** The cluster metadata that this broker has applied so far. */
  get image(): MetadataImage {
    return this.#image
  }

  /**
   * The reason why applying has stopped: STORAGE_ERROR after a failure, SHUTTING_DOWN after {@link close}; otherwise
   * null.
   */
  get stoppedBy(): StratalogError | null {
    return this.#follower.stoppedBy
  }

  /** Whether this broker leads the metadata quorum. */
  get isLeader(): boolean {
    return this.stoppedBy === null && this.#follower.log.isLeader
  }

  /** The error that currently prevents storing changes, or null. */
  get storeFault(): StratalogError | null {
    return this.#options.storeFault?.() ?? null
  }

  /** The broker id of the metadata quorum's leader; null while no leader is known. */
  get leaderId(): number | null {
    return this.#follower.log.leaderId
  }

  get leaderEpoch(): number {
    return this.#follower.log.leaderEpoch
  }

  /** End of this broker's replica of the log, committed or not. */
  get logEndOffset(): number {
    return this.#follower.log.logEndOffset
  }

  /** Calls `listener` after each change, once it is durable. Returns the unsubscribe function. */
  onChange(listener: (change: MetadataChange) => void): () => void {
    this.#changeListeners.add(listener)
    return () => this.#changeListeners.delete(listener)
  }

  /**
   * Calls `listener` synchronously when the image has changed, or when the leader may have changed. Returns the
   * unsubscribe function.
   */
  onAdvance(listener: () => void): () => void {
    return this.#advanceListeners.add(listener)
  }

  /**
   * Attaches the subscriber, starting with the current image. Resolves when it has started.
   *
   * Call it only once the image contains this broker's registration. Otherwise a broker that lost its storage could
   * open replicas that later records declare lost.
   */
  async subscribe(subscriber: MetadataSubscriber): Promise<void> {
    invariant(this.#subscriber === null, 'the metadata log already has a subscriber')
    let started = Promise.resolve()
    await this.#follower.pauseFor(async () => {
      this.#subscriber = subscriber
      started = subscriber.start(this.#image)
    })
    await started
  }

  /** Resolves when the log below `offset` is applied. Rejects with {@link stoppedBy} if applying stops first. */
  whenApplied(offset: number): Promise<void> {
    return this.#follower.whenApplied(offset)
  }

  /**
   * Resolves when this broker's replicas of the topic match the current image; immediately if there is no subscriber.
   */
  async whenTopicApplied(topic: string): Promise<void> {
    await this.#subscriber?.whenTopicApplied(topic)
  }

  /**
   * Proposes records as one atomic batch. Only on the leader.
   * @param nowMs the records' timestamp, in ms since 1970.
   */
  append(records: readonly AttributedRecord[], nowMs: number): PendingAppend {
    const builder = new RecordBatchBuilder({ codec: 'none' })
    for (const { value, user } of records) {
      const headers = user === null ? [] : [{ key: USER_HEADER, value: Buffer.from(user) }]
      builder.append({ key: null, value, headers, timestamp: nowMs })
    }
    return this.#follower.log.append(builder.buildSync())
  }

  /** See {@link ReplicatedLog.confirmLeadership}. */
  confirmLeadership(confirmed: () => void): void {
    this.#follower.log.confirmLeadership(confirmed)
  }

  /** Reads raw batches from `offset` on, for the change history. */
  readRaw(offset: number, maxBytes: number): Promise<LogRead> {
    return this.#follower.log.read(offset, maxBytes)
  }

  /** Reads the whole log, because the image does not show which topics have gained partitions. */
  async grownTopicIds(): Promise<string[]> {
    const topicIds = new Set<string>()
    for (let offset = 0; offset < this.appliedEnd;) {
      const { chunks, nextOffset } = await this.readRaw(offset, 1024 * 1024)
      const records = chunks.flatMap((chunk) => [...decodeBatches(chunk)]).flatMap((batch) => [...decodeRecords(batch)])
      for (const record of records) if (record.type === 'partitions-added') topicIds.add(record.topicId)
      offset = nextOffset
    }
    return [...topicIds]
  }

  /** Switches to a replica that was opened in place of a corrupt one. */
  useLog(log: ReplicatedLog): void {
    this.#follower.start(log)
  }

  /** Stops applying and reports `error` to `onFailed`, for example because the log does not match the store. */
  fail(error: unknown): void {
    this.#follower.fail(error)
  }

  /** Stops applying, and resolves when the write in flight is complete. */
  close(): Promise<void> {
    return this.#follower.close()
  }

  // The following public members implement ReplicatedState for the LogFollower.

  get appliedEnd(): number {
    return this.#image.metadataOffset
  }

  /** Until there is a subscriber, batches are combined, so that replaying a long log needs few synced writes. */
  get appliesInBulk(): boolean {
    return this.#subscriber === null
  }

  async apply(batches: readonly DecodedBatch[]): Promise<void> {
    const before = this.#image
    const committed = batches.flatMap((batch) => [...decodeRecords(batch)])
    const { endOffset } = batches.at(-1)!
    invariant(endOffset >= before.metadataOffset + committed.length, 'batches must arrive in log order')
    const { image: after, records, contradictions } = replayCommitted(before, committed, endOffset)
    await this.#options.store.apply(before, after, this.#options.extraWrites?.(records, before))
    this.#image = after
    for (const contradiction of contradictions) this.#options.onContradiction?.(contradiction)
    const change: MetadataChange = { before, after, records }
    this.#subscriber?.apply(change).catch((error: unknown) => this.fail(error))
    for (const listener of this.#changeListeners) listener(change)
  }

  skipTo(metadataOffset: number): void {
    this.#image = { ...this.#image, metadataOffset }
  }

  #onAdvance(): void {
    const { failure } = this.#follower.log
    if (failure?.code === 'STORAGE_ERROR') {
      this.fail(new MetadataError('METADATA_STORAGE_FAILED', 'the metadata log has failed', { cause: failure }))
    }
    this.#advanceListeners.notify()
  }

  /** Converts errors of the underlying log to metadata errors, whose code and hint guide operators. */
  #asMetadataError(error: unknown): unknown {
    if (!isStratalogError(error)) return error
    const { code, message } = error
    if (code === 'CORRUPT_MESSAGE') {
      return new MetadataError('METADATA_CORRUPT', `the metadata log is corrupt: ${message}`, { cause: error })
    }
    if (code !== 'OFFSET_OUT_OF_RANGE') {
      return new MetadataError('METADATA_STORAGE_FAILED', 'the metadata log cannot be read', { cause: error })
    }
    const text = `the metadata is known up to offset ${this.appliedEnd}, which this broker's log does not hold: ${message}`
    return new MetadataError('METADATA_LOG_MISMATCH', text, { cause: error })
  }
}

/** Errors: MetadataError. */
export function* decodeRecords({
  baseOffset,
  records,
}: Pick<DecodedBatch, 'baseOffset' | 'records'>): Generator<MetadataRecord> {
  const where = `the metadata log at offset ${baseOffset}`
  for (const { value } of records) {
    if (value === null) throw new MetadataError('METADATA_CORRUPT', `${where} holds a record without a value`)
    const record = decodeMetadataRecord(value, where)
    // Check the level immediately, because the following records may be from a later release.
    if ('featureLevel' in record) checkFeatureLevel(record.featureLevel)
    yield record
  }
}

/** Encodes each record as the value of one record in a batch. */
export function encodeRecords(records: readonly MetadataRecord[]): Buffer[] {
  return records.map(encodeMetadataRecord)
}
