/**
 * The one loop that commits the writes of all partitions of a broker. Its unit of work is the *round*: all that has
 * arrived in one turn of the event loop.
 *
 * ```
 *  requests, peers' messages ──> groups are ready ─┐   ┌─ flushed logs acknowledge <── the frame is durable
 *                                                  v   v                                      ^
 *                     drain: send messages, respond, append to the logs                       │
 *                     write: each log to its segment, and all of them to one frame of the journal
 * ```
 * The two halves are separate tasks, so that the responses of the first leave before the second begins. No participant
 * waits for I/O here: one that has to leaves the loop, and asks for another round when it is done.
 */

/** A Raft group with a Ready to handle. */
export interface ReadyGroup {
  drain(): void
}

export interface RoundLog {
  /** Writes and flushes what it can without waiting. Returns the bytes that it wrote on this thread. */
  advance(): number
  /** Tells those who wait how far the log is flushed. */
  acknowledge(): void
}

/** The journal's next frame. */
export interface RoundFrame {
  write(): void
}

export interface CommitLoopOptions {
  /** Runs a task at the end of this turn of the event loop. Default: as a microtask. */
  readonly defer?: ((task: () => void) => void) | undefined
  /** Sends the messages that the groups have queued. */
  readonly flushMessages?: () => void
}

/** Limits on the segment writes of a round, so that it delays no heartbeat. The other logs follow in the next one. */
const ROUND_BYTES_MAX = 1024 * 1024
const ROUND_LOGS_MAX = 1024

export class CommitLoop {
  readonly #defer: (task: () => void) => void
  readonly #flushMessages: (() => void) | undefined
  #flushedLogs: RoundLog[] = []
  #readyGroups: ReadyGroup[] = []
  #dirtyLogs: RoundLog[] = []
  #frame: RoundFrame | null = null
  /** Set until the end of the round, which schedules the next one if there is more to do. */
  #isScheduled = false

  constructor({ defer = queueMicrotask, flushMessages }: CommitLoopOptions = {}) {
    this.#defer = defer
    this.#flushMessages = flushMessages
  }

  markReady(group: ReadyGroup): void {
    this.#readyGroups.push(group)
    this.#scheduleRound()
  }

  markFlushed(log: RoundLog): void {
    this.#flushedLogs.push(log)
    this.#scheduleRound()
  }

  markDirty(log: RoundLog): void {
    this.#dirtyLogs.push(log)
    this.#scheduleRound()
  }

  /** Writes the journal's frame once the logs of the round have added their entries. */
  markFrameDue(frame: RoundFrame): void {
    this.#frame = frame
    this.#scheduleRound()
  }

  #scheduleRound(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#defer(this.#drain)
    this.#defer(this.#write)
  }

  readonly #drain = (): void => {
    const flushedLogs = this.#flushedLogs
    this.#flushedLogs = []
    for (const log of flushedLogs) log.acknowledge()
    const groups = this.#readyGroups
    this.#readyGroups = []
    for (const group of groups) group.drain()
    this.#flushMessages?.()
  }

  readonly #write = (): void => {
    const logs = this.#dirtyLogs
    let count = 0
    for (let bytes = 0; count < logs.length && count < ROUND_LOGS_MAX && bytes < ROUND_BYTES_MAX; count++)
      bytes += logs[count]!.advance()
    this.#dirtyLogs = logs.slice(count)
    const frame = this.#frame
    this.#frame = null
    frame?.write()
    this.#isScheduled = false
    if (this.#flushedLogs.length + this.#readyGroups.length + this.#dirtyLogs.length > 0) this.#scheduleRound()
  }
}
