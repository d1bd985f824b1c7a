/**
 * The log in which the coordinator of a simulated queue stores job states. A *save* is one write to it. Only one save
 * is in flight at a time, and a failover keeps a random prefix of its records.
 *
 * Invariant: the stored offset of a partition's first open job never decreases.
 */
import assert from 'node:assert/strict'
import type { Random } from 'raft-ts/testing'
import type { GroupRecord } from '../../consumer-groups/group-records.ts'
import { GroupShard } from '../../consumer-groups/group-shard.ts'
import type { Result } from '../../consumer-groups/group-types.ts'
import { CONFIG } from '../../consumer-groups/test/shard-fixture.ts'
import { NO_TOPICS } from '../../consumer-groups/topic-catalog.ts'

/** Records being written to the log, and the callbacks that wait for them. */
interface Save {
  readonly records: readonly GroupRecord[]
  readonly callbacks: readonly (() => void)[]
}

export class SimStateLog {
  readonly #topicId: string
  readonly #partitionCount: number
  readonly #committedShard = new GroupShard(CONFIG)
  #currentSave: Save | null = null
  #nextSaveRecords: GroupRecord[] = []
  #nextSaveCallbacks: (() => void)[] = []

  constructor(topicId: string, partitionCount: number) {
    this.#topicId = topicId
    this.#partitionCount = partitionCount
  }

  get isSaving(): boolean {
    return this.#currentSave !== null
  }

  get isNextSaveAwaited(): boolean {
    return this.#nextSaveCallbacks.length > 0
  }

  /** Builds a new coordinator's state from the committed records. */
  loadShard(nowMs: number): GroupShard {
    const shard = new GroupShard(CONFIG)
    for (const record of this.#committedShard.checkpoint()) shard.apply(record)
    shard.becomeLeader(NO_TOPICS, nowMs)
    return shard
  }

  /** Adds the records of a successful request to the next save. */
  addRecords(result: Result<unknown>): void {
    assert.ok('records' in result, String(result))
    this.#nextSaveRecords.push(...result.records)
  }

  afterNextSave(callback: () => void): void {
    this.#nextSaveCallbacks.push(callback)
  }

  beginSave(): void {
    this.#currentSave = { records: this.#nextSaveRecords.splice(0), callbacks: this.#nextSaveCallbacks.splice(0) }
  }

  endSave(): void {
    assert.ok(this.#currentSave !== null)
    this.#commit(this.#currentSave.records)
    for (const callback of this.#currentSave.callbacks) callback()
    this.#currentSave = null
  }

  failOver(random: Random): void {
    const records = this.#currentSave?.records ?? []
    this.#commit(records.slice(0, random.below(records.length + 1)))
    this.#currentSave = null
    this.#nextSaveRecords = []
    this.#nextSaveCallbacks = []
  }

  #commit(records: readonly GroupRecord[]): void {
    for (const record of records) {
      const offsetsBefore = this.#firstOpenOffsets()
      this.#committedShard.apply(record)
      for (const [partition, after] of this.#firstOpenOffsets().entries()) {
        const before = offsetsBefore[partition]!
        assert.ok(after >= before, `the stored offset of the first open job decreased from ${before} to ${after}`)
      }
    }
  }

  #firstOpenOffsets(): readonly number[] {
    const [offsets = []] = this.#committedShard.firstOpenOffsets(this.#topicId, this.#partitionCount)
    return Array.from({ length: this.#partitionCount }, (_, partition) => offsets[partition] ?? 0)
  }
}
