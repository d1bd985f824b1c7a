/**
 * Creates the files of new partitions before their first records arrive.
 *
 * A first write creates a directory and four files, in several rounds of syncs. For a few partitions that takes
 * milliseconds, but a producer that starts on hundreds would wait for a second. A broker with so many partitions that it
 * leaves some dormant prepares none, because most of them may never be written.
 */
import type { PartitionLog } from '../log/partition-log.ts'
import type { Tickable, TickLoop } from '../runtime/tick-loop.ts'

/** The number of unwritten partitions from which they are prepared. */
const LOG_COUNT_MIN = 64
/** They share their syncs. */
const LOGS_PER_TICK = 16

type UnwrittenLog = Pick<PartitionLog, 'prepareFiles'>

export class FilePreparation implements Tickable {
  readonly #ticks: TickLoop
  readonly #isWanted: () => boolean
  #logs: UnwrittenLog[] = []
  #isRunning = false

  constructor(ticks: TickLoop, isWanted: () => boolean) {
    this.#ticks = ticks
    this.#isWanted = isWanted
  }

  add(log: UnwrittenLog): void {
    if (this.#logs.push(log) >= LOG_COUNT_MIN) this.#ticks.add(this)
  }

  tick(): boolean {
    if (!this.#isWanted()) this.#logs = []
    if (!this.#isRunning && this.#logs.length > 0) {
      this.#isRunning = true
      void Promise.all(this.#logs.splice(0, LOGS_PER_TICK).map((log) => log.prepareFiles())).then(() => {
        this.#isRunning = false
      })
    }
    return this.#logs.length > 0
  }
}
