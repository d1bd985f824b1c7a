/**
 * `stratalog consume --group`: copies the partitions that the group assigns to this member to standard output.
 *
 * A batch is committed only after its last byte has left the process. A crash or a closed output may therefore repeat
 * records, but loses none. Memory is bounded by the consumer's prefetch and one output chunk.
 */

import { type AdminClient, type Client, isStratalogError, StratalogError } from '@stratalog/client'
import { type AssignedPartition, type ConsumerBatch, createConsumer, type GroupSubscription } from '@stratalog/consumer'
import { pluralize, type TopicPartition } from '@stratalog/proto'
import { cli, escapeLine } from '@stratalog/proto/terminal-text'
import { withClient } from '../cluster/connect.ts'
import { formatTopicPartitions } from '../group/partition-selection.ts'
import { formatTimestamp } from '../input/timestamp.ts'
import { ChunkWriter } from '../output/chunk-writer.ts'
import { onOutputClosed } from '../output/closed-output.ts'
import { formatBytes, formatDuration, formatRate } from '../output/quantity.ts'
import type { RecordFormat } from '../output/record-format.ts'
import { printResolvedTimes } from '../output/warning.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { log, printConnectionEvents } from './connection-events.ts'
import { type ConsumeDecoder, createDecoder, formatOf } from './consume-decoder.ts'
import { type ConsumeOptions, type GroupConsumeRequest, isolationOf } from './consume-request.ts'
import { findLaggingMembers, type LaggingMember } from './lagging-members.ts'

const CHECK_INTERVAL_MS = 100
/** The poll interval while waiting for a silent member's session to expire, which takes seconds. */
const WAITING_INTERVAL_MS = 500
/** The time without a heartbeat after which a member is reported as silent. Members send one every few seconds. */
const SILENCE_MS = 4_000

/**
 * Decides when `consume --group` without `--follow` is done: this member has read each partition up to its end offset
 * at assignment time, and the group will assign no more partitions to it.
 *
 * If another member has unread partitions and has stopped sending heartbeats, this member waits until the other one
 * returns or its session expires. Those partitions may still be reassigned to this member.
 */
class GroupEndDetector {
  /** The other members that still had unread records in their partitions when this member finished. */
  othersWithUnreadRecords: readonly LaggingMember[] = []
  readonly #admin: AdminClient
  readonly #options: ConsumeOptions
  readonly #reached: AbortController
  /** Ids of silent members that were reported. */
  readonly #reported = new Set<string>()
  #startedAtMs = 0
  #nextCheckAtMs = 0
  /** Each partition's end offset (exclusive) at assignment time. */
  readonly #endOffsets = new Map<string, number>()
  #subscription: GroupSubscription | null = null
  #timer: NodeJS.Timeout | null = null
  #isChecking = false

  /** @param reached is aborted when this member is done. */
  constructor(admin: AdminClient, options: ConsumeOptions, reached: AbortController) {
    this.#admin = admin
    this.#options = options
    this.#reached = reached
  }

  /** The `onAssigned` hook: records the end offsets of newly assigned partitions. Errors: any error of ListOffsets. */
  async addPartitions(partitions: readonly TopicPartition[]): Promise<void> {
    const queries = partitions.map(({ topic, partition }) => ({ topic, partition, position: 'latest' as const }))
    const results = await this.#admin.listOffsets(queries, { isolation: isolationOf(this.#options) })
    for (const { topic, partition, error, visibleEnd } of results) {
      if (error !== null) throw error
      this.#endOffsets.set(keyOf({ topic, partition }), visibleEnd)
    }
  }

  watch(subscription: GroupSubscription): void {
    this.#subscription = subscription
    this.#startedAtMs = performance.now()
    this.#timer = setInterval(() => this.check(), CHECK_INTERVAL_MS)
  }

  /** Checks whether this member is done. Call it after each batch that was read. */
  check(): void {
    if (this.#subscription !== null) void this.#check(this.#subscription)
  }

  close(): void {
    if (this.#timer !== null) clearInterval(this.#timer)
    this.#timer = null
  }

  async #check(subscription: GroupSubscription): Promise<void> {
    if (this.#timer === null || this.#isChecking || performance.now() < this.#nextCheckAtMs) return
    if (!this.#isFullyRead(subscription.assignment)) return
    this.#isChecking = true
    try {
      if (await this.#hasPositionBeyondLogEnd(subscription.assignment)) return
      const group = await this.#admin.describeGroup(subscription.group)
      const thisMember = group.members.find(({ memberId }) => memberId === subscription.memberId)
      const isStable = group.state !== 'assigning' && thisMember !== undefined && thisMember.revoking.length === 0
      const isFullyAssigned = isStable && thisMember.target.length === thisMember.assigned.length
      const { assignment } = subscription
      if (
        this.#timer === null ||
        !isFullyAssigned ||
        thisMember.target.length !== assignment.length ||
        !this.#isFullyRead(assignment)
      )
        return
      const owners = findLaggingMembers(group, thisMember.memberId, performance.now() - this.#startedAtMs)
      if (this.#mustWaitFor(owners)) return
      this.othersWithUnreadRecords = owners
      this.close()
      this.#reached.abort()
    } catch {
      // The coordinator may be unavailable for a moment. If that lasts, the subscription reports it.
    } finally {
      this.#isChecking = false
    }
  }

  /** Whether a committed offset is out of range. The subscription reports or resets it at its first fetch. */
  async #hasPositionBeyondLogEnd(assignment: readonly AssignedPartition[]): Promise<boolean> {
    const ahead = assignment.filter((each) => each.position > this.#endOffsets.get(keyOf(each))!)
    if (ahead.length === 0) return false
    const queries = ahead.map(({ topic, partition }) => ({ topic, partition, position: 'latest' as const }))
    const results = await this.#admin.listOffsets(queries)
    return results.some(({ error, highWatermark }, index) => error === null && ahead[index]!.position > highWatermark)
  }

  #mustWaitFor(owners: readonly LaggingMember[]): boolean {
    const silent = owners.filter(({ isSilent }) => isSilent)
    if (silent.length > 0) this.#nextCheckAtMs = performance.now() + WAITING_INTERVAL_MS
    for (const owner of silent) {
      const { member, partitions, expiresInMs } = owner
      if (member.silentMs < SILENCE_MS || this.#reported.has(member.memberId)) continue
      this.#reported.add(member.memberId)
      const silence = `${memberName(owner)} has sent no heartbeat for ${formatDuration(member.silentMs)}`
      const reassignment = `the group reassigns them in ${formatDuration(expiresInMs)} unless it comes back`
      log(this.#options, `waiting: ${silence} and holds ${formatTopicPartitions(partitions)}; ${reassignment}\n`)
    }
    return silent.length > 0
  }

  #isFullyRead(assignment: readonly AssignedPartition[]): boolean {
    return assignment.every(
      (assigned) => assigned.position >= (this.#endOffsets.get(keyOf(assigned)) ?? Number.POSITIVE_INFINITY),
    )
  }
}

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
  using _outputHandler = onOutputClosed(() => closed.abort())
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
      if (options.output === 'table') log(options, text)
      return
    }
    const message = `stopped after ${pluralize(progress.recordCount, 'record')}; ${committedText(request.group, progress)}`
    throw shutdown.explain(withSeekHint(error, request.group), message, 'run the same command to resume')
  }
  log(options, summary(request, progress, performance.now() - startedAtMs, options))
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
  const endDetector = new GroupEndDetector(client.admin, options, exitSignals.reached)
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
  printGroupEvents(subscription, options, progress)
  printConnectionEvents(subscription, options, stalled)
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
  options: ConsumeOptions,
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
    if (!subscription.closed)
      log(options, `group ${escapeLine(group)} assigned ${formatTopicPartitions(newlyAssigned)}\n`)
    newlyAssigned = []
  }
  subscription.on('revoked', (topicPartitions) => {
    if (!subscription.closed)
      log(options, `group ${escapeLine(group)} revoked ${formatTopicPartitions(topicPartitions)}\n`)
  })
  subscription.on('lost', ({ partitions, reason }) =>
    log(options, `lost ${formatTopicPartitions(partitions)}: ${reason.message}\n`),
  )
  subscription.on('committed', (offsets) => {
    for (const { topic, partition, offset } of offsets) committed.set(`${topic}-${partition}`, offset)
  })
  subscription.on('commitFailed', ({ topic, partition, error }) =>
    log(options, `records of ${topic}-${partition} may be redelivered: ${error.code}: ${error.message}\n`),
  )
}

/** Adds a `group seek` hint to an OFFSET_OUT_OF_RANGE error. */
function withSeekHint(error: unknown, group: string): unknown {
  if (!isStratalogError(error)) return error
  const { code, message, topic, partition, cause } = error
  // Unwraps an error thrown by this command's own `onAssigned` hook.
  if (code === 'HANDLER_FAILED' && isStratalogError(cause)) return cause
  if (code !== 'OFFSET_OUT_OF_RANGE' || topic === null) return error
  const hint = `reset the group to an existing offset: ${cli`group seek ${group} --to earliest --topic ${partition === null ? topic : `${topic}:${partition}`}`}`
  return new StratalogError(code, message, { cause: error, topic, hint, ...(partition === null ? {} : { partition }) })
}

function committedText(group: string, { committed }: GroupProgress): string {
  if (committed.size === 0) return `group ${escapeLine(group)} has no new commits`
  const topicPartitions = [...committed]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, offset]) => `${name} at ${offset}`)
  return `group ${escapeLine(group)} resumes from ${topicPartitions.join(', ')}`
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

/** The name that `group describe` shows, and the member's address. */
function memberName({ member: { instanceId, memberId, address } }: LaggingMember): string {
  return `member ${instanceId || memberId}${address === '' ? '' : ` of ${address}`}`
}

function keyOf({ topic, partition }: TopicPartition): string {
  return `${topic}/${partition}`
}
