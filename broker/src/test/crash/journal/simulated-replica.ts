/** Changes one log at random, as its replica would, and tracks the states in which a crash may leave it. */
import { toOffset } from '@stratalog/proto'
import { InlineCompactionEngine } from '../../../log/compaction/compaction-work.ts'
import type { LogConfig } from '../../../log/log-config.ts'
import { LogDiskFullError, LogIoError } from '../../../log/log-errors.ts'
import type { PartitionLog } from '../../../log/partition-log.ts'
import { sleepOn } from '../../../runtime/clock.ts'
import { shortageOf } from '../../../storage/file-system.ts'
import { keyedBatch } from '../../../testing/batches.ts'
import { COMPACTION_CONFIG } from '../../../testing/compacted-log.ts'
import { assertLogIsOneOf, type ExpectedLog, emptyLogAt } from './expected-log.ts'
import { type SimulatedHost, TOPICS_DIRECTORY } from './simulated-host.ts'

/** Few sizes, so that a stale batch often fits the place of a new one. The largest bypasses the journal. */
const VALUE_BYTES = [40, 40, 40, 40, 40, 900, 900, 4200, 5500]
const RETRY_MS = 20

export class SimulatedReplica {
  readonly directory: string
  /** A crash must leave the log in one of these states. The first is the state before the running operation. */
  possible: readonly ExpectedLog[] = [emptyLogAt(0)]
  remainingCount: number
  readonly #config: Partial<LogConfig>
  readonly #random: () => number
  #recordCount = 0
  /** Offsets from here on are being truncated, so their flush makes nothing durable. */
  #truncatingTo = Number.POSITIVE_INFINITY
  /** The log start after the running deletion. */
  #deletingTo: number | null = null

  constructor(name: string, config: Partial<LogConfig>, operationCount: number, random: () => number) {
    this.directory = `${TOPICS_DIRECTORY}/${name}`
    this.remainingCount = operationCount
    this.#config = config
    this.#random = random
  }

  /** Runs the remaining operations and closes the log. If the host crashes, it never resolves. */
  async run(host: SimulatedHost): Promise<void> {
    this.#deletingTo = null
    let log = await this.#open(host, false)
    while (this.remainingCount > 0) {
      this.remainingCount--
      await sleepOn(host.clock, this.#below(8))
      try {
        log = await this.#change(host, log)
      } catch (error) {
        if (!(error instanceof LogIoError || error instanceof LogDiskFullError)) throw error
        // An operation that has failed halfway leaves its result open until the log is recovered.
        if (this.possible.length > 1 || log.state.kind === 'failed') log = await this.#reopen(host, log)
      }
    }
    await log.close()
  }

  async #change(host: SimulatedHost, log: PartitionLog): Promise<PartitionLog> {
    const choice = this.#below(100)
    if (log.state.kind === 'failed' || choice < 3) return await this.#reopen(host, log)
    if (choice < 6) return await this.#recreate(host, log)
    if (choice < 8) await this.#reset(log)
    else if (choice < 16) await this.#truncate(log)
    else if (choice < 19) await this.#whileAppending(host, log, log.roll())
    else if (choice < 23) await this.#checkpoint(host, log)
    else if (choice < 27) await this.#deleteOldest(host, log)
    else if (choice < 31) await this.#compact(log)
    else await this.#append(log)
    return log
  }

  async #append(log: PartitionLog): Promise<void> {
    for (let count = 1 + this.#below(2); count > 0; count--) {
      const value = String(this.#recordCount++).padEnd(VALUE_BYTES[this.#below(VALUE_BYTES.length)]!)
      const record = { offset: log.logEndOffset, key: `k${this.#below(3)}`, value }
      log.append([keyedBatch({ baseOffset: record.offset, records: [record] })])
      this.#update(({ records }) => ({ records: [...records, record] }))
    }
    const flushed = log.flush().then((durableEnd) => {
      if (this.#config.flushPolicy !== 'replicated') this.#onDurable(durableEnd)
    })
    // The next operation sometimes begins while the flush is in flight.
    if (this.#below(4) === 0) flushed.catch(() => undefined)
    else await flushed
  }

  async #truncate(log: PartitionLog): Promise<void> {
    const end = Math.max(log.localStartOffset, log.cleanedEnd, log.logEndOffset - 1 - this.#below(3))
    this.#truncatingTo = end
    this.#update(({ durableEnd }) => ({ durableEnd: Math.min(durableEnd, end) }))
    await this.#changeTo({ records: this.#expected.records.filter(({ offset }) => offset < end) }, () =>
      log.truncateTo(toOffset(end)),
    )
    this.#truncatingTo = Number.POSITIVE_INFINITY
  }

  async #reset(log: PartitionLog): Promise<void> {
    // The active segment's name is sometimes used again.
    const offset = this.#below(2) === 0 ? log.segments.at(-1)!.baseOffset : toOffset(log.logEndOffset + 5)
    await this.#changeTo(emptyLogAt(offset), () => log.resetTo(offset, null))
  }

  async #deleteOldest(host: SimulatedHost, log: PartitionLog): Promise<void> {
    const startOffset = toOffset(Math.max(log.localStartOffset, log.cleanedEnd, log.flushedEndOffset - this.#below(6)))
    if (startOffset > log.flushedEndOffset) return
    this.#deletingTo = startOffset
    await this.#changeTo({ startOffset }, () => this.#whileAppending(host, log, log.deleteTo(startOffset))).finally(
      () => {
        this.#deletingTo = null
      },
    )
  }

  async #whileAppending({ clock }: SimulatedHost, log: PartitionLog, maintenance: Promise<unknown>): Promise<void> {
    const appends = async (): Promise<void> => {
      for (let count = this.#below(3); count > 0; count--) {
        await sleepOn(clock, this.#below(4))
        await this.#append(log)
      }
    }
    for (const result of await Promise.allSettled([maintenance, appends()])) {
      if (result.status === 'rejected') throw result.reason
    }
  }

  /** The checkpoint sometimes fails after its rename, which leaves the log's token unknown. */
  async #checkpoint({ disk }: SimulatedHost, log: PartitionLog): Promise<void> {
    await log.sync()
    if (this.#below(2) === 0) disk.shouldFail = (_operation, path) => path === this.directory && 'ENOSPC'
    await log.checkpoint().finally(() => {
      disk.shouldFail = null
    })
  }

  async #compact(log: PartitionLog): Promise<void> {
    await log.roll()
    const end = log.flushedEndOffset
    this.possible = [this.#expected, { ...this.#expected, compactingEnd: end }]
    const round = compactAndMerge(log)
    await round.catch((error: unknown) => {
      throw shortageOf(error) === null ? error : new LogDiskFullError(this.directory, error)
    })
    this.possible = [await assertLogIsOneOf(log, this.possible)]
  }

  async #recreate(host: SimulatedHost, log: PartitionLog): Promise<PartitionLog> {
    await this.#changeTo(emptyLogAt(0), async () => {
      await log.delete()
      await host.disk.syncDirectory(TOPICS_DIRECTORY)
    })
    return await this.#open(host, false)
  }

  async #reopen(host: SimulatedHost, log: PartitionLog): Promise<PartitionLog> {
    await log.sync()
    const hasFailed = log.state.kind === 'failed'
    await log.close()
    return await this.#open(host, hasFailed)
  }

  /** Retries while the disk fails, and continues from what the log contains. */
  async #open(host: SimulatedHost, dropUnflushed: boolean): Promise<PartitionLog> {
    const listener = { onFlushed: (end: number) => this.#onDurable(end) }
    const knownFlushedEnd = dropUnflushed ? Math.min(...this.possible.map(({ durableEnd }) => durableEnd)) : 0
    for (;;) {
      try {
        const log = await host.open(this.directory, this.#config, { dropUnflushed, knownFlushedEnd, listener })
        this.possible = [await assertLogIsOneOf(log, this.possible)]
        this.#truncatingTo = Number.POSITIVE_INFINITY
        return log
      } catch (error) {
        if (!(error instanceof LogIoError || error instanceof LogDiskFullError)) throw error
        await sleepOn(host.clock, RETRY_MS)
      }
    }
  }

  async #changeTo(change: Partial<ExpectedLog>, operation: () => Promise<unknown>): Promise<void> {
    this.possible = [this.#expected, { ...this.#expected, ...change }]
    await operation()
    this.possible = [{ ...this.#expected, ...change }]
  }

  get #expected(): ExpectedLog {
    return this.possible[0]!
  }

  #onDurable(end: number): void {
    const durableEnd = Math.min(end, this.#truncatingTo)
    if (durableEnd > this.#expected.durableEnd) this.#update(() => ({ durableEnd, unconfirmed: [] }))
  }

  #update(change: (expected: ExpectedLog) => Partial<ExpectedLog>): void {
    this.possible = this.possible.with(0, { ...this.#expected, ...change(this.#expected) })
    if (this.#deletingTo !== null)
      this.possible = [this.#expected, { ...this.#expected, startOffset: this.#deletingTo }]
  }

  #below(count: number): number {
    return Math.floor(this.#random() * count)
  }
}

/** Compacts the flushed part of the log. */
export function compactAndMerge(log: PartitionLog): Promise<unknown> {
  const end = log.flushedEndOffset
  return log.compact({
    engine: new InlineCompactionEngine(),
    config: COMPACTION_CONFIG,
    committedEnd: end,
    replicatedEnd: end,
    trackedBaseOffsets: null,
    mergesSegments: true,
    mapBytesMax: 4096,
    throttle: async () => undefined,
    isReplicated: () => true,
  })
}
