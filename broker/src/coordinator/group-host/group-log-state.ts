/**
 * Applies the committed records of a coordinator partition to rows of the key-value store, on every replica.
 *
 * A checkpoint is a copy of all live records, written to the log between a begin mark and an end mark. The log is
 * trimmed below the last complete checkpoint. A replica that was offline during the trim discards its rows and replays
 * from the new log start. That is where the checkpoint begins, so the rows are complete again once the checkpoint's end
 * mark is applied.
 */
import { StratalogError } from '@stratalog/proto'
import type { DecodedBatch, ReplicatedState } from '../../replication/log-follower.ts'
import {
  type AppliedPosition,
  initialAppliedPosition,
  isCheckpointMark,
  positionAfterBatch,
  positionAfterMark,
  positionAfterRemoval,
} from '../applied-position.ts'
import { decodeRecord } from '../consumer-groups/record-codec.ts'
import type { AppliedRecord, GroupRecordStore } from './group-record-store.ts'

export interface GroupLogEffects {
  readonly nowMs: () => number
  /** Removes the log below an offset. Must not reject. */
  readonly trimLog: (offset: number) => Promise<void>
  /** Called after a checkpoint that has dropped removed jobs from the log. */
  readonly onErased: () => void
}

/** The replicated state of a GroupCoordinatorPartition. That partition's LogFollower passes it committed batches. */
export class GroupLogState implements ReplicatedState {
  readonly appliesInBulk = true
  readonly #store: GroupRecordStore
  readonly #effects: GroupLogEffects
  #position: AppliedPosition

  private constructor(store: GroupRecordStore, effects: GroupLogEffects, position: AppliedPosition) {
    this.#store = store
    this.#effects = effects
    this.#position = position
  }

  /** Resumes at the stored position, or clears the rows if there is none. Errors: StoreError. */
  static async open(store: GroupRecordStore, effects: GroupLogEffects): Promise<GroupLogState> {
    const stored = await store.position()
    if (stored === null) await store.clear()
    const position = stored ?? initialAppliedPosition(0)
    const isKnown = position.erasure !== undefined
    return new GroupLogState(store, effects, isKnown ? position : positionAfterRemoval(position, effects.nowMs()))
  }

  get position(): AppliedPosition {
    return this.#position
  }

  /** The offset up to which the log is applied (exclusive). The stored position calls it `foldedEnd`. */
  get appliedEnd(): number {
    return this.#position.foldedEnd
  }

  async apply(batches: readonly DecodedBatch[]): Promise<void> {
    // `neededFrom` is the start offset of the last complete checkpoint.
    const { neededFrom, erasure } = this.#position
    const { nowMs, trimLog, onErased } = this.#effects
    const applied: AppliedRecord[] = []
    let position = this.#position
    for (const { baseOffset, endOffset, sizeBytes, records } of batches) {
      let removesJob = false
      position = positionAfterBatch(position, endOffset, sizeBytes)
      for (const { key, value } of records) {
        if (key === null) {
          throw new StratalogError('CORRUPT_MESSAGE', `the batch at offset ${baseOffset} has a record without a key`)
        }
        const record = decodeRecord(key, value)
        if (isCheckpointMark(record)) position = positionAfterMark(position, record, baseOffset)
        else applied.push({ record, encoded: { key, value } })
        removesJob ||= value === null && (record.type === 'delayed-job' || record.type === 'job-dispatch')
      }
      if (removesJob) position = positionAfterRemoval(position, nowMs())
    }
    await this.#store.apply(applied, position)
    this.#position = position
    if (position.neededFrom > neededFrom) await trimLog(position.neededFrom)
    if (erasure && position.erasure?.dueMs !== erasure.dueMs) onErased()
  }

  skipTo(offset: number): void {
    this.#position = { ...this.#position, foldedEnd: offset }
  }

  async restartAt(logStartOffset: number): Promise<void> {
    await this.#store.clear()
    this.#position = initialAppliedPosition(logStartOffset)
  }
}
