/** Orders Debezium's events across partitions, which a round reads independently. */
import type { Changes } from '../columns/changes.ts'
import { ENTRY_LENGTH, NO_ROW, PARTITION, type Place, placeAt, ROW, TIMESTAMP } from '../columns/key-entries.ts'
import type { SourceTime } from '../columns/source-shapes.ts'

/** Positions restart if the database is replaced, so they only order events whose times are this close. */
const POSITION_RANGE_MS = 3_600_000
/** The two events of a key change are assumed to reach the log within this time of each other. */
const KEY_CHANGE_WAIT_MS = 30_000

export function precedes(change: Place, truncation: Place): boolean {
  const isNear = Math.abs(change.timestamp - truncation.timestamp) <= POSITION_RANGE_MS
  if (isNear && change.position >= 0 && truncation.position >= 0) return change.position <= truncation.position
  if (change.timestamp !== truncation.timestamp) return change.timestamp < truncation.timestamp
  return change.partition !== truncation.partition || change.offset < truncation.offset
}

/** Returns a negative number if the first event happened earlier, and 0 if their order is unknown. */
export function compareSourceTimes(first: SourceTime, second: SourceTime): number {
  const differenceMs = first.timestamp - second.timestamp
  const isNear = Math.abs(differenceMs) <= POSITION_RANGE_MS && first.position >= 0 && second.position >= 0
  return (isNear && first.position - second.position) || differenceMs
}

/**
 * A changed primary key is a deletion and a creation with the same position, and the creation may need values of the
 * deleted row. Returns the offsets at which partitions must stop, so that no round has only one of the two.
 * @param unfinished the partitions that have records after these changes.
 */
export function findHolds(
  { entries, keyChanges }: Changes,
  unfinished: readonly number[],
  nowMs: number,
): Map<number, number> {
  const holds = new Map<number, number>()
  if (keyChanges.length === 0) return holds
  const readUntilMs = lastTimestampsOf(entries)
  const completeUntilMs = Math.min(...unfinished.map((partition) => readUntilMs.get(partition) ?? -1))
  const halves = keyChanges.map((change) => {
    return { ...placeAt(entries, change * ENTRY_LENGTH), side: Number(entries[change * ENTRY_LENGTH + ROW] === NO_ROW) }
  })
  // A connector that restarts repeats events. The first of each counts.
  const bySide = [new Map<number, Place>(), new Map<number, Place>()]
  for (const half of halves.toReversed()) bySide[half.side]!.set(half.position, half)
  const isHeld = ({ partition, offset }: Place): boolean => offset >= (holds.get(partition) ?? Number.POSITIVE_INFINITY)
  const mayArrive = ({ timestamp }: Place): boolean =>
    completeUntilMs < timestamp + KEY_CHANGE_WAIT_MS || Math.abs(nowMs - timestamp) < KEY_CHANGE_WAIT_MS
  for (let hasChanged = true; hasChanged;) {
    hasChanged = false
    for (const half of halves) {
      const other = bySide[1 - half.side]!.get(half.position)
      if (isHeld(half) || !(other === undefined ? mayArrive(half) : isHeld(other))) continue
      holds.set(half.partition, half.offset)
      hasChanged = true
    }
  }
  return holds
}

/**
 * A key's earlier values may be in the partition that it had before partitions were added. Returns the offsets at which
 * partitions must stop, so that such changes are not applied before the others are read up to their time.
 */
export function findEarlyChanges(
  entries: Float64Array,
  places: readonly Place[],
  unfinished: readonly number[],
): Map<number, number> {
  const holds = new Map<number, number>()
  if (places.length === 0) return holds
  const [slowest] = [...lastTimestampsOf(entries)]
    .filter(([partition]) => unfinished.includes(partition))
    .sort((a, b) => a[1] - b[1])
  for (const { partition, offset, timestamp } of places) {
    if (slowest === undefined || partition === slowest[0] || timestamp <= slowest[1]) continue
    holds.set(partition, Math.min(offset, holds.get(partition) ?? offset))
  }
  return holds
}

/** By partition. */
function lastTimestampsOf(entries: Float64Array): Map<number, number> {
  const timestamps = new Map<number, number>()
  for (let at = 0; at < entries.length; at += ENTRY_LENGTH)
    timestamps.set(entries[at + PARTITION]!, entries[at + TIMESTAMP]!)
  return timestamps
}
