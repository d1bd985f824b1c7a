/**
 * Ties the state of a partition to the group's offsets. Every commit has a checkpoint as the metadata of its offsets, and
 * as a header of its last record in the state topic. An offset reset clears the first, and compaction can remove the
 * second with a tombstone, so a restore compares both.
 */
import { StratalogError, type TopicPartition } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import type { ClockSnapshot } from './event-clock.ts'

export interface Checkpoint {
  /** Increases with every commit that changes the state. */
  readonly version: number
  readonly group: string
  /** For each input topic, the offset up to which the state has its records. */
  readonly offsets: readonly (readonly [topic: string, offset: number])[]
  readonly window: { readonly sizeMs: number; readonly closedEndMs: number; readonly clock: ClockSnapshot } | null
}

/** What a member finds when it takes over a partition. */
export interface Restored extends TopicPartition {
  readonly group: string
  /** The last checkpoint in the state topic. */
  readonly stored: Checkpoint | null
  readonly committed: readonly Checkpoint[]
  /** By input topic. */
  readonly startOffsets: ReadonlyMap<string, number>
  readonly hasLostTombstones: boolean
  readonly hasEntries: boolean
  /** The size of the run's windows; null without windows. */
  readonly sizeMs: number | null
}

export const CHECKPOINT_HEADER = 'stratalog.checkpoint'
export const CHECKPOINT_PREFIX = 'stratalog-state-1:'

export function encodeCheckpoint(checkpoint: Checkpoint): string {
  return CHECKPOINT_PREFIX + JSON.stringify(checkpoint)
}

export function decodeCheckpoint(text: string): Checkpoint | null {
  return text.startsWith(CHECKPOINT_PREFIX) ? (JSON.parse(text.slice(CHECKPOINT_PREFIX.length)) as Checkpoint) : null
}

/** Returns the checkpoint at which to continue. Errors: STATE_MISMATCH if the result would be wrong. */
export function resumableCheckpoint(restored: Restored): Checkpoint | null {
  const { topic, partition, group, stored, committed, startOffsets, sizeMs } = restored
  const recompute = `stop the group, and run ${cli`topic delete ${topic}`} and ${cli`group seek ${group} --to earliest`}`
  const mismatch = (problem: string, remedy: string): StratalogError => {
    const hint = `${remedy} To compute the state again, ${recompute}.`.trim()
    return new StratalogError('STATE_MISMATCH', `the state in ${topic}-${partition} ${problem}`, {
      topic,
      partition,
      hint,
    })
  }
  const closedEndOf = ({ window }: Checkpoint): number => window?.closedEndMs ?? 0
  const all = stored === null ? committed : [stored, ...committed]
  const latest = all.toSorted((a, b) => a.version - b.version || closedEndOf(a) - closedEndOf(b)).at(-1)
  if (latest === undefined) return null
  if (stored !== null && stored.group !== group)
    throw mismatch(`belongs to group ${stored.group}`, 'Set another state.topic.')
  if (latest.version > (stored?.version ?? 0) && !restored.hasLostTombstones)
    throw mismatch(
      `lacks changes that group ${group} has committed`,
      'It was deleted or is older than the offsets, or state.topic has changed.',
    )
  for (const [input, offset] of stored?.offsets ?? []) {
    const startOffset = startOffsets.get(input) ?? offset
    if (startOffset >= offset) continue
    const problem = `has the records of ${input}-${partition} before offset ${offset}, but the group is at ${startOffset}`
    throw mismatch(
      problem,
      `To continue, run ${cli`group seek ${group} --topic ${input}:${partition} --to ${offset}`}.`,
    )
  }
  const storedSizeMs = latest.window?.sizeMs ?? null
  if (restored.hasEntries && storedSizeMs !== sizeMs)
    throw mismatch(
      storedSizeMs === null ? 'has no windows' : `has windows of ${storedSizeMs} ms`,
      'Restore the option window.',
    )
  return latest
}
