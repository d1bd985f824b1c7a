/**
 * Writes the rejected records of an export: those that did not fully fit its columns. Each becomes one JSON line that
 * includes the reason. The file is created only when the first record is rejected.
 */
import { bytesAsJson, type TopicPartition } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import { ChunkBuffer } from './record-encoder.ts'
import type { SplitFile, WrittenFile } from './split-file.ts'

export class RejectFile {
  readonly #topicPartition: TopicPartition
  readonly #create: () => SplitFile
  #output: { readonly file: SplitFile; readonly out: ChunkBuffer } | null = null

  constructor(topicPartition: TopicPartition, create: () => SplitFile) {
    this.#topicPartition = topicPartition
    this.#create = create
  }

  /** Errors: OUTPUT_FAILED. */
  add(record: LogRecord, reason: string): void {
    if (this.#output === null) {
      const file = this.#create()
      this.#output = { file, out: new ChunkBuffer(file) }
    }
    const { topic, partition } = this.#topicPartition
    const { offset, timestamp, key, value, headers } = record
    const line = {
      topic,
      partition,
      offset,
      reason,
      timestamp: timestamp < 0 ? null : timestamp,
      ...bytesAsJson('key', key),
      ...bytesAsJson('value', value),
      ...(headers.length === 0
        ? {}
        : { headers: headers.map((header) => ({ key: header.key, ...bytesAsJson('value', header.value) })) }),
    }
    this.#output.out.appendText(`${JSON.stringify(line)}\n`)
  }

  /** Completes the file and returns it; null if no record was rejected. Errors: OUTPUT_FAILED. */
  commit(): WrittenFile | null {
    if (this.#output === null) return null
    this.#output.out.flush()
    return this.#output.file.commit()
  }

  discard(): void {
    this.#output?.file.discard()
  }
}
