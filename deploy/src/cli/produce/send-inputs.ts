/**
 * Sends input lines as records. Memory is bounded, because reading pauses while the producer's buffer is full.
 *
 * After an error or Ctrl-C, in-flight records get a few seconds to be acknowledged, so that the line to resume from is
 * exact.
 */
import { type Client, isStratalogError, StratalogError } from '@stratalog/client'
import { createProducer, type Producer, type ProducerRecord } from '@stratalog/producer'
import type { ClusterOptions } from '../cluster/connect.ts'
import { InputLineMap, type InputPosition } from '../input/input-line-map.ts'
import { checkSkipLines, type InputOptions, RECORD_BYTES_MAX } from '../input/input-options.ts'
import { type InputRules, type LineLocation, lineText, readInputRecord } from '../input/input-record.ts'
import { readerFactory } from '../input/open-reader.ts'
import { printWarning } from '../output/warning.ts'
import type { RecordEncoder } from '../schema/record-encoder.ts'
import { type InputSource, readInput } from './input-source.ts'

const LINGER_MS = 5
/** How long an interrupted or failed command waits for outstanding acknowledgements. */
const GRACE_MS = 4_000
/**
 * The ledger maps sent records to their input lines. When it holds more line ranges than this, the acknowledged ranges
 * are released.
 */
const LEDGER_SIZE_MAX = 4_096

export interface ProduceOptions extends ClusterOptions, InputOptions {
  readonly key?: string
  readonly partition?: number
  readonly compression: 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd'
  readonly acks: 'all' | 'leader' | 'none'
}

export interface SendRequest {
  readonly topic: string
  readonly options: ProduceOptions
  readonly inputRules: InputRules
  readonly encoder: RecordEncoder
  readonly inputs: readonly InputSource[]
  /** Aborted to stop sending. */
  readonly signal: AbortSignal
}

export class InputSender {
  inputBytes = 0
  /** Empty lines that were skipped. */
  emptyLineCount = 0
  readonly #request: SendRequest
  readonly #producer: Producer
  readonly #lineMap = new InputLineMap()
  #failure: StratalogError | null = null

  constructor(client: Client, request: SendRequest) {
    const { options } = request
    this.#request = request
    this.#producer = createProducer(client, {
      acks: options.acks,
      compression: options.compression,
      lingerMs: LINGER_MS,
      recordBytesMax: RECORD_BYTES_MAX,
      onWarning: (warning) => printWarning(warning, options.output),
      onError: ({ error }) => {
        this.#failure ??= error
      },
    })
  }

  /** Records read from the inputs. */
  get recordCount(): number {
    return this.#lineMap.recordCount
  }

  /** The number of acknowledged records or, with `--acks none`, of sent records. */
  get acknowledgedCount(): number {
    return this.#producer.stats().recordsAcknowledged
  }

  /** The line up to which every record is acknowledged (inclusive); `null` if there is no such line yet. */
  get acknowledgedPosition(): InputPosition | null {
    return this.#lineMap.positionOf(this.#producer.stats().enqueuedAcknowledgedEnd)
  }

  /** Errors: `INPUT_INVALID` naming the line, the first error of a record, and the signal's abort reason. */
  async run(): Promise<void> {
    const { signal } = this.#request
    try {
      await this.#sendAll()
      await this.#producer.flush({ signal })
    } catch (error) {
      // Records before an invalid line are still sent.
      if (this.#failure === null) await this.#producer.flush({ signal }).catch(() => {})
      throw error
    } finally {
      await this.#producer.close({ timeoutMs: GRACE_MS })
    }
    this.#throwIfFailed()
  }

  async #sendAll(): Promise<void> {
    const { inputs, options, inputRules, encoder } = this.#request
    const openReader = await readerFactory(options, inputRules, encoder, (warning) =>
      printWarning(warning, options.output),
    )
    for (const [index, input] of inputs.entries()) {
      const lines = openReader(input.name, index)
      for await (const batch of lines.read(this.#chunksOf(input))) {
        await this.#sendLines(batch, lines, index)
        this.#throwIfFailed()
      }
      checkSkipLines(index === 0 ? (options.skipLines ?? 0) : 0, lines)
    }
  }

  async *#chunksOf(input: InputSource): AsyncGenerator<Buffer, void, undefined> {
    for await (const chunk of readInput(input, this.#request.signal)) {
      this.inputBytes += chunk.length
      yield chunk
    }
  }

  async #sendLines(completeLines: Iterable<Buffer>, lines: LineLocation, inputIndex: number): Promise<void> {
    const { topic, inputRules, encoder, options } = this.#request
    const skipLines = inputIndex === 0 ? (options.skipLines ?? 0) : 0
    for (const line of completeLines) {
      if (lines.lineNumber <= skipLines) continue
      const content = readInputRecord(line, lines, inputRules)
      if (content === null) {
        this.emptyLineCount++
        continue
      }
      const encoded = encoder.encode(content, lines)
      const record = { topic, ...(encoded instanceof Promise ? await encoded : encoded) }
      // Await only if the buffer is full, because a promise per line would cost more than processing the line.
      if (!this.#enqueue(record, lines)) await this.#enqueueWhenReady(record, lines)
      this.#lineMap.add(inputIndex, lines.lineNumber)
    }
    if (this.#lineMap.size > LEDGER_SIZE_MAX)
      this.#lineMap.releaseBefore(this.#producer.stats().enqueuedAcknowledgedEnd)
  }

  async #enqueueWhenReady(record: ProducerRecord, lines: LineLocation): Promise<void> {
    do {
      await this.#producer.ready({ signal: this.#request.signal })
      this.#throwIfFailed()
    } while (!this.#enqueue(record, lines))
  }

  #enqueue(record: ProducerRecord, lines: LineLocation): boolean {
    try {
      return this.#producer.enqueue(record)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      const { code, message, hint, metadata } = error
      throw new StratalogError(code, `${lineText(lines)}: ${message}`, { cause: error, hint, metadata })
    }
  }

  #throwIfFailed(): void {
    if (this.#failure !== null) throw this.#failure
  }
}
