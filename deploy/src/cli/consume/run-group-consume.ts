/**
 * `stratalog consume --group`: copies the partitions that the group assigns to this member to standard output.
 *
 * A batch is committed only after its last byte has left the process. A crash or a closed output may therefore repeat
 * records, but loses none. Memory is bounded by the consumer's prefetch and one output chunk.
 */

import { type Client, isStratalogError, StratalogError } from '@stratalog/client'
import { type ConsumerBatch, createConsumer, type GroupSubscription } from '@stratalog/consumer'
import { pluralize, type TopicPartition } from '@stratalog/proto'
import { shellQuote } from '@stratalog/proto/terminal-text'
import { interruptedError } from '../../diagnostics/command-error.ts'
import { withClient } from '../cluster/connect.ts'
import { formatTopicPartitions } from '../group/partition-selection.ts'
import { formatTimestamp } from '../input/timestamp.ts'
import { ChunkWriter } from '../output/chunk-writer.ts'
import { onOutputClosed } from '../output/closed-output.ts'
import { formatBytes, formatDuration, formatRate } from '../output/quantity.ts'
import type { RecordFormat } from '../output/record-format.ts'
import { writeDiagnostic } from '../output/standard-streams.ts'
import { printResolvedTimes } from '../output/warning.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { printConnectionEvents } from './connection-events.ts'
import { type ConsumeDecoder, createDecoder, formatOf } from './consume-decoder.ts'
import { type ConsumeOptions, type GroupConsumeRequest, isolationOf } from './consume-request.ts'
import { GroupEndDetector, memberName } from './group-end.ts'
import type { LaggingMember } from './lagging-members.ts'

/** How often offsets are committed. After a crash, the records of up to one interval may be printed again. */
const COMMIT_INTERVAL_MS = 1000
/** How long newly assigned partitions are collected, so that they are printed on one line. */
const ASSIGNMENT_DELAY_MS = 50
/** Limits the time to close the subscription, because the reader of the output may have stopped reading. */
const CLOSE_TIMEOUT_MS = 1000

interface GroupProgress {
  recordCount: number
  bytes: number
  /** Committed offset by `topic-partition`. */
  readonly committed: Map<string, number>
  /** The other members whose partitions still have unread records when this member finishes. */
  leftToOthers: readonly LaggingMember[]
}

/** Abort signals, one for each reason to exit. */
interface ExitSignals {
  /** The user pressed Ctrl-C. */
  readonly interrupted: AbortSignal
  /** The reader of the output has closed it. */
  readonly closed: AbortController
  /** The ends of the partitions are reached. */
  readonly reached: AbortController
  /** No broker responds. */
  readonly stalled: AbortController
}

/** Runs the command. Errors: `INTERRUPTED` (exit status 130) after Ctrl-C; its message lists the committed offsets. */
export async function runGroupConsume(request: GroupConsumeRequest, options: ConsumeOptions): Promise<void> {
  const format = formatOf(options)
  if (typeof request.from === 'object' && 'timestamp' in request.from) {
    printResolvedTimes([`--from is ${formatTimestamp(Number(request.from.timestamp))}`], options)
  }
  using shutdown = new ShutdownSignal()
  const closed = new AbortController()
  const restoreOutput = onOutputClosed(() => closed.abort())
  const startedAtMs = performance.now()
  const progress: GroupProgress = { recordCount: 0, bytes: 0, committed: new Map(), leftToOthers: [] }
  const exitSignals = {
    interrupted: shutdown.signal,
    closed,
    reached: new AbortController(),
    stalled: new AbortController(),
  }
  try {
    await withClient(options, (client) => readAsMember(client, { request, options, format, progress, exitSignals }))
  } catch (error) {
    if (closed.signal.aborted) {
      // The reader may not have read everything that was written to the pipe, so only committed offsets are certain.
      const text = `the output was closed; ${committedText(request.group, progress)}; --count N commits exactly N records\n`
      if (options.quiet !== true && options.output === 'table') writeDiagnostic(text)
      return
    }
    if (!shutdown.signal.aborted) throw withSeekHint(error, request.group)
    throw interruptedError(
      `stopped after ${pluralize(progress.recordCount, 'record')}; ${committedText(request.group, progress)}`,
      'run the same command to resume',
    )
  } finally {
    restoreOutput()
  }
  if (options.quiet !== true) writeDiagnostic(summary(request, progress, performance.now() - startedAtMs, options))
}

interface MemberContext {
  readonly request: GroupConsumeRequest
  readonly options: ConsumeOptions
  readonly format: RecordFormat
  readonly progress: GroupProgress
  readonly exitSignals: ExitSignals
}

interface CopyContext extends MemberContext {
  readonly decoder: ConsumeDecoder
}

async function readAsMember(client: Client, context: MemberContext): Promise<void> {
  const { request, options, format, progress, exitSignals } = context
  const { group, topics, topicPattern, instanceId, from } = request
  // Check that the topics exist, because the group would wait indefinitely for a mistyped topic.
  if (topics.length > 0) await client.admin.describeTopics(topics, { signal: exitSignals.interrupted })
  const log = (line: string): void => {
    if (options.quiet !== true) writeDiagnostic(line)
  }
  const endDetector = new GroupEndDetector(client.admin, isolationOf(options), () => exitSignals.reached.abort(), log)
  const { interrupted, closed, stalled } = exitSignals
  using decoder = createDecoder(client, options, format, AbortSignal.any([interrupted, closed.signal, stalled.signal]))
  await using consumer = createConsumer(client, { isolation: isolationOf(options), rack: options.rack })
  const subscription = await consumer.subscribe(
    {
      group,
      topics,
      topicPattern,
      instanceId,
      from,
      autoCommitIntervalMs: COMMIT_INTERVAL_MS,
      closeTimeoutMs: CLOSE_TIMEOUT_MS,
      ...(options.follow === true ? {} : { onAssigned: (partitions) => endDetector.addPartitions(partitions) }),
    },
    { signal: exitSignals.interrupted },
  )
  printGroupEvents(subscription, log, progress)
  printConnectionEvents(subscription, log, (error) => {
    if (options.follow === true) log(`${error.message}\n`)
    else exitSignals.stalled.abort(error)
  })
  if (options.follow !== true) endDetector.watch(subscription)
  try {
    await copyRecords(subscription, { ...context, decoder }, endDetector)
    progress.leftToOthers = endDetector.othersWithUnreadRecords
  } finally {
    endDetector.close()
    await subscription.close()
  }
}

async function copyRecords(
  subscription: GroupSubscription,
  context: CopyContext,
  endDetector: GroupEndDetector,
): Promise<void> {
  const { options, progress, exitSignals } = context
  const out = new ChunkWriter(process.stdout)
  const limit = options.count ?? Number.POSITIVE_INFINITY
  const { interrupted, closed, reached, stalled } = exitSignals
  const signal = AbortSignal.any([interrupted, closed.signal, reached.signal, stalled.signal])
  try {
    for await (const batch of subscription.batches({ signal })) {
      const nextOffset = await copyBatch(batch, out, context, signal)
      // The next iteration marks the batch as processed, so its output must be written first.
      await out.flushAndWait()
      if (progress.recordCount === limit) {
        const { topic, partition, leaderEpoch } = batch
        return await subscription.commit({ topic, partition, offset: nextOffset, leaderEpoch })
      }
      endDetector.check()
    }
  } catch (error) {
    if (stalled.signal.aborted && !interrupted.aborted) throw stalled.signal.reason
    if (!reached.signal.aborted || !isStratalogError(error, 'CANCELLED')) throw error
  }
}

/**
 * Writes the batch's records to `out`, and stops early when the command has written `--count` records.
 * @returns the offset after the last record written.
 */
async function copyBatch(
  batch: ConsumerBatch,
  out: ChunkWriter,
  { options, format, decoder, progress }: CopyContext,
  signal: AbortSignal,
): Promise<number> {
  const limit = options.count ?? Number.POSITIVE_INFINITY
  const needsHeaders = decoder.needsHeaders(batch)
  for (const record of batch) {
    const decoded = decoder.decode(record, needsHeaders)
    const isOutputFull = format.write(record, out, decoded instanceof Promise ? await decoded : decoded)
    progress.recordCount += 1
    progress.bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0)
    if (isOutputFull) await out.drain(signal)
    if (progress.recordCount === limit) return record.offset + 1
  }
  return batch.nextOffset
}

function printGroupEvents(
  subscription: GroupSubscription,
  log: (line: string) => unknown,
  { committed }: GroupProgress,
): void {
  const { group } = subscription
  // Each partition is reported when its leader responds. Reports that arrive together share a line.
  let newlyAssigned: TopicPartition[] = []
  subscription.on('assigned', (topicPartitions) => {
    if (newlyAssigned.length === 0) setTimeout(printAssigned, ASSIGNMENT_DELAY_MS).unref()
    newlyAssigned.push(...topicPartitions)
  })
  const printAssigned = (): void => {
    if (!subscription.closed) log(`group ${group} assigned ${formatTopicPartitions(newlyAssigned)}\n`)
    newlyAssigned = []
  }
  subscription.on('revoked', (topicPartitions) => {
    if (!subscription.closed) log(`group ${group} revoked ${formatTopicPartitions(topicPartitions)}\n`)
  })
  subscription.on('lost', ({ partitions, reason }) =>
    log(`lost ${formatTopicPartitions(partitions)}: ${reason.message}\n`),
  )
  subscription.on('committed', (offsets) => {
    for (const { topic, partition, offset } of offsets) committed.set(`${topic}-${partition}`, offset)
  })
  subscription.on('commitFailed', ({ topic, partition, error }) =>
    log(`records of ${topic}-${partition} may be redelivered: ${error.code}: ${error.message}\n`),
  )
}

/** Adds a `group seek` hint to an OFFSET_OUT_OF_RANGE error. */
function withSeekHint(error: unknown, group: string): unknown {
  if (!isStratalogError(error)) return error
  const { code, message, topic, partition, cause } = error
  // Unwraps an error thrown by this command's own `onAssigned` hook.
  if (code === 'HANDLER_FAILED' && isStratalogError(cause)) return cause
  if (code !== 'OFFSET_OUT_OF_RANGE' || topic === null) return error
  const hint = `reset the group to an existing offset: stratalog group seek ${shellQuote(group)} --to earliest --topic ${topic}:${partition}`
  return new StratalogError(code, message, { cause: error, topic, hint, ...(partition === null ? {} : { partition }) })
}

function committedText(group: string, { committed }: GroupProgress): string {
  if (committed.size === 0) return `group ${group} has no new commits`
  const topicPartitions = [...committed]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, offset]) => `${name} at ${offset}`)
  return `group ${group} resumes from ${topicPartitions.join(', ')}`
}

function summary(
  { group }: GroupConsumeRequest,
  { recordCount, bytes, committed, leftToOthers }: GroupProgress,
  durationMs: number,
  { output }: ConsumeOptions,
): string {
  if (output !== 'table') {
    const nextOffsets = Object.fromEntries(committed)
    const otherOwners = leftToOthers.map(({ member: { memberId, address }, partitions }) => ({
      memberId,
      address,
      partitions: partitions.map(({ topic, partition }) => ({ topic, partition })),
    }))
    const counts = { group, recordCount, bytes, durationMs: Math.round(durationMs), nextOffsets }
    return `${JSON.stringify({ ...counts, leftToOthers: otherOwners })}\n`
  }
  const rate = formatRate(recordCount, bytes, durationMs)
  const others = leftToOthers.map(
    (each) => `${memberName(each)} reads the remaining records of ${formatTopicPartitions(each.partitions)}\n`,
  )
  const size = `${formatBytes(bytes)} in ${formatDuration(durationMs)}`
  return `read ${pluralize(recordCount, 'record')}, ${size} (${rate})\n${others.join('')}`
}
