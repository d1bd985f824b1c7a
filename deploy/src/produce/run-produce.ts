/**
 * `stratalog produce`: sends the lines of its inputs as records.
 *
 * The first error ends it. The message says up to which line all records are acknowledged and how to continue after it.
 */

import { type Client, isStratalogError, StratalogError } from '@stratalog/client'
import { withClient } from '../cluster/connect.ts'
import { CommandError, interruptedError, usageError } from '../command-error.ts'
import { type InputHeader, type InputShape, isJsonInput } from '../input/input-record.ts'
import { checkEncoding } from '../input/text-encoding.ts'
import { ProgressLine, produceLine } from '../output/progress.ts'
import { formatBytes, formatCount, formatDuration, formatRate } from '../output/quantity.ts'
import { writeDiagnostic } from '../output/standard-streams.ts'
import { noSuchPartition } from '../partition/no-such-partition.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { findInputs, type InputSource, STANDARD_INPUT } from './input-source.ts'
import { InputSender, type ProduceOptions } from './send-inputs.ts'

const PROGRESS_INTERVAL_MS = 200

/** Errors: `INPUT_INVALID` naming the line; the first error of a record; `INTERRUPTED` (status 130) after Ctrl-C. */
export async function runProduce(topic: string, options: ProduceOptions): Promise<void> {
  const shape = readShape(options)
  checkEncoding(options.encoding)
  const inputs = await findInputs(options.file ?? [])
  const shutdown = new ShutdownSignal()
  const { signal } = shutdown
  const startedAtMs = performance.now()
  try {
    await withClient(options, async (client) => {
      await checkTarget(client, topic, options.partition, signal)
      const sender = new InputSender(client, { topic, options, shape, inputs, signal })
      const stopProgress = options.quiet === true ? () => {} : showProgress(sender, inputs)
      try {
        await sender.run()
      } catch (error) {
        throw withPlace(signal.aborted ? interruptedError('stopped', '') : error, sender, inputs, options)
      } finally {
        stopProgress()
        if (options.quiet !== true) writeDiagnostic(summary(topic, sender, performance.now() - startedAtMs, options))
      }
    })
  } finally {
    shutdown.release()
  }
}

/** Shows the progress until the returned function is called. */
function showProgress(sender: InputSender, inputs: readonly InputSource[]): () => void {
  const isKnown = inputs.every(({ totalBytes }) => totalBytes !== null)
  const totalBytes = isKnown ? inputs.reduce((sum, input) => sum + (input.totalBytes ?? 0), 0) : null
  const line = new ProgressLine(process.stderr, 'table')
  const startedAtMs = performance.now()
  const timer = setInterval(() => {
    const { recordCount, inputBytes: bytes, acknowledgedCount } = sender
    line.show(produceLine({ recordCount, bytes, totalBytes, acknowledgedCount }, performance.now() - startedAtMs))
  }, PROGRESS_INTERVAL_MS)
  return () => {
    clearInterval(timer)
    line.stop()
  }
}

/** Adds to an error the last line before which every record is acknowledged, and the options that continue after it. */
function withPlace(
  error: unknown,
  { acknowledgedPlace }: InputSender,
  inputs: readonly InputSource[],
  { acks, skipLines = 0 }: ProduceOptions,
): unknown {
  if (!(error instanceof CommandError) && !isStratalogError(error)) return error
  const { code, message, metadata } = error
  const { inputIndex, lineNumber } = acknowledgedPlace ?? { inputIndex: 0, lineNumber: skipLines }
  const file = inputs[inputIndex]?.name ?? null
  const line = `line ${formatCount(lineNumber)}${inputs.length > 1 ? ` of ${file ?? 'standard input'}` : ''}`
  const done = acks === 'none' ? 'sent' : 'acknowledged'
  const isNothing = acknowledgedPlace === null
  const reached = isNothing ? `nothing is ${done}` : `all up to ${line} is ${done}`
  const rest = inputs.slice(inputIndex).map(({ name }) => `--file ${name ?? STANDARD_INPUT} `)
  const same = inputs.length > 1 ? rest.join('') : 'the same input and '
  const goOn = lineNumber === 0 ? 'begin again' : `go on with ${same}--skip-lines ${lineNumber}`
  const hint = error.hint === '' ? goOn : `${error.hint.replace(/\.$/, '')}; ${goOn}`
  const place = { ...metadata, acknowledgedLine: String(lineNumber), ...(file === null ? {} : { file }) }
  const text =
    code === 'INTERRUPTED'
      ? `${message} after ${line}: ${isNothing ? reached : `all up to there is ${done}`}`
      : `${message}; ${reached}`
  if (error instanceof CommandError) return new CommandError(error.code, text, hint, error.exitStatus, place)
  return new StratalogError(error.code, text, { cause: error, hint, metadata: place })
}

function readShape(options: ProduceOptions): InputShape {
  const { format, keySeparator, keyField, partition } = options
  if (keySeparator !== undefined && format === 'jsonl') {
    throw usageError(
      '--key-separator is for lines',
      'with --format jsonl the key is the field "key", or use --key-field',
    )
  }
  if (keySeparator !== undefined && keyField !== undefined) {
    throw usageError('--key-separator and --key-field exclude each other', 'choose one of them')
  }
  if (keySeparator === '') throw usageError('--key-separator is empty', 'give the text between key and value')
  const shape: InputShape = {
    format,
    keySeparator: keySeparator === undefined ? null : Buffer.from(keySeparator),
    keyField: keyField ?? null,
    headers: (options.header ?? []).map(readHeader),
    partition,
  }
  if (isJsonInput(shape) && options.encoding === 'binary') {
    throw usageError(
      '--encoding binary is for lines that are no JSON',
      'leave it out, or name the encoding of the text',
    )
  }
  return shape
}

function readHeader(text: string): InputHeader {
  const at = text.indexOf('=')
  if (at < 1) throw usageError(`--header ${JSON.stringify(text)} is not key=value`, 'write it as --header source=web')
  return { key: text.slice(0, at), value: Buffer.from(text.slice(at + 1)) }
}

async function checkTarget(
  client: Client,
  topic: string,
  partition: number | undefined,
  signal: AbortSignal,
): Promise<void> {
  const [described] = await client.admin.describeTopics([topic], { signal }).catch((error: unknown) => {
    throw signal.aborted ? interruptedError('stopped after line 0: nothing was sent', 'begin again') : error
  })
  const count = described?.partitions.length ?? 0
  if (partition !== undefined && partition >= count) throw noSuchPartition(topic, partition, count)
}

function summary(topic: string, sender: InputSender, durationMs: number, options: ProduceOptions): string {
  const { acknowledgedCount: recordCount, inputBytes, emptyLineCount } = sender
  if (options.output !== 'table') {
    const counts = { topic, recordCount, emptyLineCount, inputBytes }
    return `${JSON.stringify({ ...counts, acks: options.acks, durationMs: Math.round(durationMs) })}\n`
  }
  const how = options.acks === 'none' ? 'sent' : 'acknowledged'
  const rate = formatRate(recordCount, inputBytes, durationMs)
  const size = `${formatBytes(inputBytes)} of input in ${formatDuration(durationMs)}`
  const empty = emptyLineCount === 0 ? '' : `; passed over ${formatCount(emptyLineCount)} empty lines`
  return `${how} ${formatCount(recordCount)} records, ${size} (${rate})${empty}\n`
}
