/**
 * A directory of segment files as the source of a replay: the data directory of a running or stopped broker, or a copy
 * of it.
 *
 * Access is read-only and takes no lock. Only records that the broker knew to be committed are read.
 */

import { lstat } from 'node:fs/promises'
import { resolve } from 'node:path'
import {
  checkOptions,
  fallbackOn,
  isStratalogError,
  type OptionNames,
  SCHEMAS_TOPIC,
  StratalogError,
  type TopicPartition,
} from '@stratalog/proto'
import { type BatchView, decodeBatchSync } from '@stratalog/proto/records'
import { invalidField } from '../errors.ts'
import { wholeSplit } from '../manifest.ts'
import { readSplit } from '../read-split.ts'
import { type SourceSchemas, storedSchemas } from '../schemas/source-schemas.ts'
import type { ReplaySource, SourceCallOptions, SplitPoint } from '../source.ts'
import { DataDirectory } from './data-directory.ts'
import { directoryOmissions } from './directory-omissions.ts'
import { checkTopic, readDirectory } from './directory-read.ts'
import { findBatch, headerAt, type LocatedHeader, readOffsetIndex, readTimeIndex, walkHeaders } from './header-walk.ts'
import { clipRanges } from './missing-ranges.ts'
import { type PartitionState, partitionState, visibleBounds } from './partition-bounds.ts'
import { type SegmentFile, segmentBaseOffsets, withFallbackIfMissing } from './partition-files.ts'
import { findNextValidBatch } from './resync.ts'
import { type SegmentHandle, withFile } from './segment-handle.ts'
import { scanSegment } from './segment-scan.ts'
import { readStoredTopic } from './stored-topic.ts'

const SCAN_BYTES = 256 * 1024

/** The start of a batch. */
interface BatchStart {
  readonly position: number
  readonly offset: number
}

/**
 * A candidate split point. `at` is a byte position, either in one segment file or in the concatenation of the
 * partition's segments.
 */
interface Cut {
  readonly offset: number
  readonly bytePosition: number
  readonly leaderEpoch: number
}

export interface DirectorySourceOptions {
  /**
   * Reads up to the end of the last valid batch, even if the broker has not recorded it as committed. This may include
   * records that the cluster never acknowledged and has since replaced. Default false.
   */
  readonly unsafeToLogEnd?: boolean | undefined
}

const OPTION_NAMES: OptionNames<DirectorySourceOptions> = { unsafeToLogEnd: true }

/**
 * Creates a source that reads a data directory. The directory is not accessed until the source is first used.
 * @param directory the parent of `topics/`.
 */
export function directorySource(directory: string, options: DirectorySourceOptions = {}): ReplaySource {
  checkOptions('directorySource', options, OPTION_NAMES)
  const { unsafeToLogEnd = false } = options
  const dir = resolve(directory)
  const dataDir = new DataDirectory(dir)
  const stateOf = async ({ topic, partition }: TopicPartition): Promise<PartitionState> =>
    await partitionState(dataDir, await dataDir.partition(topic, partition), unsafeToLogEnd)
  const source: ReplaySource = {
    kind: 'folder',
    spec: { kind: 'folder', dir, unsafeToLogEnd },
    clusterId: () => dataDir.clusterId(),
    schemas: (callOptions = {}) => directorySchemas(source, callOptions),
    topicNames: () => dataDir.topicNames(),
    async topic(name) {
      const found = await dataDir.partitionsOf(name)
      const topicId = found[0]!.topicId
      const otherTopicId = found.find((location) => location.topicId !== topicId)?.topicId
      if (otherTopicId !== undefined) {
        const message = `the directories of topic ${name} belong to two topics of that name, with ids ${topicId} and ${otherTopicId}`
        const hint = 'The topic was deleted and re-created: remove the directories of the old one.'
        throw new StratalogError('UNKNOWN_TOPIC_ID', message, { topic: name, hint })
      }
      return { topic: name, topicId, partitions: found.map(({ partition }) => partition) }
    },
    settings: ({ topicId }) => readStoredTopic(dir, topicId),
    omissions: (topic, selected) => directoryOmissions(dataDir, topic, selected, unsafeToLogEnd),
    async bounds(partitions) {
      return await Array.fromAsync(partitions, async (location) => visibleBounds(await stateOf(location)))
    },
    async offsetsForTime(queries) {
      return await Array.fromAsync(queries, (query) => offsetForTime(() => stateOf(query), query.timestampMs))
    },
    async committedOffsets(groupId) {
      throw invalidField(
        'group',
        `the committed offsets of group ${groupId} are available only from a cluster; this source is a directory`,
      )
    },
    async range(range, targetBytes) {
      const { startOffset, endOffset } = range
      if (startOffset >= endOffset) return { points: [], hosts: [] }
      const state = await partitionState(dataDir, await checkTopic(dataDir, range), unsafeToLogEnd)
      const missing = clipRanges(state.missing, startOffset, endOffset)
      return { points: await splitPoints(state, startOffset, endOffset, targetBytes), hosts: [], missing }
    },
    read: (split, readOptions) => readDirectory(dataDir, split, readOptions, unsafeToLogEnd),
    async [Symbol.asyncDispose]() {},
  }
  return source
}

/** Returns the committed schemas; null without a replica. Errors: those of reading the partition. */
async function directorySchemas(source: ReplaySource, { signal }: SourceCallOptions): Promise<SourceSchemas | null> {
  const found = await source.topic(SCHEMAS_TOPIC).catch(fallbackOn('UNKNOWN_TOPIC_OR_PARTITION', null))
  if (found === null) return null
  const { decodeEntry, RegistryState } = await import('@stratalog/registry/state')
  const [bounds] = await source.bounds([{ topic: SCHEMAS_TOPIC, partition: 0 }])
  const { logStartOffset: startOffset, visibleEnd: endOffset } = bounds!
  const split = wholeSplit({ topic: SCHEMAS_TOPIC, topicId: found.topicId, partition: 0, startOffset, endOffset })
  const state = new RegistryState()
  for await (const batch of readSplit(source, split, { signal })) {
    for (const { key, value } of batch) state.apply(decodeEntry(key, value))
  }
  return storedSchemas(state)
}

/**
 * Returns the split points of a range. Missing and corrupt files are skipped here, and reported when they are read.
 * The points are batch boundaries about `targetBytes` apart.
 */
async function splitPoints(
  { segments }: PartitionState,
  startOffset: number,
  endOffset: number,
  targetBytes: number,
): Promise<SplitPoint[]> {
  const cuts: Cut[] = []
  let bytesBefore = 0
  for (const [index, segment] of segments.entries()) {
    const segmentEnd = segments[index + 1]?.baseOffset ?? Number.MAX_SAFE_INTEGER
    if (segmentEnd <= startOffset || segment.baseOffset >= endOffset) continue
    const range = { startOffset, endOffset, targetBytes }
    const found = await withFile(segment, (file) => segmentCuts(file, segment, range))
    if (found === null) continue
    const { cuts: cutsInSegment, startPosition, endPosition } = found
    for (const { offset, bytePosition, leaderEpoch } of cutsInSegment) {
      const concatenatedPosition = bytesBefore + bytePosition - startPosition
      const last = cuts.at(-1)
      if (last === undefined)
        cuts.push({ offset: Math.max(offset, startOffset), bytePosition: concatenatedPosition, leaderEpoch })
      else if (concatenatedPosition - last.bytePosition >= targetBytes && offset > last.offset)
        cuts.push({ offset, bytePosition: concatenatedPosition, leaderEpoch })
    }
    bytesBefore += Math.max(0, endPosition - startPosition)
  }
  return cuts.map(({ offset, bytePosition, leaderEpoch }, index) => ({
    offset: index === 0 ? startOffset : offset,
    bytes: (cuts[index + 1]?.bytePosition ?? bytesBefore) - bytePosition,
    leaderEpoch,
  }))
}

async function segmentCuts(
  file: SegmentHandle,
  segment: SegmentFile,
  range: { readonly startOffset: number; readonly endOffset: number; readonly targetBytes: number },
): Promise<{ readonly cuts: readonly Cut[]; readonly startPosition: number; readonly endPosition: number }> {
  const { startOffset, endOffset, targetBytes } = range
  const fileBytes = (await file.stat()).size
  const first = await findBatch(file, segment, Math.max(startOffset, segment.baseOffset))
  if (first === null) return { cuts: [], startPosition: fileBytes, endPosition: fileBytes }
  const last = await findBatch(file, segment, endOffset)
  const endPosition = last === null ? fileBytes : endPositionOf(last, endOffset)
  const cuts: Cut[] = [toCut(first)]
  let lastCutBatch = first
  const maybeAddCut = (located: LocatedHeader): void => {
    const { position, header } = located
    if (position - lastCutBatch.position < targetBytes || position >= endPosition) return
    // A corrupt header may hold any offset.
    if (header.baseOffset <= lastCutBatch.header.lastOffset || header.baseOffset >= endOffset) return
    cuts.push(toCut(located))
    lastCutBatch = located
  }
  let lastIndexedPosition = first.position
  for (const { lastOffset, position } of await readOffsetIndex(segment)) {
    if (position <= first.position || position >= endPosition) continue
    lastIndexedPosition = Math.max(lastIndexedPosition, position)
    if (position - lastCutBatch.position < targetBytes) continue
    const header = await headerAt(file, position)
    if (header?.lastOffset === lastOffset) maybeAddCut({ position, header })
  }
  // The index of the active segment may lag behind its log by more than `targetBytes`, so scan the unindexed tail.
  if (endPosition - lastIndexedPosition > targetBytes) {
    for await (const located of walkHeaders(file, lastIndexedPosition)) {
      if (located.header.baseOffset >= endOffset) break
      maybeAddCut(located)
    }
  }
  return { cuts, startPosition: first.position, endPosition }
}

function toCut({ position, header }: LocatedHeader): Cut {
  return { offset: header.baseOffset, bytePosition: position, leaderEpoch: Math.max(0, header.leaderEpoch) }
}

/** Returns the file position at which the range ends: the end of the batch that holds its last offset. */
function endPositionOf({ position, header }: LocatedHeader, endOffset: number): number {
  return header.baseOffset < endOffset ? position + header.sizeBytes : position
}

/**
 * Returns the offset of the first committed record at or after the timestamp; null if there is none. If a missing file
 * could have contained an earlier match, returns the start of the missing range instead. A missing file is ruled out
 * only if the checkpoint shows that its largest timestamp is too early.
 *
 * The checkpoint rules out segments that are too old, and the time index gives a starting point in the other segments.
 * The result always comes from reading the batches themselves.
 * @param readState called again if a file disappears meanwhile, because compaction may have merged it into an earlier one.
 */
async function offsetForTime(readState: () => Promise<PartitionState>, timestampMs: number): Promise<number | null> {
  const state = await readState()
  const maxTimestamps = new Map(
    state.checkpoint?.sealed.map(({ baseOffset, maxTimestamp }) => [baseOffset, maxTimestamp]),
  )
  const missing = state.missing.find(({ startOffset, endOffset }) => {
    const bases = segmentBaseOffsets(state.checkpoint).filter((base) => base < endOffset && base >= startOffset)
    return (
      bases.length === 0 || bases.some((base) => (maxTimestamps.get(base) ?? Number.POSITIVE_INFINITY) >= timestampMs)
    )
  })
  const found = await searchExistingSegments(state, maxTimestamps, timestampMs)
  if (found === 'deleted') return await offsetForTime(readState, timestampMs)
  if (missing === undefined) return found
  return found === null ? missing.startOffset : Math.min(found, missing.startOffset)
}

async function searchExistingSegments(
  state: PartitionState,
  maxTimestamps: ReadonlyMap<number, number>,
  timestampMs: number,
): Promise<number | 'deleted' | null> {
  const { segments, logStartOffset, committedEnd } = state
  for (const [index, segment] of segments.entries()) {
    const endOffset = segments[index + 1]?.baseOffset ?? Number.MAX_SAFE_INTEGER
    if (endOffset <= logStartOffset || segment.baseOffset >= committedEnd) continue
    const maxTimestamp = maxTimestamps.get(segment.baseOffset)
    if (maxTimestamp !== undefined && maxTimestamp < timestampMs) continue
    const range = { logStartOffset, endOffset: Math.min(endOffset, committedEnd) }
    const found = await withFile(segment, (file) => searchSegment(file, segment, range, timestampMs))
    if (found !== null) return found
    if ((await withFallbackIfMissing(lstat(segment.path), null)) === null) return 'deleted'
  }
  return null
}

/**
 * Searches one segment. The timestamps in a corrupt batch are unknown. If the first valid record after it matches, the
 * corrupt batch may contain an earlier match, so an offset inside that batch is returned. Reading then reports the
 * corruption, whether the offset is used as the start or the end of a range.
 *
 * @param endOffset the end of the segment's committed part (exclusive).
 */
async function searchSegment(
  file: SegmentHandle,
  segment: SegmentFile,
  { logStartOffset, endOffset }: { readonly logStartOffset: number; readonly endOffset: number },
  timestampMs: number,
): Promise<number | null> {
  let batchStart: BatchStart | null = await findSearchStart(file, segment, timestampMs)
  /** An offset inside the last corrupt range; null if there is none, or if a valid batch has followed it. */
  let offsetInCorruption: number | null = null
  while (batchStart !== null) {
    const scan = scanSegment(file, {
      position: batchStart.position,
      expectedOffset: batchStart.offset,
      endOffset,
      chunkBytes: SCAN_BYTES,
      minEpoch: null,
      epochAt: () => null,
    })
    batchStart = null
    for await (const step of scan) {
      if (step.kind === 'corruption') {
        batchStart = await findNextValidBatch(file, step.position, step.offset, endOffset)
        const corruptEnd = batchStart?.offset ?? endOffset
        if (corruptEnd <= logStartOffset) continue
        offsetInCorruption ??= Math.min(Math.max(step.offset, logStartOffset) + 1, corruptEnd - 1)
        continue
      }
      for (const batch of step.batches) {
        const { header } = batch
        if (header.control || header.lastOffset < logStartOffset) continue
        const offset =
          header.maxTimestamp < timestampMs ? null : firstRecordAt(step.bytes, batch, timestampMs, logStartOffset)
        if (offset !== null) return offset === header.baseOffset ? (offsetInCorruption ?? offset) : offset
        offsetInCorruption = null
      }
    }
  }
  return offsetInCorruption
}

/** Returns the batch at which to start the search: the last batch in the time index at or before the timestamp. */
async function findSearchStart(file: SegmentHandle, segment: SegmentFile, timestampMs: number): Promise<BatchStart> {
  const start = { position: 0, offset: segment.baseOffset }
  const entry = (await readTimeIndex(segment)).findLast(({ timestamp }) => timestamp <= timestampMs)
  if (entry === undefined) return start
  const located = await findBatch(file, segment, entry.lastOffset)
  const matchesIndex =
    located?.header.lastOffset === entry.lastOffset && located.header.maxTimestamp === entry.timestamp
  return matchesIndex ? { position: located.position, offset: located.header.baseOffset } : start
}

function firstRecordAt(
  bytes: Buffer,
  { position, header }: BatchView,
  timestampMs: number,
  logStartOffset: number,
): number | null {
  try {
    for (const { offset, timestamp } of decodeBatchSync(bytes, position)) {
      if (timestamp >= timestampMs && offset >= logStartOffset) return offset
    }
    return null
  } catch (error) {
    if (!isStratalogError(error)) throw error
    // The records cannot be decoded, but the batch header shows a match. Return the batch's start, so that the error is
    // reported when the batch is read.
    return Math.max(header.baseOffset, logStartOffset)
  }
}
