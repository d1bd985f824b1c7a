/**
 * Plans a replay: resolves `from` and `to` to an offset range in each partition, and divides these ranges into smaller
 * ones, called splits. The plan specifies exact offsets, so it reads the same records whenever and wherever it runs.
 */

import { throwIfAborted } from '@stratalog/client'
import { checkOptions, mapConcurrently, StratalogError, type TopicPartition, topicPartitionKey } from '@stratalog/proto'
import { filesMissing, invalidField } from './errors.ts'
import type { OffsetRange } from './gap.ts'
import {
  REPLAY_MANIFEST_FORMAT,
  REPLAY_MANIFEST_VERSION,
  type ReplayManifest,
  type ReplayPartition,
  type ReplaySplit,
  type ReplayTopic,
  splitId,
} from './manifest.ts'
import { manifestId } from './manifest-id.ts'
import { omissionError, type SettledBounds, settledBounds } from './omissions.ts'
import { checkOptionRules } from './option-rules.ts'
import { PARTITION, SPLITS } from './option-values.ts'
import { boundText, checkBound, checkBoundOrder, checkedOffsetInLog, resolveBound } from './plan-bounds.ts'
import { PLAN_OPTIONS, type PlanReplayOptions } from './plan-options.ts'
import type { Omission, PartitionOffsetRange, ReplaySource, SourceBounds, SourceTopic } from './source.ts'
import { divideIntoSplits, type SplitRange } from './split-cuts.ts'

const DEFAULT_SPLIT_BYTES = 64 * 1024 * 1024
/** Candidate split points per split. More points give more evenly sized splits. */
const POINTS_PER_SPLIT = 8

/**
 * Creates the manifest of a replay.
 * Errors: INVALID_REQUEST naming the option; UNKNOWN_TOPIC_OR_PARTITION; OFFSET_OUT_OF_RANGE if `from` or `to` is
 * outside the log, and OFFSET_NOT_AVAILABLE if the source lacks requested records, unless `onOutOfRange` is `clamp`;
 * any error of the source.
 */
export async function planReplay(source: ReplaySource, options: PlanReplayOptions): Promise<ReplayManifest> {
  const manifest = await planSelectedRanges(source, options, async (scope) =>
    (await firstRanges(source, scope, options)).map((range, index) => {
      // Timestamps need not increase with offsets, so a record of the period may be anywhere up to the log's end.
      const endOffset =
        range.period?.toTimestampMs === undefined ? range.endOffset : scope.partitions[index]!.visibleEnd
      return { ...range, endOffset }
    }),
  )
  if (options.onOutOfRange !== 'clamp') checkArchivesCover(manifest, options)
  return manifest
}

/** A backup or bucket may lack the records of a period that ends after it was last written. */
function checkArchivesCover({ topics, createdAtMs }: ReplayManifest, { to = 'latest' }: PlanReplayOptions): void {
  const end = checkBound(to, 'to', createdAtMs)
  if (end.kind !== 'timestamp') return
  for (const { topic, archive } of topics) {
    const writtenAtMs = archive?.writtenAtMs ?? Number.POSITIVE_INFINITY
    if (writtenAtMs >= end.timestampMs) continue
    const message = `this copy of ${topic} is from ${new Date(writtenAtMs).toISOString()}, before the end of the period`
    const hint = "Read the cluster or a newer copy. To omit later records, choose onOutOfRange 'clamp'."
    throw new StratalogError('OFFSET_NOT_AVAILABLE', message, { topic, hint })
  }
}

/** Like {@link requestedRanges}, but fails if `from` is after `to` in every partition. */
export async function firstRanges(
  source: ReplaySource,
  scope: PlanScope,
  options: PlanReplayOptions,
): Promise<PartitionOffsetRange[]> {
  const ranges = await requestedRanges(source, scope, options)
  const isReversed = ({ startOffset, endOffset, period }: PartitionOffsetRange): boolean =>
    startOffset > endOffset && period?.toTimestampMs === undefined
  if (ranges.length === 0 || !ranges.every(isReversed)) return ranges
  const { from = 'earliest', to = 'latest' } = options
  throw invalidField('from', `from (${boundText(from)}) is after to (${boundText(to)}) in every partition`)
}

/** The partitions of a plan, with their bounds at the time of planning. */
export interface PlanScope extends Pick<SettledBounds, 'partitions'> {
  readonly createdAtMs: number
}

/**
 * Resolves `from` and `to` in each partition, in order. A range's start may be after its end. A time gives the first
 * record at or after it, and a bound of the range's period.
 */
export async function requestedRanges(
  source: ReplaySource,
  { createdAtMs, partitions }: PlanScope,
  options: PlanReplayOptions,
): Promise<PartitionOffsetRange[]> {
  if (partitions.length === 0) return []
  const { from = 'earliest', to = 'latest', signal } = options
  const checkedFrom = checkBound(from, 'from', createdAtMs)
  const checkedTo = checkBound(to, 'to', createdAtMs)
  const topicPartitions = partitions.map(({ topic, topicId, partition }) => ({ topic, topicId, partition }))
  checkBoundOrder(checkedFrom, checkedTo, topicPartitions)
  const starts = await resolveBound(source, checkedFrom, topicPartitions, partitions, { signal })
  const ends = await resolveBound(source, checkedTo, topicPartitions, partitions, { signal })
  return topicPartitions.map((topicPartition, index) => {
    const bounds = partitions[index]!
    const range = rangeOf(topicPartition, starts[index] ?? null, ends[index] ?? null, bounds, options)
    const period = {
      ...(checkedFrom.kind === 'timestamp' && { fromTimestampMs: checkedFrom.timestampMs }),
      ...(checkedTo.kind === 'timestamp' &&
        range.endOffset < bounds.visibleEnd && { toTimestampMs: checkedTo.timestampMs }),
    }
    return Object.keys(period).length === 0 ? range : { ...range, period }
  })
}

/** Like {@link planReplay}, but `selectRanges` determines the range of each partition. */
export async function planSelectedRanges(
  source: ReplaySource,
  options: PlanReplayOptions,
  selectRanges: (scope: PlanScope) => Promise<readonly PartitionOffsetRange[]>,
): Promise<ReplayManifest> {
  const { from = 'earliest', to = 'latest', signal } = options
  checkOptions('planReplay', options, PLAN_OPTIONS)
  checkPlanOptions(options)
  const createdAtMs = Date.now()
  // Report an invalid bound before the source is accessed.
  const kinds = { head: checkBound(from, 'from', createdAtMs).kind, tail: checkBound(to, 'to', createdAtMs).kind }
  const callOptions = { signal }
  const clusterId = await source.clusterId(callOptions)
  const topics = await mapConcurrently(options.topics, (name) => source.topic(name, callOptions))
  checkDistinctNames(topics)
  const selected = topics.map((topic) => ({ ...topic, selected: chosenPartitions(topic, options.partitions) }))
  const isAccepted = ({ kind }: Omission): boolean =>
    kind === 'partition'
      ? options.partitions !== undefined || (options.onOutOfRange === 'clamp' && source.kind === 'bucket')
      : options.onOutOfRange === 'clamp' || kinds[kind] === 'offset' || kinds[kind] === 'group'
  const { partitions, omissions } = await settledBounds(source, selected, isAccepted, callOptions)
  const requested = await selectRanges({ createdAtMs, partitions })
  checkOmissions(omissions, requested)
  // Where `from` is after `to` in only some partitions, those partitions get an empty range.
  const ranges = requested.map((range) => ({ ...range, endOffset: Math.max(range.startOffset, range.endOffset) }))
  const plannedRanges = withStableEnds(await planRanges(source, ranges, options), partitions)
  const incomplete = plannedRanges.flatMap(({ range, missing }) =>
    missing.length === 0 ? [] : [{ ...range, missing }],
  )
  if (incomplete.length > 0 && options.skipCorrupt !== true) throw filesMissing(incomplete)
  const splits = plannedRanges.flatMap(({ splits }) => splits)
  const plannedTopics = topics.map(({ topic, topicId, archive }) => ({
    topic,
    topicId,
    partitions: plannedRanges.flatMap(({ range, partition }) => (range.topic === topic ? [partition] : [])),
    ...(archive === undefined ? {} : { archive }),
  }))
  plannedTopics.sort((a, b) => (a.topic < b.topic ? -1 : 1))
  const content = { topics: plannedTopics satisfies ReplayTopic[], splits }
  return {
    format: REPLAY_MANIFEST_FORMAT,
    version: REPLAY_MANIFEST_VERSION,
    id: manifestId(content),
    clusterId,
    createdAtMs,
    from: boundText(from),
    to: boundText(to),
    ...content,
  }
}

function checkOmissions(omissions: readonly Omission[], ranges: readonly PartitionOffsetRange[]): void {
  for (const omission of omissions) {
    const { kind, topic, partition, endOffset } = omission
    if (kind === 'partition')
      throw omissionError(omission, 'Or select the partitions that are here with the option partitions.')
    const range = ranges.find((each) => each.topic === topic && each.partition === partition)
    if (kind === 'tail' || (range !== undefined && range.startOffset <= endOffset))
      throw omissionError(omission, "To omit those records, choose onOutOfRange 'clamp'.")
  }
}

function checkPlanOptions(options: PlanReplayOptions): void {
  const { topics, splits, splitBytes, partitions, onOutOfRange } = options
  if (!Array.isArray(topics) || topics.length === 0) throw invalidField('topics', 'topics is empty: name at least one')
  checkOptionRules(options)
  if (splits !== undefined && !isBetween(splits, SPLITS.min, SPLITS.max)) {
    throw invalidField('splits', `splits is ${splits}; it must be an integer of ${SPLITS.min}..${SPLITS.max}`)
  }
  if (splitBytes !== undefined && !isBetween(splitBytes, 1, Number.MAX_SAFE_INTEGER)) {
    throw invalidField('splitBytes', `splitBytes is ${splitBytes}; it must be an integer of 1..2^53-1`)
  }
  const invalidPartition = partitions?.find((partition) => !isBetween(partition, PARTITION.min, PARTITION.max))
  if (invalidPartition !== undefined || partitions?.length === 0) {
    throw invalidField('partitions', `partitions is [${partitions}]; it must name partitions by number`)
  }
  if (onOutOfRange !== undefined && onOutOfRange !== 'fail' && onOutOfRange !== 'clamp') {
    throw invalidField('onOutOfRange', `onOutOfRange is ${String(onOutOfRange)}; it must be 'fail' or 'clamp'`)
  }
}

/** Topics that are given by id may have the same name, which would mix their splits and output files. */
function checkDistinctNames(topics: readonly SourceTopic[]): void {
  const name = topics.map(({ topic }) => topic).find((each, index, names) => names.indexOf(each) !== index)
  if (name !== undefined)
    throw invalidField('topics', `two of the topics have the name ${name}: replay them separately`)
}

function isBetween(value: number, min: number, max: number): boolean {
  return Number.isSafeInteger(value) && value >= min && value <= max
}

function chosenPartitions({ topic, partitions }: SourceTopic, chosen: readonly number[] | undefined): number[] {
  if (chosen === undefined) return [...partitions]
  const missing = chosen.find((partition) => !partitions.includes(partition))
  if (missing !== undefined) {
    throw invalidField('partitions', `there is no partition ${missing} of ${topic} here; there are ${partitions}`)
  }
  return [...new Set(chosen)].sort((a, b) => a - b)
}

function rangeOf(
  topicPartition: TopicPartition & { readonly topicId: string },
  start: number | null,
  end: number | null,
  bounds: SourceBounds,
  { onOutOfRange = 'fail' }: PlanReplayOptions,
): PartitionOffsetRange {
  if (end === null) {
    const name = `${topicPartition.topic}-${topicPartition.partition}`
    throw invalidField('to', `to refers to a group that has no committed offset in ${name}`)
  }
  const startOffset = checkedOffsetInLog('from', topicPartition, start ?? bounds.logStartOffset, bounds, onOutOfRange)
  const endOffset = checkedOffsetInLog('to', topicPartition, end, bounds, onOutOfRange)
  return { ...topicPartition, startOffset, endOffset }
}

interface PlannedRange {
  readonly range: PartitionOffsetRange
  readonly partition: ReplayPartition
  readonly splits: readonly ReplaySplit[]
  readonly missing: readonly OffsetRange[]
}

async function planRanges(
  source: ReplaySource,
  ranges: readonly PartitionOffsetRange[],
  { splits, splitBytes = DEFAULT_SPLIT_BYTES, signal }: PlanReplayOptions,
): Promise<PlannedRange[]> {
  let targetBytes = splitBytes
  if (splits !== undefined) {
    // Measure the total size first, to derive the split size from the requested number of splits.
    const unsplitRanges = await mapConcurrently(ranges, ({ period: _, ...range }) =>
      source.range(range, Number.MAX_SAFE_INTEGER, { signal }),
    )
    const totalBytes = unsplitRanges.reduce((sum, { points }) => sum + bytesOf(points), 0)
    targetBytes = Math.max(1, Math.ceil(totalBytes / splits))
  }
  const pointSpacingBytes = Math.max(1, Math.floor(targetBytes / POINTS_PER_SPLIT))
  return await mapConcurrently(ranges, async ({ period, ...range }) => {
    throwIfAborted(signal)
    const { topic, topicId, partition, startOffset, endOffset } = range
    const rangeInfo = await source.range(range, pointSpacingBytes, { signal })
    const { hosts, leaderEpochMax, manifestKey } = rangeInfo
    const pieces = divideIntoSplits(startOffset, endOffset, rangeInfo.points, targetBytes)
    return {
      range,
      partition: { partition, startOffset, endOffset, leaderEpochs: epochsOf(pieces), bytes: bytesOf(pieces) },
      splits: pieces.map(({ startOffset, endOffset, bytes, leaderEpoch }) => {
        const id = splitId(topic, partition, startOffset, endOffset)
        const split = { id, topic, topicId, partition, startOffset, endOffset, bytes, leaderEpoch, hosts }
        return {
          ...split,
          ...(period === undefined ? {} : { period }),
          ...(leaderEpochMax === undefined ? {} : { leaderEpochMax }),
          ...(manifestKey === undefined ? {} : { manifestKey }),
        }
      }),
      missing: rangeInfo.missing ?? [],
    }
  })
}

/** Records the offsets without records that follow a range, so that an append knows that their deletion is no loss. */
function withStableEnds(ranges: readonly PlannedRange[], partitions: PlanScope['partitions']): PlannedRange[] {
  const boundsByKey = new Map(partitions.map((each) => [topicPartitionKey(each.topic, each.partition), each]))
  return ranges.map((planned) => {
    const { topic, partition, endOffset } = planned.range
    const { visibleEnd, stableEnd = 0 } = boundsByKey.get(topicPartitionKey(topic, partition))!
    if (endOffset < visibleEnd || endOffset >= stableEnd) return planned
    return { ...planned, partition: { ...planned.partition, stableEnd } }
  })
}

function epochsOf(pieces: readonly SplitRange[]): ReplayPartition['leaderEpochs'] {
  const epochs: { leaderEpoch: number; startOffset: number }[] = []
  for (const { leaderEpoch, startOffset } of pieces) {
    if (leaderEpoch !== null && leaderEpoch !== epochs.at(-1)?.leaderEpoch) epochs.push({ leaderEpoch, startOffset })
  }
  return epochs
}

function bytesOf(parts: readonly { readonly bytes: number }[]): number {
  return parts.reduce((sum, { bytes }) => sum + bytes, 0)
}
