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
} from '../applied-position.ts'
import { decodeRecord } from '../consumer-groups/record-codec.ts'
import type { AppliedRecord, GroupRecordStore } from './group-record-store.ts'

/** The replicated state of a GroupCoordinatorPartition. That partition's LogFollower passes it committed batches. */
export class GroupLogState implements ReplicatedState {
  readonly appliesInBulk = true
  readonly #store: GroupRecordStore
  readonly #trimLog: (offset: number) => Promise<void>
  #position: AppliedPosition

  private constructor(store: GroupRecordStore, trimLog: (offset: number) => Promise<void>, position: AppliedPosition) {
    this.#store = store
    this.#trimLog = trimLog
    this.#position = position
  }

  /**
   * Resumes at the stored position, or clears the rows if there is none. Errors: StoreError.
   * @param trimLog removes the log below an offset, and must not reject.
   */
  static async open(store: GroupRecordStore, trimLog: (offset: number) => Promise<void>): Promise<GroupLogState> {
    const position = await store.position()
    if (position === null) await store.clear()
    return new GroupLogState(store, trimLog, position ?? initialAppliedPosition(0))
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
    const { neededFrom } = this.#position
    const applied: AppliedRecord[] = []
    let position = this.#position
    for (const { baseOffset, endOffset, sizeBytes, records } of batches) {
      position = positionAfterBatch(position, endOffset, sizeBytes)
      for (const { key, value } of records) {
        if (key === null) {
          throw new StratalogError('CORRUPT_MESSAGE', `the batch at offset ${baseOffset} has a record without a key`)
        }
        const record = decodeRecord(key, value)
        if (isCheckpointMark(record)) position = positionAfterMark(position, record, baseOffset)
        else applied.push({ record, encoded: { key, value } })
      }
    }
    await this.#store.apply(applied, position)
    this.#position = position
    if (position.neededFrom > neededFrom) await this.#trimLog(position.neededFrom)
  }

  skipTo(offset: number): void {
    this.#position = { ...this.#position, foldedEnd: offset }
  }

  async restartAt(logStartOffset: number): Promise<void> {
    await this.#store.clear()
    this.#position = initialAppliedPosition(logStartOffset)
  }
}
