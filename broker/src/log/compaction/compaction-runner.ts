/** Runs the compaction rounds of one log, one at a time, and aborts the running round on request. */
import { invariant } from '@stratalog/proto'
import type { Checkpointer } from '../checkpointer.ts'
import type { LogCore } from '../log-core.ts'
import { LogClosedError } from '../log-errors.ts'
import type { LogReader } from '../log-reader.ts'
import type { LogWriter } from '../log-writer.ts'
import { Compaction, type CompactionReport, type CompactionRound } from './compaction.ts'

export class CompactionRunner {
  readonly #core: LogCore
  readonly #checkpointer: Checkpointer
  readonly #writer: LogWriter
  readonly #reader: LogReader
  #running: { readonly compaction: Compaction; readonly settled: Promise<unknown> } | null = null

  constructor(core: LogCore, checkpointer: Checkpointer, writer: LogWriter, reader: LogReader) {
    this.#core = core
    this.#checkpointer = checkpointer
    this.#writer = writer
    this.#reader = reader
  }

  /** Runs one round; see PartitionLog.compact. */
  async run(round: CompactionRound): Promise<CompactionReport> {
    const core = this.#core
    invariant(this.#running === null, 'two concurrent rounds of compaction')
    core.assertReadable()
    if (core.isClosing) throw new LogClosedError(core.directory)
    const compaction = new Compaction(core, this.#checkpointer, this.#writer, this.#reader, round)
    const report = compaction.run()
    this.#running = { compaction, settled: report.catch(() => undefined) }
    try {
      return await report
    } finally {
      this.#running = null
    }
  }

  /** Makes the running round, if any, fail with LOG_CLOSED. */
  abort(): void {
    this.#running?.compaction.abort()
  }

  /** Aborts the running round and waits until it has settled. */
  async stop(): Promise<void> {
    this.abort()
    await this.#running?.settled
  }
}
