/** Limits the records in flight for client libraries that send each record individually. */
import { partitionForKey } from '@stratalog/proto'
import type { LoadRecord, Writer } from './client.ts'
import { UnacknowledgedBytes } from './unacknowledged-bytes.ts'

export interface WindowWriterOptions {
  readonly partitionCount: number
  /** Maximum number of records in flight, across all partitions. */
  readonly inFlightRecordsMax: number
  /** Sends a record immediately and resolves when it is acknowledged. A partition's records arrive in call order. */
  readonly sendRecord: (partition: number, value: Buffer) => Promise<unknown>
  /** Sends a record that the caller awaits individually. Defaults to `sendRecord`. */
  readonly sendSingle?: (partition: number, value: Buffer) => Promise<unknown>
  readonly close: () => Promise<void>
}

export class WindowWriter implements Writer {
  readonly #options: WindowWriterOptions
  /** Limits the bytes in flight. With large records, this limit is reached before `inFlightRecordsMax`. */
  readonly #unacknowledged = new UnacknowledgedBytes()
  #inFlightCount = 0

  constructor(options: WindowWriterOptions) {
    this.#options = options
  }

  enqueue(record: LoadRecord): Promise<void> | undefined {
    this.#unacknowledged.throwIfFailed()
    const { length } = record.value
    this.#inFlightCount++
    this.#unacknowledged.add(length)
    this.#options.sendRecord(this.#partitionOf(record), Buffer.from(record.value)).then(
      () => this.#onSendSettled(length, null),
      (error: Error) => this.#onSendSettled(length, error),
    )
    return this.#hasCapacity ? undefined : this.#unacknowledged.waitUntil(() => this.#hasCapacity)
  }

  async flush(): Promise<void> {
    await this.#unacknowledged.waitUntil(() => this.#inFlightCount === 0)
  }

  async send(record: LoadRecord): Promise<void> {
    const { sendRecord, sendSingle = sendRecord } = this.#options
    await sendSingle(this.#partitionOf(record), record.value)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#options.close()
  }

  get #hasCapacity(): boolean {
    return this.#inFlightCount < this.#options.inFlightRecordsMax && this.#unacknowledged.hasCapacity
  }

  #partitionOf({ partition, key }: LoadRecord): number {
    return partition ?? partitionForKey(key ?? Buffer.alloc(0), this.#options.partitionCount)
  }

  #onSendSettled(length: number, error: Error | null): void {
    this.#inFlightCount--
    this.#unacknowledged.release(length, error)
  }
}
