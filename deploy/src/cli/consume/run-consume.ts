/**
 * `stratalog consume`: resolves the offsets to read, then copies the records to standard output.
 *
 * Memory is bounded by the consumer's prefetch and one output chunk. A slow reader of the output applies backpressure.
 */

import type { Client } from '@stratalog/client'
import {
  type Consumer,
  type ConsumerBatch,
  type ConsumerRecord,
  createConsumer,
  type StartPosition,
} from '@stratalog/consumer'
import { pluralize } from '@stratalog/proto'
import { withClient } from '../cluster/connect.ts'
import { parseRecordPosition, type RecordPosition, resolvedTimeText } from '../input/record-position.ts'
import { ChunkWriter } from '../output/chunk-writer.ts'
import { formatBytes, formatDuration, formatRate } from '../output/quantity.ts'
import type { RecordFormat } from '../output/record-format.ts'
import { printResolvedTimes } from '../output/warning.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { log, printConnectionEvents } from './connection-events.ts'
import { createDecoder, formatOf } from './consume-decoder.ts'
import { type ConsumeOptions, isolationOf, planConsume } from './consume-request.ts'
import { choosePartitions, isInPeriod, planQueries, planRanges, type ReadRange, type ReadRequest } from './read-plan.ts'

/** Beyond this size, a tail is ordered in several parts. */
const ORDERED_BYTES_MAX = 64 * 1024 * 1024
/** The estimated memory of a record without its key and value. */
const RECORD_BYTES = 200

/** What `consume` needs of a batch. */
type Records = Iterable<ConsumerRecord> & Pick<ConsumerBatch, 'mayHaveHeader'>

/** The records of a partition's tail, by their first and last offset. The range is empty if `last` is lower. */
interface TailRange {
  readonly start: number
  readonly last: number
}

interface Tail {
  readonly range: ReadRange
  /** The last records, oldest first. */
  readonly records: { readonly offset: number; readonly timestamp: number }[]
  readonly last: number
  start: number
}

interface ReadProgress {
  recordCount: number
  bytes: number
  /** Next offset by partition. */
  readonly positions: Map<number, number>
}

/** Runs the command. Errors: `INTERRUPTED` (status 130) after Ctrl-C, with the offsets from which to resume. */
export async function runConsume(topics: readonly string[], options: ConsumeOptions): Promise<void> {
  const request = planConsume(topics, options)
  if (request.kind === 'group') await (await import('./run-group-consume.ts')).runGroupConsume(request, options)
  else await consumeTopic(request.topic, options)
}

async function consumeTopic(topic: string, options: ConsumeOptions): Promise<void> {
  const request: ReadRequest = {
    topic,
    from: parseRecordPosition('--from', options.from, Date.now()),
    until: options.until === undefined ? null : parseRecordPosition('--until', options.until, Date.now()),
    follow: options.follow === true,
  }
  const format = formatOf(options)
  printResolvedTimes([resolvedTimeText('--from', request.from), resolvedTimeText('--until', request.until)], options)
  using shutdown = new ShutdownSignal()
  const startedAtMs = performance.now()
  const progress: ReadProgress = { recordCount: 0, bytes: 0, positions: new Map() }
  try {
    await withClient(options, async (client) => {
      const { ranges, tails } = await findRanges(client, request, options, shutdown.signal)
      for (const { partition, start } of ranges) progress.positions.set(partition, start)
      const nonEmptyRanges = ranges.filter(({ start, end }) => end === null || start < end)
      if (nonEmptyRanges.length === 0) return
      await copyRecords(client, request, nonEmptyRanges, { tails, options, format, progress, signal: shutdown.signal })
    })
  } catch (error) {
    const message = `stopped after ${pluralize(progress.recordCount, 'record')}; next offsets: ${positionsText(topic, progress)}`
    throw shutdown.explain(error, message, 'resume with --partition P --from OFFSET')
  }
  log(options, summary(topic, progress, performance.now() - startedAtMs, options))
}

async function findRanges(
  client: Client,
  request: ReadRequest,
  options: ConsumeOptions,
  signal: AbortSignal,
): Promise<{ ranges: ReadRange[]; tails: CopyContext['tails'] }> {
  const [topicDescription] = await client.admin.describeTopics([request.topic])
  const existing = topicDescription?.partitions.map(({ partition }) => partition) ?? []
  const partitions = choosePartitions(request.topic, existing, options.partition)
  const queries = planQueries(request, partitions)
  const isolation = isolationOf(options)
  const results = await client.admin.listOffsets(queries, { isolation })
  const ranges = planRanges(request, results)
  const count = options.tail ?? options.tailEach
  if (count === undefined) return { ranges, tails: null }
  await using consumer = createConsumer(client, { isolation, rack: options.rack })
  const existingRanges = planRanges({ ...request, follow: false }, results)
  const tails = new Map<number, TailRange>()
  for (const together of options.tail === undefined ? existingRanges.map((range) => [range]) : [existingRanges])
    for (const [partition, tail] of await findTails(consumer, request, together, count, signal))
      tails.set(partition, tail)
  return { ranges: ranges.map((range) => ({ ...range, start: tails.get(range.partition)!.start })), tails }
}

interface CopyContext {
  /** By partition; `null` without `--tail` and `--tail-each`. */
  readonly tails: ReadonlyMap<number, TailRange> | null
  readonly options: ConsumeOptions
  readonly format: RecordFormat
  readonly progress: ReadProgress
  readonly signal: AbortSignal
}

async function copyRecords(
  client: Client,
  request: ReadRequest,
  ranges: readonly ReadRange[],
  context: CopyContext,
): Promise<void> {
  const { topic } = request
  const { tails, options, format, progress, signal } = context
  const startPosition = tails === null ? startPositionOf(request.from) : null
  const out = new ChunkWriter(process.stdout)
  const limit = options.count ?? Number.POSITIVE_INFINITY
  using decoder = createDecoder(client, options, format, signal)
  await using consumer = createConsumer(client, { isolation: isolationOf(options), rack: options.rack })
  const ends = Object.fromEntries(ranges.flatMap(({ partition, end }) => (end === null ? [] : [[partition, end]])))
  const subscription = await consumer.assign(
    {
      from: startPosition ?? undefined,
      partitions: ranges.map(({ partition, start }) => ({
        topic,
        partition,
        offset: startPosition === null ? start : undefined,
      })),
      ...(Object.keys(ends).length === 0 ? {} : { until: { offsets: { [topic]: ends } } }),
    },
    { signal },
  )
  const connectionFailure = new AbortController()
  printConnectionEvents(subscription, options, connectionFailure)
  const readSignal = AbortSignal.any([signal, connectionFailure.signal])
  try {
    const batches = subscription.batches({ signal: readSignal })
    for await (const batch of tails === null ? batches : inTimeOrder(batches, tails)) {
      const needsHeaders = decoder.needsHeaders(batch)
      for (const record of batch) {
        if (!isInPeriod(request, record.timestamp)) continue
        let decoded = decoder.decode(record, needsHeaders)
        if (decoded instanceof Promise) {
          out.flush()
          decoded = await decoded
        }
        const isOutputFull = format.write(record, out, decoded)
        progress.recordCount += 1
        progress.bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0)
        progress.positions.set(record.partition, record.offset + 1)
        if (isOutputFull) await out.drain(readSignal)
        if (progress.recordCount === limit) return
      }
      if (options.follow === true) out.flush()
    }
  } catch (error) {
    throw connectionFailure.signal.aborted && !signal.aborted ? connectionFailure.signal.reason : error
  } finally {
    out.flush()
  }
}

/**
 * The symbolic start position; `null` starts at the offsets of the ranges. `earliest` and timestamps are left for the
 * consumer to resolve, because a precomputed offset could be deleted before the first fetch.
 */
function startPositionOf(from: RecordPosition): StartPosition | null {
  if (from.kind === 'earliest') return 'earliest'
  return from.kind === 'timestamp' && from.timestampMs >= 0 ? { timestamp: from.timestampMs } : null
}

function positionsText(topic: string, progress: ReadProgress): string {
  return [...progress.positions].map(([partition, offset]) => `${topic}-${partition} at ${offset}`).join(', ')
}

function summary(topic: string, progress: ReadProgress, durationMs: number, options: ConsumeOptions): string {
  const { recordCount, bytes, positions } = progress
  if (options.output !== 'table') {
    const nextOffsets = Object.fromEntries(positions)
    return `${JSON.stringify({ topic, recordCount, bytes, durationMs: Math.round(durationMs), nextOffsets })}\n`
  }
  const rate = formatRate(recordCount, bytes, durationMs)
  return `read ${pluralize(recordCount, 'record')}, ${formatBytes(bytes)} in ${formatDuration(durationMs)} (${rate})\n`
}

/**
 * Returns, by partition, the parts of the ranges that have the last `count` records by timestamp.
 * @param ranges each has an end.
 */
async function findTails(
  consumer: Consumer,
  request: ReadRequest,
  ranges: readonly ReadRange[],
  count: number,
  signal: AbortSignal,
): Promise<ReadonlyMap<number, TailRange>> {
  const tails: Tail[] = []
  for (const range of ranges) tails.push(await readTail(consumer, request, range, count, signal))
  const newestOf = ({ records }: Tail): number => records.at(-1)?.timestamp ?? Number.NEGATIVE_INFINITY
  for (let taken = 0; taken < count && tails.length > 0; taken++) {
    const tail = tails.reduce((newest, each) => (newestOf(each) > newestOf(newest) ? each : newest))
    tail.start = tail.records.pop()?.offset ?? tail.start
  }
  return new Map(tails.map(({ range, start, last }) => [range.partition, { start, last }]))
}

/** Merges the batches by timestamp until all tails have arrived, and keeps each partition's order. Passes on the rest. */
async function* inTimeOrder(
  batches: AsyncIterable<ConsumerBatch>,
  tails: ReadonlyMap<number, TailRange>,
): AsyncIterable<Records> {
  const awaited = new Map([...tails].filter(([, { start, last }]) => start <= last))
  const newestMs = new Map<number, number>()
  const held: { readonly record: ConsumerRecord; readonly orderMs: number }[] = []
  let heldBytes = 0
  const release = (): Records => {
    heldBytes = 0
    const ordered = held.splice(0).sort((a, b) => a.orderMs - b.orderMs)
    return Object.assign(
      ordered.map(({ record }) => record),
      { mayHaveHeader: () => true },
    )
  }
  for await (const batch of batches) {
    if (awaited.size === 0) {
      yield batch
      continue
    }
    for (const record of batch) {
      const { partition, offset, timestamp, key, value } = record
      const orderMs = Math.max(timestamp, newestMs.get(partition) ?? timestamp)
      newestMs.set(partition, orderMs)
      held.push({ record, orderMs })
      heldBytes += RECORD_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
      if (offset >= (awaited.get(partition)?.last ?? 0)) awaited.delete(partition)
    }
    if (awaited.size === 0 || heldBytes > ORDERED_BYTES_MAX) yield release()
  }
  yield release()
}

/** Reads ever further back, because compaction and transactions leave offsets without records. */
async function readTail(
  consumer: Consumer,
  request: ReadRequest,
  range: ReadRange,
  count: number,
  signal: AbortSignal,
): Promise<Tail> {
  const { topic } = request
  const { partition, start } = range
  let records: Tail['records'] = []
  for (let [end, span] = [range.end!, count]; end > start && records.length < count; span *= 4) {
    const offset = Math.max(start, end - span)
    const until = { offsets: { [topic]: { [partition]: end } } }
    await using subscription = await consumer.assign({ partitions: [{ topic, partition, offset }], until }, { signal })
    let earlier: Tail['records'] = []
    for await (const batch of subscription.batches({ signal })) {
      for (const { offset, timestamp } of batch) if (isInPeriod(request, timestamp)) earlier.push({ offset, timestamp })
      earlier = earlier.slice(-count)
    }
    records = earlier.concat(records)
    end = offset
  }
  return { range, records, start: range.end!, last: records.at(-1)?.offset ?? -1 }
}
