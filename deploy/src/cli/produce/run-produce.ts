/**
 * `stratalog produce`: sends the lines of its inputs as records.
 *
 * It exits on the first error, and reports the line up to which all records are acknowledged and how to resume.
 */
import { type Client, isStratalogError, StratalogError } from '@stratalog/client'
import { createProducer, type Producer, type ProducerRecord } from '@stratalog/producer'
import { pluralize } from '@stratalog/proto'
import { interruptedError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { InputLineMap, type InputPosition } from '../input/input-line-map.ts'
import { checkSkipLines, type InputOptions, inputRulesFromOptions, RECORD_BYTES_MAX } from '../input/input-options.ts'
import { type InputRules, type LineLocation, lineText, readInputRecord } from '../input/input-record.ts'
import { readerFactory } from '../input/open-reader.ts'
import { checkEncoding } from '../input/text-encoding.ts'
import { formatProduceProgress, ProgressLine } from '../output/progress.ts'
import { formatBytes, formatDuration, formatRate } from '../output/quantity.ts'
import { writeDiagnostic } from '../output/standard-streams.ts'
import { noSuchPartition } from '../partition/no-such-partition.ts'
import { RecordEncoder } from '../schema/record-encoder.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { findInputs, type InputSource, readInput } from './input-source.ts'
import { withResumeHint } from './resume-hint.ts'

const LINGER_MS = 5
/** How long an interrupted or failed command waits for outstanding acknowledgements. */
const GRACE_MS = 4_000
/**
 * The ledger maps sent records to their input lines. When it holds more line ranges than this, the acknowledged ranges
 * are released.
 */
const LEDGER_SIZE_MAX = 4_096

interface ProduceOptions extends ClusterOptions, InputOptions {
  readonly key?: string
  readonly partition?: number
  readonly compression: 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd'
  readonly acks: 'all' | 'leader' | 'none'
}

interface SendRequest {
  readonly topic: string
  readonly options: ProduceOptions
  readonly inputRules: InputRules
  readonly encoder: RecordEncoder
  readonly inputs: readonly InputSource[]
  /** Aborted to stop sending. */
  readonly signal: AbortSignal
}

/**
 * Sends input lines as records. Memory is bounded, because reading pauses while the producer's buffer is full.
 *
 * After an error or Ctrl-C, in-flight records get a few seconds to be acknowledged, so that the line to resume from is
 * exact.
 */
class InputSender {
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
    const openReader = readerFactory(options, inputRules, encoder)
    for (const [index, input] of inputs.entries()) {
      const [lines, rules] = await openReader(input.name, index)
      for await (const batch of lines.read(this.#chunksOf(input))) {
        await this.#sendLines(batch, lines, rules, index)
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

  async #sendLines(
    completeLines: Iterable<Buffer>,
    lines: LineLocation,
    rules: InputRules,
    inputIndex: number,
  ): Promise<void> {
    const { topic, encoder, options } = this.#request
    const skipLines = inputIndex === 0 ? (options.skipLines ?? 0) : 0
    for (const line of completeLines) {
      if (lines.lineNumber <= skipLines) continue
      const content = readInputRecord(line, lines, rules)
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

const PROGRESS_INTERVAL_MS = 200

/**
 * Runs the command. Errors: `INPUT_INVALID` naming the line; the error of the first record that fails; `INTERRUPTED`
 * (status 130) after Ctrl-C.
 */
export async function runProduce(topic: string, options: ProduceOptions): Promise<void> {
  const shape = inputRulesFromOptions(options, options.key)
  checkEncoding(options.encoding)
  const inputs = await findInputs(options.file ?? [])
  using shutdown = new ShutdownSignal()
  const { signal } = shutdown
  const startedAtMs = performance.now()
  await withClient(options, async (client) => {
    const encoder = await checkPartitionExists(client, topic, options.partition, signal)
      .then(() => RecordEncoder.create(client, options, topic, signal))
      .catch((error: unknown) => {
        throw signal.aborted ? interruptedError('stopped after line 0: nothing was sent', 'rerun the command') : error
      })
    const sender = new InputSender(client, { topic, options, inputRules: shape, encoder, inputs, signal })
    const stopProgress = options.quiet === true ? () => {} : showProgress(sender, inputs)
    try {
      await sender.run()
    } catch (error) {
      const cause = signal.aborted ? interruptedError('stopped', '') : error
      throw withResumeHint(cause, sender.acknowledgedPosition, inputs, options)
    } finally {
      stopProgress()
      if (options.quiet !== true) writeDiagnostic(summary(topic, sender, performance.now() - startedAtMs, options))
    }
  })
}

/** Shows the progress until the returned function is called. */
function showProgress(sender: InputSender, inputs: readonly InputSource[]): () => void {
  const areSizesKnown = inputs.every(({ totalBytes }) => totalBytes !== null)
  const totalBytes = areSizesKnown ? inputs.reduce((sum, input) => sum + (input.totalBytes ?? 0), 0) : null
  const line = new ProgressLine('table')
  const startedAtMs = performance.now()
  const timer = setInterval(() => {
    const { recordCount, inputBytes: bytes, acknowledgedCount } = sender
    line.show(
      formatProduceProgress({ recordCount, bytes, totalBytes, acknowledgedCount }, performance.now() - startedAtMs),
    )
  }, PROGRESS_INTERVAL_MS)
  return () => {
    clearInterval(timer)
    line.stop()
  }
}

async function checkPartitionExists(
  client: Client,
  topic: string,
  partition: number | undefined,
  signal: AbortSignal,
): Promise<void> {
  const [described] = await client.admin.describeTopics([topic], { signal })
  const count = described?.partitions.length ?? 0
  if (partition !== undefined && partition >= count) throw noSuchPartition(topic, partition, count)
}

function summary(topic: string, sender: InputSender, durationMs: number, options: ProduceOptions): string {
  const { acknowledgedCount: recordCount, inputBytes, emptyLineCount } = sender
  if (options.output !== 'table') {
    const counts = { topic, recordCount, emptyLineCount, inputBytes }
    return `${JSON.stringify({ ...counts, acks: options.acks, durationMs: Math.round(durationMs) })}\n`
  }
  const deliveryVerb = options.acks === 'none' ? 'sent' : 'acknowledged'
  const rate = formatRate(recordCount, inputBytes, durationMs)
  const size = `${formatBytes(inputBytes)} of input in ${formatDuration(durationMs)}`
  const empty = emptyLineCount === 0 ? '' : `; skipped ${pluralize(emptyLineCount, 'empty line')}`
  return `${deliveryVerb} ${pluralize(recordCount, 'record')}, ${size} (${rate})${empty}\n`
}
