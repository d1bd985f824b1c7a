/**
 * The *surplus* of one partition: unfinished jobs below the ledger's cursor that were never delivered, and wait behind
 * other jobs of their key. Such a job takes one bit. Its key is not stored, but each page has a Bloom filter of its keys.
 */
import { DeadlineQueue } from '../consumer-groups/deadline-queue.ts'
import { OFFSETS_PER_QUEUE_PAGE, pageOf, type UnfinishedJob } from '../consumer-groups/group-records.ts'
import { SURPLUS_SPAN, surplusEntry, surplusKeyMask, surplusOffsets } from './stored-job.ts'

interface Page {
  readonly number: number
  /** One bit for each offset. */
  readonly words: number[]
  count: number
  keyMask: number
  /** When its jobs must be read again, because some may have expired or may no longer match the group's bindings. */
  deadlineMs: number
}

export class SurplusJobs {
  count = 0
  readonly #pages = new Map<number, Page>()
  readonly #checks = new DeadlineQueue<Page>()

  /** The lowest offset; Infinity if there is none. */
  get firstOffset(): number {
    let first = Number.POSITIVE_INFINITY
    for (const number of this.#pages.keys()) first = Math.min(first, number)
    return this.offsetsOn(first)[0] ?? Number.POSITIVE_INFINITY
  }

  /** A Bloom filter of the keys of all jobs. */
  get keyMask(): number {
    let mask = 0
    for (const { keyMask } of this.#pages.values()) mask |= keyMask
    return mask
  }

  /** When {@link takeCheck} has a page next; Infinity = never. */
  get nextCheckMs(): number {
    return this.#checks.nextMs ?? Number.POSITIVE_INFINITY
  }

  pageNumbers(): Iterable<number> {
    return this.#pages.keys()
  }

  has(offset: number): boolean {
    const word = this.#pages.get(pageOf(offset))?.words[wordOf(offset)] ?? 0
    return (word & bitOf(offset)) !== 0
  }

  add(offset: number, keyMask: number): void {
    const number = pageOf(offset)
    let page = this.#pages.get(number)
    if (page === undefined) {
      const words = new Array<number>(OFFSETS_PER_QUEUE_PAGE / SURPLUS_SPAN).fill(0)
      page = { number, words, count: 0, keyMask: 0, deadlineMs: Number.POSITIVE_INFINITY }
      this.#pages.set(number, page)
    }
    page.words[wordOf(offset)]! |= bitOf(offset)
    page.keyMask |= keyMask
    page.count++
    this.count++
  }

  /** The job must exist. */
  delete(offset: number): void {
    const page = this.#pages.get(pageOf(offset))!
    page.words[wordOf(offset)]! &= ~bitOf(offset)
    this.count--
    if (--page.count > 0) return
    this.#pages.delete(page.number)
    this.#checks.remove(page)
  }

  /** In ascending order. */
  offsetsOn(number: number): number[] {
    return this.storedOn(number, Number.POSITIVE_INFINITY).flatMap(surplusOffsets)
  }

  /** The stored form of the page's jobs below `endOffset`. */
  storedOn(number: number, endOffset: number): UnfinishedJob[] {
    const page = this.#pages.get(number)
    const entries: UnfinishedJob[] = []
    for (const [index, word] of page?.words.entries() ?? []) {
      const offset = number * OFFSETS_PER_QUEUE_PAGE + index * SURPLUS_SPAN
      const bits = endOffset - offset >= SURPLUS_SPAN ? word : word & (2 ** Math.max(0, endOffset - offset) - 1)
      if (bits !== 0) entries.push(surplusEntry(offset, bits, page!.keyMask))
    }
    return entries
  }

  /**
   * Adds the jobs of a stored entry that lie below `endOffset`.
   * @returns whether all of them do.
   */
  restore(entry: UnfinishedJob, endOffset: number): boolean {
    const offsets = surplusOffsets(entry)
    for (const offset of offsets) if (offset < endOffset) this.add(offset, surplusKeyMask(entry))
    return offsets.at(-1)! < endOffset
  }

  /** Schedules a check of a page no later than `atMs`. */
  checkBy(number: number, atMs: number): void {
    const page = this.#pages.get(number)
    if (page === undefined || atMs >= page.deadlineMs) return
    page.deadlineMs = atMs
    this.#checks.schedule(page)
  }

  /** Returns the offsets of a page whose check is due, if there is one. */
  takeCheck(nowMs: number): readonly number[] {
    const page = this.nextCheckMs <= nowMs ? this.#checks.next : undefined
    if (page === undefined) return []
    page.deadlineMs = Number.POSITIVE_INFINITY
    this.#checks.remove(page)
    return this.offsetsOn(page.number)
  }
}

function wordOf(offset: number): number {
  return Math.floor((offset % OFFSETS_PER_QUEUE_PAGE) / SURPLUS_SPAN)
}

function bitOf(offset: number): number {
  return 1 << (offset % SURPLUS_SPAN)
}
