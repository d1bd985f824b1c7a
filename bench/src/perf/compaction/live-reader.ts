/**
 * Reads a compacted topic from beginning to end, repeatedly, while it is written and compacted, and checks each pass.
 * The last pass begins when everything is written.
 */
import { createConsumer } from '@stratalog/consumer'
import { withRetries } from '../../with-retries.ts'
import type { KeyWriter } from './key-writer.ts'
import { assertSuperseded, PassCheck } from './pass-check.ts'

export interface LiveReads {
  readonly passCount: number
  readonly recordCount: number
}

export class LiveReader {
  readonly #bootstrap: string
  readonly #topic: string
  readonly #writer: Pick<KeyWriter, 'lastUpdates' | 'whenAcknowledged'>
  #stopped = false

  /** @param topic a topic with one partition */
  constructor(bootstrap: string, topic: string, writer: Pick<KeyWriter, 'lastUpdates' | 'whenAcknowledged'>) {
    this.#bootstrap = bootstrap
    this.#topic = topic
    this.#writer = writer
  }

  /** Makes {@link run} resolve after the current pass and one more. Call this when all records are written. */
  stop(): void {
    this.#stopped = true
  }

  /** Rejects when a pass finds a record missing or out of order. */
  async run(): Promise<LiveReads> {
    let [passCount, recordCount] = [0, 0]
    for (let isLast = false; !isLast; passCount++) {
      isLast = this.#stopped
      recordCount += await this.#readAndCheckPass()
    }
    return { passCount, recordCount }
  }

  async #readAndCheckPass(): Promise<number> {
    // The last acknowledged update of each key, at the start of the pass.
    const acknowledged = new Map(this.#writer.lastUpdates)
    const check = new PassCheck()
    await using consumer = createConsumer({ bootstrap: this.#bootstrap })
    const wholeTopic = { topics: [this.#topic], from: 'earliest', until: 'end' } as const
    // Retry, because on a busy machine a broker restart can take longer than the client's timeout.
    const subscription = await withRetries(() => consumer.assign(wholeTopic))
    const endOffset = subscription.assignment[0]?.endOffset ?? 0
    for await (const record of subscription) check.checkRecord(record)
    const unseen = check.unseenUpdates(acknowledged)
    if (unseen.size > 0) {
      // The updates that superseded the unseen ones may be in the log but not yet acknowledged.
      await this.#writer.whenAcknowledged()
      assertSuperseded(unseen, this.#writer.lastUpdates, endOffset)
    }
    return check.recordCount
  }
}
