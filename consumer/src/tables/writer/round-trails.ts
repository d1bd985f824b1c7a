/**
 * Extends the trails in a table's checkpoint by the batches that a round has read.
 *
 * The log can be replaced between the plan and a read, or between two reads. So each part is compared with the log again
 * after the last read, and a trail never joins parts of two logs.
 */
import { type Checkpoint, nextOffsetOf } from '@stratalog/iceberg'
import { mapConcurrently } from '@stratalog/proto'
import { type ComparedLog, compareLog, readTrail } from '../../replay/ancestry/compare-log.ts'
import {
  decodeTrail,
  emptyTrail,
  encodeTrail,
  joinTrails,
  type Trail,
  truncateTrail,
} from '../../replay/ancestry/trail.ts'
import { logDiverged } from '../../replay/errors.ts'
import type { EncodedFiles } from '../files/encode-splits.ts'
import type { PartitionEnd, TopicLog } from './topic-log.ts'

/** A partition whose checkpoint a round changes. */
export interface Advance {
  readonly partition: number
  readonly end: PartitionEnd
  /** Where the table continues. It is below the log start if records were deleted before they were read. */
  readonly startOffset: number
  /** The partition's next offset after the round. */
  readonly endOffset: number
}

/** How far back a batch is looked for, where the table continues at an offset that has no fingerprint. */
const LOOKBACK_OFFSET_COUNT = 64

/** Returns null if there is none, or if an earlier release has continued the table without it. */
export function trailOf(checkpoint: Checkpoint, partition: number): Trail | null {
  const trail = decodeTrail(checkpoint.trails[partition])
  return trail?.endOffset === nextOffsetOf(checkpoint, partition) ? trail : null
}

/**
 * Returns the new value of `Checkpoint.trails`. Errors: OFFSET_OUT_OF_RANGE if the log was replaced; those of the log.
 * @param read in offset order.
 */
export async function extendTrails(
  log: TopicLog,
  checkpoint: Checkpoint,
  advances: readonly Advance[],
  read: EncodedFiles['trails'],
): Promise<string[]> {
  const trails = [...checkpoint.trails]
  await mapConcurrently(advances, async (advance) => {
    const { partition, end, startOffset, endOffset } = advance
    const content = log.content(partition, end)
    const added = read.filter((each) => each.partition === partition).map(({ trail }) => trail)
    const parts = [...(await trailsBefore(content, trailOf(checkpoint, partition), startOffset)), ...added]
    for (const part of parts) {
      const { differsAt } = await compareLog(content, part)
      if (differsAt !== null) throw logDiverged({ topic: checkpoint.topic, partition }, differsAt)
    }
    const unread = emptyTrail(added.at(-1)?.endOffset ?? Math.max(startOffset, end.logStartOffset), endOffset)
    trails[partition] = encodeTrail([...parts, unread].reduce(joinTrails))
  })
  return Array.from(trails, (trail) => trail ?? '')
}

/** Returns the parts of the trail that lead up to the offset at which the table continues. */
async function trailsBefore(content: ComparedLog, stored: Trail | null, endOffset: number): Promise<Trail[]> {
  if (stored?.endOffset === endOffset) return [stored]
  const kept = stored === null ? [] : [truncateTrail(stored, endOffset)]
  const startOffset = Math.max(content.startOffset, endOffset - LOOKBACK_OFFSET_COUNT)
  return startOffset < endOffset ? [...kept, await readTrail(content, { startOffset, endOffset })] : kept
}
