/** Limits the records in flight for client libraries that send each record individually. */
import { partitionForKey } from '@stratalog/proto'
import type { LoadRecord, Writer } from './client.ts'
import { Unanswered } from './unanswered.ts'

export interface WindowWriterOptions {
  readonly partitionCount: number
  readonly windowMax: number
  /** Sends immediately; records of a partition arrive in the order of the calls. Resolves when it is acknowledged. */
  readonly sendRecord: (partition: number, value: Buffer) => Promise<unknown>
  /** Sends a record that the caller awaits individually. Defaults to `sendRecord`. */
  readonly sendSingle?: (partition: number, value: Buffer) => Promise<unknown>
  readonly close: () => Promise<void>
}

export class WindowWriter implements Writer {
  readonly #options: WindowWriterOptions
  /** With large records this limit in bytes is reached before `windowMax`. */
  readonly #unanswered = new Unanswered()
  #unansweredCount = 0

  constructor(options: WindowWriterOptions) {
    this.#options = options
  }

  enqueue(record: LoadRecord): Promise<void> | undefined {
    this.#unanswered.throwIfFailed()
    const { length } = record.value
    this.#unansweredCount++
    this.#unanswered.add(length)
    this.#options.sendRecord(this.#partitionOf(record), Buffer.from(record.value)).then(
      () => this.#onAnswered(length, null),
      (error: Error) => this.#onAnswered(length, error),
    )
    return this.#hasRoom ? undefined : this.#unanswered.until(() => this.#hasRoom)
  }

  async flush(): Promise<void> {
    await this.#unanswered.until(() => this.#unansweredCount === 0)
  }

  async send(record: LoadRecord): Promise<void> {
    const { sendRecord, sendSingle = sendRecord } = this.#options
    await sendSingle(this.#partitionOf(record), record.value)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#options.close()
  }

  get #hasRoom(): boolean {
    return this.#unansweredCount < this.#options.windowMax && this.#unanswered.hasRoom
  }

  #partitionOf({ partition, key }: LoadRecord): number {
    return partition ?? partitionForKey(key ?? Buffer.alloc(0), this.#options.partitionCount)
  }

  #onAnswered(length: number, error: Error | null): void {
    this.#unansweredCount--
    this.#unanswered.answered(length, error)
  }
}
