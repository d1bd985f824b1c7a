/** Extends an open queue to the partitions that are added to its topic. */
import { StratalogError } from '@stratalog/proto'
import type { JobDispatch } from '../../coordinator/queues/job-dispatch.ts'
import type { JobLedger } from '../../coordinator/queues/job-ledger.ts'
import type { JobFeed } from './job-feed.ts'
import type { JobReader } from './job-reader.ts'

export interface GrowingQueue {
  readonly dispatch: JobDispatch
  readonly feed: JobFeed
  readonly reader: JobReader
  /** Loads the ledgers (the stored job state) of all partitions, one ledger per partition. */
  readonly load: (partitionCount: number) => Promise<JobLedger[]>
  readonly onGrown: () => void
  readonly close: (error: StratalogError) => void
}

export class QueueGrowth {
  readonly #queue: GrowingQueue
  /** The topic's partition count. */
  #partitionCount: number
  #done: Promise<void> = Promise.resolve()

  constructor(queue: GrowingQueue) {
    this.#queue = queue
    this.#partitionCount = queue.dispatch.ledgers.length
  }

  /** Whether a new partition's ledger is still being loaded. No job is delivered until all ledgers are loaded. */
  get isPending(): boolean {
    return this.#queue.dispatch.ledgers.length < this.#partitionCount
  }

  /** Resolves when the partitions requested so far are added, or the queue is closed. Never rejects. */
  get done(): Promise<void> {
    return this.#done
  }

  growTo(partitionCount: number): void {
    if (partitionCount <= this.#partitionCount) return
    this.#partitionCount = partitionCount
    this.#done = this.#done.then(() => this.#grow(partitionCount))
  }

  async #grow(partitionCount: number): Promise<void> {
    const { dispatch, feed, reader, load, onGrown, close } = this.#queue
    const added = await load(partitionCount).then(
      (ledgers) => ledgers.slice(dispatch.ledgers.length),
      () => null,
    )
    // Unfinished jobs can be restored only when a queue is opened, so close this one if the new partitions have any.
    if (added === null || added.some(({ openCount }) => openCount > 0)) {
      close(new StratalogError('NOT_COORDINATOR', 'partitions were added to the queue: retry the request'))
      return
    }
    for (const ledger of added) {
      dispatch.addPartition(ledger)
      feed.addPartition(ledger.nextOffset)
    }
    reader.partitionCount = partitionCount
    onGrown()
  }
}
