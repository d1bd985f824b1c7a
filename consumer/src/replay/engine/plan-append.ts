/**
 * Plans an append: each partition of the export continues at the offset where the export ends.
 *
 * ```
 *  export   [ finished runs ][ interrupted run ]
 *  plan                      [ the same splits ][ deleted ][ new records ]
 * ```
 * The deleted offsets are a split of their own, which the reader reports as a gap.
 */

import { checkOptions, mapConcurrently, type TopicPartition, topicPartitionKey } from '@stratalog/proto'
import { invalidField } from '../errors.ts'
import { type ReplayManifest, wholeSplit } from '../manifest.ts'
import { firstRanges, type PlanScope, planSelectedRanges, requestedRanges } from '../plan.ts'
import { boundText, durationMs } from '../plan-bounds.ts'
import { PLAN_OPTIONS, type PlanReplayOptions, type ReplayBound } from '../plan-options.ts'
import { resolveReadPolicy } from '../read-options.ts'
import { readSplit } from '../read-split.ts'
import { NODE_OUTPUT_FILES } from '../sinks/output-files.ts'
import type { PartitionOffsetRange, ReplaySource } from '../source.ts'
import { cannotAppend, checkTopics, deletedSinceLastRun, lateRecord, sourceBehindExport } from './append-errors.ts'
import { type PlanPart, prependParts } from './append-manifest.ts'
import { checkAncestry, copiedRanges } from './check-ancestry.ts'
import { type ExistingExport, inspectExport } from './existing-export.ts'
import { partitionsByKey } from './export-totals.ts'
import { readJournal } from './journal.ts'
import { checkIsEmpty } from './output-directory.ts'
import type { ExportPartition } from './summary.ts'

export interface PlanAppendOptions extends PlanReplayOptions {
  /**
   * The action when records were deleted before they were exported: `fail` (the default) throws OFFSET_OUT_OF_RANGE,
   * `skip` includes them in the plan. Running such a plan also requires `onDeleted: 'skip'`.
   */
  readonly onDeleted?: 'fail' | 'skip' | undefined
}

export interface AppendPlan {
  readonly manifest: ReplayManifest
  /** The new value of `ExportTotals.from`. */
  readonly from: string
}

/**
 * Returns the plan that an append to the export in `dir` would run now. It neither writes nor locks the directory.
 * Errors: those of `planReplay`; OUTPUT_EXISTS; CHECKPOINT_MISMATCH; CHECKPOINT_DAMAGED; UNKNOWN_TOPIC_ID for a
 * re-created topic; OFFSET_OUT_OF_RANGE if the export's end is outside the source's log, or if that log has other records
 * than the export.
 */
export async function planAppend(
  source: ReplaySource,
  dir: string,
  options: PlanAppendOptions,
): Promise<ReplayManifest> {
  checkOptions('planAppend', options, { ...PLAN_OPTIONS, onDeleted: true })
  const { onDeleted: given, ...planOptions } = options
  const { onDeleted } = resolveReadPolicy({ onDeleted: given })
  const checkpoint = readJournal(NODE_OUTPUT_FILES, dir)
  if (checkpoint === null) {
    checkIsEmpty(NODE_OUTPUT_FILES, dir)
    return await planFirstRun(source, planOptions)
  }
  const existing = inspectExport(NODE_OUTPUT_FILES, dir, checkpoint)
  const { manifest } = await planNextRun(source, existing, planOptions, onDeleted)
  await checkAncestry(
    source,
    copiedRanges(existing.finished, manifest, existing.interrupted?.entries ?? []),
    options.signal,
  )
  return manifest
}

/** Like `planReplay`, but a later append can continue the plan. */
export async function planFirstRun(source: ReplaySource, options: PlanReplayOptions): Promise<ReplayManifest> {
  return await planSelectedRanges(source, options, async (scope) =>
    withPositionalEnds(source, await firstRanges(source, scope, options), scope, options),
  )
}

/**
 * An append continues at one offset per partition, so `to` ends a range at the first record at or after its time. A
 * duration only delays the records behind that one. A fixed time would omit those that are older.
 */
async function withPositionalEnds(
  source: ReplaySource,
  ranges: readonly PartitionOffsetRange[],
  { partitions }: PlanScope,
  { to, onOutOfRange, skipCorrupt, signal }: PlanReplayOptions,
): Promise<PartitionOffsetRange[]> {
  const isChecked = typeof to === 'object' && 'timestamp' in to && onOutOfRange !== 'clamp'
  return await mapConcurrently(ranges, async ({ period: filter = {}, ...range }) => {
    const { toTimestampMs, ...period } = filter
    const { topic, partition } = range
    if (isChecked && toTimestampMs !== undefined) {
      const endOffset = partitions.find((each) => each.topic === topic && each.partition === partition)!.visibleEnd
      const rest = wholeSplit({ ...range, startOffset: Math.max(range.startOffset, range.endOffset), endOffset })
      for await (const batch of readSplit(source, rest, { filter, skipCorrupt, signal })) {
        for (const { offset } of batch) throw lateRecord(range, offset)
      }
    }
    return period.fromTimestampMs === undefined ? range : { ...range, period }
  })
}

export async function planNextRun(
  source: ReplaySource,
  existing: ExistingExport,
  options: PlanReplayOptions,
  onDeleted: 'fail' | 'skip',
): Promise<AppendPlan> {
  const planner = new AppendPlanner(source, existing, options, onDeleted)
  const fresh = await planSelectedRanges(source, options, async (scope) =>
    withPositionalEnds(source, await planner.selectRanges(scope), scope, options),
  )
  const parts = [...(existing.interrupted === null ? [] : [existing.interrupted.manifest]), ...planner.deleted]
  return {
    manifest: prependParts(parts, { ...fresh, from: 'the end of the export' }),
    from: options.from === undefined ? existing.planned.from : fresh.from,
  }
}

class AppendPlanner {
  /** The offsets between the export's end and the log start. */
  readonly deleted: PlanPart[] = []
  readonly #source: ReplaySource
  readonly #existing: ExistingExport
  readonly #options: PlanReplayOptions
  readonly #onDeleted: 'fail' | 'skip'
  readonly #exported: ReadonlyMap<string, ExportPartition>

  constructor(source: ReplaySource, existing: ExistingExport, options: PlanReplayOptions, onDeleted: 'fail' | 'skip') {
    this.#source = source
    this.#existing = existing
    this.#options = options
    this.#onDeleted = onDeleted
    this.#exported = partitionsByKey(existing.planned)
  }

  async selectRanges(scope: PlanScope): Promise<PartitionOffsetRange[]> {
    checkTopics(this.#existing, [...new Map(scope.partitions.map((each) => [each.topic, each])).values()])
    const { from = 'earliest', partitions: chosen } = this.#options
    const { planned } = this.#existing
    const exportedTopics = new Set(planned.partitions.map(({ topic }) => topic))
    const known = scope.partitions.filter((each) => this.#exportOf(each) !== undefined)
    const added = scope.partitions.filter((each) => this.#exportOf(each) === undefined)
    const isDiscovered = ({ topic }: TopicPartition): boolean => chosen === undefined && exportedTopics.has(topic)
    const named = added.filter((each) => !isDiscovered(each))
    if (added.length === 0) this.#checkFromIsUnchanged()
    const rangesFrom = (bound: ReplayBound, partitions: PlanScope['partitions']): Promise<PartitionOffsetRange[]> =>
      requestedRanges(this.#source, { ...scope, partitions }, { ...this.#options, from: bound })
    const present = new Set(known.map((each) => this.#exportOf(each)))
    const readTopics = new Set(known.map(({ topic }) => topic))
    const absent = planned.partitions.find((each) => readTopics.has(each.topic) && !present.has(each))
    if (absent && chosen === undefined && this.#options.onOutOfRange !== 'clamp') throw sourceBehindExport(absent, 0)
    // A repeated start time still excludes older records that have arrived late.
    const isRepeated = typeof from === 'object' && 'timestamp' in from && boundText(from) === planned.from
    const period = isRepeated ? { fromTimestampMs: Number(from.timestamp) } : {}
    const upToEnd = (await rangesFrom('earliest', known)).map((each) => ({
      ...each,
      period: { ...period, ...each.period },
    }))
    this.#checkToIsNotPassed(upToEnd, known)
    return [
      ...upToEnd.map((range, index) => this.#continuedRange(range, known[index]!)),
      ...(await rangesFrom(from, named)),
      ...(await rangesFrom(startOfDiscovered(from, planned.startedAtMs), added.filter(isDiscovered))),
    ]
  }

  #exportOf({ topic, partition }: TopicPartition): ExportPartition | undefined {
    return this.#exported.get(topicPartitionKey(topic, partition))
  }

  /** A scheduled command repeats its `from` in every run. Any other value would have no effect. */
  #checkFromIsUnchanged(): void {
    const { from } = this.#options
    const applied = this.#existing.planned.from
    if (from === undefined || boundText(from) === applied) return
    const reason = `from is ${boundText(from)}, but the export was started from ${applied}, and an append continues at its end`
    throw cannotAppend(this.#existing, reason, 'Omit the start position, or export to another directory.')
  }

  #checkToIsNotPassed(ranges: readonly PartitionOffsetRange[], partitions: PlanScope['partitions']): void {
    const isPassed = (range: PartitionOffsetRange, index: number): boolean =>
      range.endOffset < Math.min(this.#exportOf(range)!.visibleEnd, partitions[index]!.visibleEnd)
    if (ranges.length === 0 || !ranges.every(isPassed)) return
    const to = boundText(this.#options.to ?? 'latest')
    throw invalidField('to', `the export already ends after to (${to}) in every partition`)
  }

  #continuedRange(range: PartitionOffsetRange, bounds: PlanScope['partitions'][number]): PartitionOffsetRange {
    const { logStartOffset, visibleEnd } = bounds
    const exported = this.#exportOf(range)!
    if (visibleEnd < exported.visibleEnd && this.#options.onOutOfRange !== 'clamp') {
      throw sourceBehindExport(exported, visibleEnd)
    }
    if (exported.endOffset >= logStartOffset) return { ...range, startOffset: exported.endOffset }
    // Deleted offsets that are known to have had no records are no loss. After an interrupted run, the plan cannot skip them.
    const { endOffset, stableEnd = endOffset } = exported
    const deletedStart = this.#existing.interrupted === null ? stableEnd : endOffset
    if (deletedStart >= logStartOffset) return { ...range, startOffset: logStartOffset }
    if (this.#onDeleted !== 'skip') throw deletedSinceLastRun({ ...exported, endOffset: deletedStart }, logStartOffset)
    const { topic, topicId, partition } = range
    const offsets = { partition, startOffset: deletedStart, endOffset: logStartOffset }
    this.deleted.push({
      topics: [{ topic, topicId, partitions: [{ ...offsets, leaderEpochs: [], bytes: 0 }] }],
      splits: [wholeSplit({ topic, topicId, ...offsets })],
    })
    return { ...range, startOffset: logStartOffset }
  }
}

/**
 * Returns the start of a partition that has appeared in one of the export's topics. Its records are new to the export,
 * so `latest`, a time relative to now, or an offset that was meant for other partitions must not skip them.
 */
function startOfDiscovered(from: ReplayBound, firstRunAtMs: number): ReplayBound {
  if (typeof from === 'string' || 'offset' in from || 'offsets' in from) return 'earliest'
  return 'ago' in from ? { timestamp: Math.max(0, firstRunAtMs - durationMs(from.ago, 'from')) } : from
}
