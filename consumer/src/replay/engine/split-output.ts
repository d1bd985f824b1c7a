/**
 * The destinations for the records of one split (an offset range of a partition that a replay reads as a unit). They
 * are a file, chunks of encoded bytes for the main thread, or a handler in an application's module.
 *
 * Invariant: except for chunks, no output of a split is visible before `finish` has returned.
 */
import { invariant, type StratalogError } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import { partitionError } from '../errors.ts'
import type { ReplaySplit } from '../manifest.ts'
import type { ReplayBatch } from '../replay-batch.ts'
import type { ReplayDecoder } from '../schemas/replay-decoder.ts'
import { type EncoderFactory, extensionOf, type FileForm, textCompressionOf } from '../sinks/file-format.ts'
import { rejectFilePath, splitFilePath } from '../sinks/file-names.ts'
import type { Misfit } from '../sinks/misfits.ts'
import type { OutputFiles } from '../sinks/output-files.ts'
import type { ByteTarget, RecordEncoder } from '../sinks/record-encoder.ts'
import { RejectFile } from '../sinks/reject-file.ts'
import { SplitFile, type WrittenFile } from '../sinks/split-file.ts'
import { StreamCompressor } from '../sinks/stream-compressor.ts'

export interface FinishedOutput {
  readonly file: WrittenFile | null
  /** The reject file, with the records that did not fully fit the columns; null if there is none. */
  readonly rejects: WrittenFile | null
  /** Values that are not stored in their expected column or form. */
  readonly misfits: readonly Misfit[]
  /** The fields that the user selected, but that none of the split's records has. */
  readonly absentFields?: readonly string[] | undefined
}

/** The destination for the records of one split. Exactly one of `finish` and `discard` is called. */
export interface SplitOutput {
  /** Number of records in the output; null if the output does not count them, so that the reader's count is used. */
  readonly recordCount: number | null
  /** Number of records with data that did not fit the output's columns. */
  readonly rejectedCount: number
  /**
   * Takes the records of a batch. If it returns a promise, the next batch must wait for it. Errors: OUTPUT_FAILED; those
   * of the schema registry.
   * @param decoder the decoder that the filter and the encoder use.
   */
  take(batch: ReplayBatch, decoder: ReplayDecoder): Promise<void> | null
  finish(): Promise<FinishedOutput>
  /** Removes everything that was written for the split. Does not throw. */
  discard(): void
}

/** A file in the output directory, plus a reject file for records that do not fully fit the columns. */
export class FileOutput implements SplitOutput {
  readonly #file: SplitFile
  readonly #rejects: RejectFile
  readonly #compressor: StreamCompressor | null
  readonly #encoder: RecordEncoder
  recordCount = 0
  rejectedCount = 0
  readonly #writeRecord = (record: LogRecord): void => {
    const rejectReason = this.#encoder.append(record)
    this.recordCount++
    if (rejectReason === null) return
    this.#rejects.add(record, rejectReason)
    this.rejectedCount++
  }

  constructor(
    files: OutputFiles,
    directory: string,
    format: FileForm,
    makeEncoder: EncoderFactory,
    split: ReplaySplit,
  ) {
    this.#file = new SplitFile(files, directory, splitFilePath(split, extensionOf(format)))
    this.#rejects = new RejectFile(split, () => new SplitFile(files, directory, rejectFilePath(split)))
    const compression = textCompressionOf(format)
    this.#compressor = compression === null ? null : new StreamCompressor(this.#file, compression)
    this.#encoder = makeEncoder(this.#compressor ?? this.#file, split, true)
  }

  take(batch: ReplayBatch, decoder: ReplayDecoder): Promise<void> | null {
    return inOrder(decoder.forEach(batch, this.#writeRecord), () => this.#compressor?.waitForCapacity() ?? null)
  }

  async finish(): Promise<FinishedOutput> {
    const rejects = this.#rejects.commit()
    if (this.recordCount === 0) {
      this.#compressor?.destroy()
      this.#file.discard()
      return { file: null, rejects, misfits: [] }
    }
    this.#encoder.finish()
    await this.#compressor?.end()
    const { misfits, absentFields } = this.#encoder
    return { file: this.#file.commit(), rejects, misfits, absentFields }
  }

  discard(): void {
    this.#compressor?.destroy()
    this.#file.discard()
    this.#rejects.discard()
  }
}

/**
 * Encoded chunks for the main thread. There is no reject file, so a record that does not fully fit the columns fails
 * the replay.
 */
export class ChunkOutput implements SplitOutput {
  readonly #credit: ChunkCredit
  readonly #encoder: RecordEncoder
  readonly #split: ReplaySplit
  recordCount = 0
  readonly rejectedCount = 0
  readonly #writeRecord = (record: LogRecord): void => {
    const rejectReason = this.#encoder.append(record)
    if (rejectReason !== null) throw misfitError(this.#split, record, rejectReason)
    this.recordCount++
  }

  /** @param encoder writes into `credit`. */
  constructor(credit: ChunkCredit, encoder: RecordEncoder, split: ReplaySplit) {
    this.#credit = credit
    this.#encoder = encoder
    this.#split = split
  }

  take(batch: ReplayBatch, decoder: ReplayDecoder): Promise<void> | null {
    return inOrder(decoder.forEach(batch, this.#writeRecord), () => this.#credit.waitForCapacity())
  }

  async finish(): Promise<FinishedOutput> {
    this.#encoder.finish()
    await this.#credit.waitForCapacity()
    const { misfits, absentFields } = this.#encoder
    return { file: null, rejects: null, misfits, absentFields }
  }

  discard(): void {}
}

/** The handler that an application module creates for a split. */
export interface SplitHandler {
  /** Handles a batch. The next one is delivered after the returned promise resolves. */
  batch(batch: ReplayBatch): void | Promise<void>
  /** Called at the end of the split to make its output durable. The split is finished when the promise resolves. */
  close(): void | Promise<void>
  /** Called when the split failed or was stopped. A later run reads it again from the start. */
  discard?(): void
}

/** @param filterDecodes whether the filter needs schemas. They are loaded first, as a handler cannot be interrupted. */
export function moduleOutput(handler: SplitHandler, filterDecodes: boolean): SplitOutput {
  return {
    recordCount: null,
    rejectedCount: 0,
    async take(batch, decoder) {
      if (filterDecodes) await decoder.loadSchemas(batch)
      await handler.batch(batch)
    },
    async finish() {
      await handler.close()
      return { file: null, rejects: null, misfits: [] }
    },
    discard: () => handler.discard?.(),
  }
}

/** Limits the bytes of chunks that were sent to the main thread and that it has not taken yet. */
export class ChunkCredit implements ByteTarget {
  readonly #bytesMax: number
  readonly #send: (bytes: Uint8Array<ArrayBuffer>) => void
  #outstandingBytes = 0
  #isUnlimited = false
  #wakeWaitingSplit: (() => void) | null = null

  constructor(bytesMax: number, send: (bytes: Uint8Array<ArrayBuffer>) => void) {
    this.#bytesMax = bytesMax
    this.#send = send
  }

  /** Sends a copy, which then belongs to the receiver. */
  write(bytes: Uint8Array): void {
    this.#outstandingBytes += bytes.length
    this.#send(new Uint8Array(bytes))
  }

  /** Returns null if more can be sent, or else a promise that resolves when the main thread has taken enough. */
  waitForCapacity(): Promise<void> | null {
    if (this.#outstandingBytes <= this.#bytesMax || this.#isUnlimited) return null
    invariant(this.#wakeWaitingSplit === null, 'only one split at a time may wait for credit')
    return new Promise((resolve) => {
      this.#wakeWaitingSplit = resolve
    })
  }

  /** Lifts the limit, so that a waiting split can end after the main thread has stopped taking chunks. */
  liftLimit(): void {
    this.#isUnlimited = true
    this.#wakeWaitingSplit?.()
    this.#wakeWaitingSplit = null
  }

  /** Records that the main thread has taken this many bytes, which frees their credit. */
  grant(bytes: number): void {
    this.#outstandingBytes -= bytes
    invariant(this.#outstandingBytes >= 0, 'more was consumed than was sent')
    if (this.#outstandingBytes > this.#bytesMax) return
    this.#wakeWaitingSplit?.()
    this.#wakeWaitingSplit = null
  }
}

/** Runs two steps, each of which returns null if it has finished synchronously. */
function inOrder(first: Promise<void> | null, second: () => Promise<void> | null): Promise<void> | null {
  return first === null ? second() : first.then(() => second() ?? undefined)
}

function misfitError(split: ReplaySplit, { offset }: LogRecord, reason: string): StratalogError {
  return partitionError(
    'SERIALIZATION_FAILED',
    split,
    `${split.topic}-${split.partition} at offset ${offset}: ${reason}`,
    {
      metadata: { offset: String(offset) },
      hint: 'Keep the position columns, which include _rest for values that fit no other column. Or declare types that fit, such as string.',
    },
  )
}
