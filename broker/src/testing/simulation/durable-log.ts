/** The batches of a replica that would survive a power loss: those in its segment files, and those in the journal. */
import type { JournalImage } from './journal/journal-image.ts'
import { type BatchInfo, BatchList, LogImage } from './log-image.ts'

export class DurableLog extends BatchList {
  /** The batches that a replay of the journal would write. Call {@link refresh} first. */
  journaled: readonly BatchInfo[] = []
  readonly #files: LogImage
  readonly #journal: JournalImage
  /** The number of leading batches that are known to equal those of the files. */
  #copiedCount = 0
  /** The files' `rebuildCount` to which that number refers. */
  #rebuildCount = 0

  constructor(journal: JournalImage, directory: string) {
    super()
    this.#files = new LogImage(journal.fileSystem, directory, 'durable')
    this.#journal = journal
  }

  /** The base offset of the first segment; 0 when there is none. Call {@link refresh} first. */
  get start(): number {
    return this.#files.start
  }

  /** Whether the segment files alone have fewer batches. Call {@link refresh} first. */
  get dependsOnJournal(): boolean {
    return this.end > this.#files.end
  }

  refresh(): void {
    const files = this.#files
    files.refresh()
    const found = this.#journal.batchesOf(files.directory)
    this.journaled = found?.batches ?? []
    this.#copyFromFiles(found === null ? files.batches.length : files.indexAt(found.batches[0]!.base))
    if (found === null) return
    // The journal comes first, because a power loss may have torn the same batch in its segment.
    const byBase = new Map(found.batches.map((batch) => [batch.base, batch]))
    for (let offset = Math.max(this.end, found.unsealedStart); ; offset = this.end) {
      const batch = byBase.get(offset) ?? files.batchAt(offset)
      if (batch === null) return
      this.batches.push(batch)
    }
  }

  /** Leaves exactly the first `count` batches of the files. */
  #copyFromFiles(count: number): void {
    const { batches, rebuildCount } = this.#files
    this.batches.length = rebuildCount === this.#rebuildCount ? Math.min(this.#copiedCount, count) : 0
    while (this.batches.length < count) this.batches.push(batches[this.batches.length]!)
    this.#copiedCount = count
    this.#rebuildCount = rebuildCount
  }
}
