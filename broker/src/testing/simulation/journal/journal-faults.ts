/**
 * Deletes or corrupts the journal of one disk, and tracks which replicas may have lost records with it.
 *
 * While the broker relies on the destroyed journal, nothing that it promises about a topic's log can be checked.
 * Afterwards its new promises count again, but a replica may lack older batches until it has caught up.
 */
import { JOURNAL_BLOCK_BYTES, JOURNAL_MARKER_FILE } from '@stratalog/proto/segment-files'
import type { Random } from 'raft-ts/testing'
import { type GroupStateRow, hasLostJournal } from '../../../replication/raft-group-state-store.ts'
import { METADATA_GROUP } from '../observed-broker.ts'
import { DATA_DIRECTORY, JOURNAL_PATH } from '../sim-directories.ts'
import type { SimDisk } from '../sim-disk.ts'

export type JournalFaultKind = 'deleted-journal' | 'corrupt-journal'

interface DestroyedJournal {
  readonly id: string
  /** The start of the only frame that is corrupt; null if the whole file is affected. */
  readonly frameStart: number | null
}

export class JournalFaults {
  readonly #disk: SimDisk
  /** The latest generation of each of the disk's replicas, by Raft group. */
  readonly #generations: ReadonlyMap<string, number>
  /** Null unless the broker may still rely on it. */
  #destroyed: DestroyedJournal | null = null
  /** The generation of each replica that may lack batches, by Raft group. */
  readonly #incomplete = new Map<string, number>()

  constructor(disk: SimDisk, generations: ReadonlyMap<string, number>) {
    this.#disk = disk
    this.#generations = generations
  }

  /** Whether the disk has a journal that the broker relies on. */
  get isJournalInUse(): boolean {
    const { journal } = this.#disk
    journal.refresh()
    return journal.id !== null && this.#isRequired(journal.id)
  }

  /** Whether a fault still has an effect. */
  get isActive(): boolean {
    return this.#destroyed !== null || this.recoveringGroups().length > 0
  }

  /** Must be called only if {@link isJournalInUse}. */
  inject(kind: JournalFaultKind, random: Random): void {
    const { fileSystem, journal } = this.#disk
    const id = journal.id!
    // Corruption of the newest frame would look like a torn write.
    const frames = journal.liveFrames.slice(0, -1)
    const frame = kind === 'corrupt-journal' && frames.length > 0 && random.chance(0.6) ? random.pick(frames) : null
    this.#destroyed = { id, frameStart: frame?.start ?? null }
    if (kind === 'deleted-journal') fileSystem.removeDurably(JOURNAL_PATH)
    else if (frame !== null)
      fileSystem.flipBit(JOURNAL_PATH, frame.position + random.below(frame.usedBytes), random.below(8))
    else if (random.chance(0.5))
      fileSystem.truncateDurably(JOURNAL_PATH, random.below(fileSystem.contentOf(JOURNAL_PATH).length))
    // The header has two copies.
    else for (const position of [0, JOURNAL_BLOCK_BYTES / 2]) fileSystem.flipBit(JOURNAL_PATH, position)
  }

  /** Whether the broker takes batches of this group for durable that may be only in the destroyed journal. */
  isMisled(group: string): boolean {
    return this.#destroyed !== null && group !== METADATA_GROUP
  }

  /** Whether this generation of the replica may lack batches that it has acknowledged. */
  mayLackBatches(group: string, generation: number): boolean {
    return this.isMisled(group) || generation <= (this.#incomplete.get(group) ?? -1)
  }

  /** The groups whose replica on the disk has yet to catch up. */
  recoveringGroups(): string[] {
    return [...this.#incomplete.keys()].filter((group) => hasLostJournal(this.#rowOfIncomplete(group)))
  }

  /** Ends the effects that the broker has dealt with. Call it after each of its events. */
  update(): void {
    for (const group of this.#incomplete.keys()) {
      const row = this.#rowOfIncomplete(group)
      if (row === null || hasLostJournal(row)) continue
      this.#incomplete.delete(group)
      this.#disk.journalCoverage.recoveredReplicas++
    }
    if (this.#destroyed !== null && !this.#isReliedOn(this.#destroyed)) this.expectLossRecorded()
  }

  /** From now on, only replicas that the broker has marked may lack batches. Call it when the broker has started. */
  expectLossRecorded(): void {
    if (this.#destroyed === null) return
    this.#destroyed = null
    for (const [group, generation] of this.#generations) {
      // A replica without the mark claims to be complete, and is checked as such.
      const row = this.#disk.durableRow(group)
      if (group !== METADATA_GROUP && (row?.generation !== generation || hasLostJournal(row)))
        this.#incomplete.set(group, generation)
    }
  }

  /** Null if the replica was removed or replaced before it had caught up. */
  #rowOfIncomplete(group: string): GroupStateRow | null {
    const generation = this.#incomplete.get(group)
    const row = this.#generations.get(group) === generation ? this.#disk.durableRow(group) : null
    return row?.generation === generation ? row : null
  }

  #isReliedOn({ id, frameStart }: DestroyedJournal): boolean {
    const liveStart = this.#disk.journal.liveFrames.at(-1)?.liveStart ?? 0
    return this.#isRequired(id) && (frameStart === null || frameStart >= liveStart)
  }

  #isRequired(id: string): boolean {
    return this.#disk.fileSystem.inode(`${DATA_DIRECTORY}/${JOURNAL_MARKER_FILE}`)?.content.includes(id) === true
  }
}
