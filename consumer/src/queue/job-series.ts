/**
 * Commits the outputs of job handlers together with the jobs' acknowledgements, many jobs per transaction.
 *
 * It uses the producer's `TransactionSeries`, which runs one transaction after another. A series groups its inputs
 * (here, jobs) into lanes, and commits the inputs of a lane in order. Each job has its own lane, so no job waits for
 * another. If a job's lock is lost, only that job's outputs are discarded.
 */
import type { Outputs, SeriesInput, TransactionOffsets, TransactionSeries } from '@stratalog/producer'
import type { StratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import type { TransactionSource } from '../group/run/run-options.ts'
import type { Job } from './job.ts'

export type JobSeries = TransactionSeries<unknown, unknown, JobOutputs>

export interface JobSeriesOptions {
  readonly transactions: TransactionSource<unknown, unknown>
  /** Called on a fatal error, after which nothing can be committed. */
  readonly onFailed: (error: StratalogError) => void
  /** Aborted when the queue's `run` ends, which interrupts handlers that are waiting. */
  readonly signal: AbortSignal
}

/** Opens a series on the producer. Errors: CLIENT_CLOSED if the producer is closed. */
export function openJobSeries({ transactions, ...options }: JobSeriesOptions): Promise<JobSeries> {
  return transactions.transaction((tx) =>
    tx.series<JobOutputs>({
      ...options,
      offsetsOf: (all) => combineOffsets(all.map((each) => each.acknowledgement)),
      onDropped: (outputs) => outputs.resolveCommit(false),
      onRefused: (outputs, error) => outputs.reject(error),
    }),
  )
}

/** The outputs of one job's handler. */
export class JobOutputs {
  readonly #job: Job<unknown>
  readonly #input: SeriesInput<unknown, unknown>
  /** The job's acknowledgement, to be staged in the transaction. */
  readonly acknowledgement: TransactionOffsets
  /** The `tx` that the handler receives. */
  readonly tx: Outputs<unknown, unknown>
  readonly #commitResult = Promise.withResolvers<boolean>()

  constructor(series: JobSeries, job: Job<unknown>) {
    this.#job = job
    this.#input = series.add(this, this)
    this.tx = this.#input.attempt()
    const acknowledgement = job.transactionJob()
    this.acknowledgement = {
      ...acknowledgement,
      committed: () => {
        acknowledgement.committed()
        this.resolveCommit(true)
      },
    }
    whenAborted(job.signal, () => series.lose(this))
  }

  get signal(): AbortSignal {
    return this.#job.signal
  }

  /**
   * Resolves with true when the job and its outputs are committed, or false if the job's lock was lost. Rejects if the
   * cluster rejects the outputs.
   */
  commit(): Promise<boolean> {
    this.#input.finish()
    return this.#commitResult.promise
  }

  /** Starts the next transaction without waiting for more jobs. */
  expedite(): void {
    void this.#input.settled()
  }

  /** Discards the outputs. */
  drop(): void {
    this.#input.drop()
  }

  resolveCommit(isCommitted: boolean): void {
    this.#commitResult.resolve(isCommitted)
  }

  reject(error: StratalogError): void {
    this.#commitResult.reject(error)
    this.drop()
  }
}

/**
 * Combines the acknowledgements of several jobs. They are staged concurrently. Staging fails with the first error, but
 * only after all have completed, so that each job learns whether its lock is lost.
 */
function combineOffsets(acknowledgements: readonly TransactionOffsets[]): TransactionOffsets {
  return {
    groupId: acknowledgements[0]!.groupId,
    stage: async (transaction, timeoutMs) => {
      const staged = await Promise.allSettled(acknowledgements.map((part) => part.stage(transaction, timeoutMs)))
      for (const each of staged) if (each.status === 'rejected') throw each.reason
    },
    committed: () => {
      for (const part of acknowledgements) part.committed()
    },
  }
}
