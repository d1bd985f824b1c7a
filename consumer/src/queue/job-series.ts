/**
 * Commits what the handlers of jobs send together with the ends of their jobs, many in one transaction.
 *
 * Each job is a lane of its own: none waits for another one, and one whose lock is lost takes only its own outputs along.
 */
import type { Outputs, SeriesInput, TransactionOffsets, TransactionSeries } from '@stratalog/producer'
import { type StratalogError, withResolvers } from '@stratalog/proto'
import type { TransactionSource } from '../group/run/run-options.ts'
import type { Job } from './job.ts'

type Series = TransactionSeries<unknown, unknown, JobOutputs>

export interface JobSeriesOptions {
  readonly transactions: TransactionSource<unknown, unknown>
  /** Nothing can be committed any more. */
  readonly onFailed: (error: StratalogError) => void
  /** The run is over: handlers wait for nothing any more. */
  readonly signal: AbortSignal
}

/** Errors: CLIENT_CLOSED of the producer. */
export async function openJobSeries({ transactions, ...options }: JobSeriesOptions): Promise<JobSeries> {
  const series = await transactions.transaction((tx) =>
    tx.series<JobOutputs>({
      ...options,
      offsetsOf: (all) => together(all.map((each) => each.part)),
      onDropped: (outputs) => outputs.settle(false),
      onRefused: (outputs, error) => outputs.refuse(error),
    }),
  )
  return new JobSeries(series)
}

export class JobSeries {
  readonly #series: Series

  constructor(series: Series) {
    this.#series = series
  }

  /** Null while there is room for what further handlers send; otherwise resolves when that may have changed. */
  room(): Promise<void> | null {
    return this.#series.isFull ? this.#series.changed() : null
  }

  begin(job: Job<unknown>): JobOutputs {
    return new JobOutputs(this.#series, job)
  }

  /** To be called when no handler is at work. What is not committed after `timeoutMs` is dropped. */
  end(timeoutMs: number): Promise<void> {
    return this.#series.end(timeoutMs)
  }
}

/** What the handler of one job sends. */
export class JobOutputs {
  readonly #job: Job<unknown>
  readonly #input: SeriesInput<unknown, unknown>
  /** The end of the job. */
  readonly part: TransactionOffsets
  /** For the handler. */
  readonly tx: Outputs<unknown, unknown>
  readonly #ended = withResolvers<boolean>()

  constructor(series: Series, job: Job<unknown>) {
    this.#job = job
    this.#input = series.add(this, this)
    this.tx = this.#input.attempt()
    const part = job.transactionJob()
    this.part = {
      ...part,
      committed: () => {
        part.committed()
        this.settle(true)
      },
    }
    job.signal.addEventListener('abort', () => series.lose(this), { once: true })
  }

  get signal(): AbortSignal {
    return this.#job.signal
  }

  /** Resolves when the job is done with what its handler has sent; false = it was lost. Errors: why the cluster does not take what was sent. */
  commit(): Promise<boolean> {
    this.#input.finish()
    return this.#ended.promise
  }

  /** The next transaction is not to wait for more jobs. */
  hurry(): void {
    void this.#input.settled()
  }

  /** Nothing that was sent is wanted. */
  drop(): void {
    this.#input.drop()
  }

  settle(isCommitted: boolean): void {
    this.#ended.resolve(isCommitted)
  }

  refuse(error: StratalogError): void {
    this.#ended.reject(error)
    this.drop()
  }
}

/** All are staged at the same time, and each that is refused learns it. */
function together(parts: readonly TransactionOffsets[]): TransactionOffsets {
  return {
    groupId: parts[0]!.groupId,
    stage: async (transaction, timeoutMs) => {
      const staged = await Promise.allSettled(parts.map((part) => part.stage(transaction, timeoutMs)))
      for (const each of staged) if (each.status === 'rejected') throw each.reason
    },
    committed: () => {
      for (const part of parts) part.committed()
    },
  }
}
