/**
 * The writer's progress, which is stored in the table's properties and so commits atomically with the rows. Snapshots
 * repeat the offsets for readers, but the writer does not rely on them, because other engines add and expire snapshots.
 */
import { objectCorrupt } from '@stratalog/bucket'
import type { TableGap } from '@stratalog/proto'
import type { TableMetadata } from './metadata.ts'

/** The offset of a partition that the table has not begun to read. It begins at the log start. */
export const NOT_STARTED = -1

export type { TableGap }

export interface Checkpoint {
  readonly topic: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
  /** The next offset of each partition, or {@link NOT_STARTED}. A partition that is beyond a non-empty list begins at 0. */
  readonly offsets: readonly number[]
  /** For each partition, a leader epoch that no batch below its offset exceeds. A greater one proves a truncation. */
  readonly leaderEpochs: readonly number[]
  /**
   * For each partition, the fingerprints of batches that the table has, in the writer's encoding. Empty or absent if
   * there are none. Earlier releases do not update them.
   */
  readonly trails: readonly string[]
  /** The table has all records that consumers could read at this time, in ms since 1970; null during the backfill. */
  readonly completeAtMs: number | null
  /** The number of rows whose value has no field columns, and is in `_rest` as a whole. */
  readonly rejectedCount: number
  /** The number of rows that have some of their fields in `_rest`. */
  readonly misfitCount: number
  /** The total length of all `deleted` gaps. */
  readonly missedCount: number
  /** The latest gaps, oldest first. */
  readonly gaps: readonly TableGap[]
}

const GAP_COUNT_MAX = 100
const TRAILS_PROPERTY = 'stratalog.fingerprints'

export function emptyCheckpoint(topic: string, topicId: string): Checkpoint {
  const counts = { rejectedCount: 0, misfitCount: 0, missedCount: 0 }
  return { topic, topicId, offsets: [], leaderEpochs: [], trails: [], completeAtMs: null, ...counts, gaps: [] }
}

/** Returns the partition's next offset, or {@link NOT_STARTED}. */
export function nextOffsetOf({ offsets }: Pick<Checkpoint, 'offsets'>, partition: number): number {
  return offsets[partition] ?? (offsets.length === 0 ? NOT_STARTED : 0)
}

export function withGaps(checkpoint: Checkpoint, gaps: readonly TableGap[]): Checkpoint {
  const deleted = gaps.filter(({ cause }) => cause === 'deleted')
  return {
    ...checkpoint,
    missedCount: deleted.reduce((sum, gap) => sum + gap.endOffset - gap.startOffset, checkpoint.missedCount),
    gaps: [...checkpoint.gaps, ...gaps].slice(-GAP_COUNT_MAX),
  }
}

/** The entries of a snapshot's summary. */
export function checkpointSummary({ topicId, offsets }: Checkpoint): Record<string, string> {
  return { 'stratalog.topic-id': topicId, 'stratalog.offsets': JSON.stringify(offsets) }
}

export function checkpointProperties(checkpoint: Checkpoint): Record<string, string> {
  return {
    'stratalog.topic': checkpoint.topic,
    ...checkpointSummary(checkpoint),
    'stratalog.leader-epochs': JSON.stringify(checkpoint.leaderEpochs),
    [TRAILS_PROPERTY]: JSON.stringify([checkpoint.topicId, ...checkpoint.trails]),
    'stratalog.complete-at-ms': JSON.stringify(checkpoint.completeAtMs),
    'stratalog.rejected-records': String(checkpoint.rejectedCount),
    'stratalog.misfit-records': String(checkpoint.misfitCount),
    'stratalog.missed-offsets': String(checkpoint.missedCount),
    'stratalog.gaps': JSON.stringify(checkpoint.gaps),
  }
}

/** Returns null for a table that is not a topic's. Errors: OBJECT_CORRUPT if a property was removed or is invalid. */
export function checkpointOf(metadata: TableMetadata): Checkpoint | null {
  const { 'stratalog.topic': topic = '', 'stratalog.topic-id': topicId } = metadata.properties
  if (typeof topicId !== 'string') return null
  return {
    topic,
    topicId,
    offsets: jsonProperty(metadata, 'stratalog.offsets', isOffsetList),
    leaderEpochs: jsonProperty(metadata, 'stratalog.leader-epochs', isIntegerList),
    trails: trailsOf(metadata, topicId),
    completeAtMs: jsonProperty(metadata, 'stratalog.complete-at-ms', (ms) => ms === null || Number.isSafeInteger(ms)),
    rejectedCount: jsonProperty(metadata, 'stratalog.rejected-records', Number.isSafeInteger),
    misfitCount: jsonProperty(metadata, 'stratalog.misfit-records', Number.isSafeInteger),
    missedCount: jsonProperty(metadata, 'stratalog.missed-offsets', Number.isSafeInteger),
    gaps: jsonProperty(metadata, 'stratalog.gaps', isGapList),
  }
}

/** The list begins with a topic id, because an earlier release leaves it in place when another topic adopts the table. */
function trailsOf(metadata: TableMetadata, topicId: string): string[] {
  if (metadata.properties[TRAILS_PROPERTY] === undefined) return []
  const isTextList = (value: unknown): boolean =>
    Array.isArray(value) && value.every((each) => typeof each === 'string')
  const [owner, ...trails] = jsonProperty<string[]>(metadata, TRAILS_PROPERTY, isTextList)
  return owner === topicId ? trails : []
}

function isIntegerList(value: unknown): value is number[] {
  return Array.isArray(value) && value.every(Number.isSafeInteger)
}

function isOffsetList(value: unknown): boolean {
  return isIntegerList(value) && value.every((offset) => offset >= NOT_STARTED)
}

function isGapList(value: unknown): boolean {
  const isGap = (gap: Partial<TableGap> | null): boolean =>
    typeof gap?.cause === 'string' && isIntegerList([gap.partition, gap.startOffset, gap.endOffset, gap.foundAtMs])
  return Array.isArray(value) && value.every(isGap)
}

/** Errors: OBJECT_CORRUPT if the property is missing, is not JSON or fails the check. */
export function jsonProperty<Value>(
  { properties, location }: TableMetadata,
  name: string,
  isValid: (value: unknown) => boolean,
): Value {
  let value: unknown
  try {
    value = JSON.parse(properties[name] ?? '')
  } catch {
    value = undefined
  }
  if (value !== undefined && isValid(value)) return value as Value
  throw objectCorrupt(location, `its table property ${name} is missing or invalid`)
}
