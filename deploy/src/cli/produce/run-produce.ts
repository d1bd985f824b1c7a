/**
 * `stratalog produce`: sends the lines of its inputs as records.
 *
 * It exits on the first error, and reports the line up to which all records are acknowledged and how to resume.
 */

import type { Client } from '@stratalog/client'
import { pluralize } from '@stratalog/proto'
import { interruptedError } from '../../diagnostics/command-error.ts'
import { withClient } from '../cluster/connect.ts'
import { inputRulesFromOptions } from '../input/input-options.ts'
import { checkEncoding } from '../input/text-encoding.ts'
import { formatProduceProgress, ProgressLine } from '../output/progress.ts'
import { formatBytes, formatDuration, formatRate } from '../output/quantity.ts'
import { writeDiagnostic } from '../output/standard-streams.ts'
import { noSuchPartition } from '../partition/no-such-partition.ts'
import { RecordEncoder } from '../schema/record-encoder.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { findInputs, type InputSource } from './input-source.ts'
import { withResumeHint } from './resume-hint.ts'
import { InputSender, type ProduceOptions } from './send-inputs.ts'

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
  const line = new ProgressLine(process.stderr, 'table')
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
