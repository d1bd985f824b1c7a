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
  readonly offsets: readonly (readonly [topic: string, offset: number, topicId: string])[]
  readonly window: {
    readonly sizeMs: number
    readonly closedEndMs: number
    /** Windows that read this group's outputs wait for this one. */
    readonly oldestStartMs: number | null
    readonly clock: ClockSnapshot
  } | null
}

export interface InputStart {
  readonly offset: number
  readonly topicId: string
  /** The end of the partition. */
  readonly endOffset: number
}

/** What a member finds when it takes over a partition. */
export interface Restored extends TopicPartition {
  readonly group: string
  /** The last checkpoint in the state topic. */
  readonly stored: Checkpoint | null
  readonly committed: readonly Checkpoint[]
  /** By input topic. */
  readonly starts: ReadonlyMap<string, InputStart>
  /** Whether to continue although the state and the offsets disagree. */
  readonly ignoresMismatch: boolean
  readonly hasLostTombstones: boolean
  readonly hasEntries: boolean
  /** The size of the run's windows; null without windows. */
  readonly sizeMs: number | null
}

const ACCEPT_HINT = "To continue with the state as it is, start once with state.onMismatch: 'ignore'."

export const CHECKPOINT_HEADER = 'stratalog.checkpoint'
export const CHECKPOINT_PREFIX = 'stratalog-state-1:'

export function topicIdText({ topicId }: { readonly topicId: Uint8Array }): string {
  return Buffer.from(topicId).toString('hex')
}

export function encodeCheckpoint(checkpoint: Checkpoint): string {
  return CHECKPOINT_PREFIX + JSON.stringify(checkpoint)
}

export function decodeCheckpoint(text: string): Checkpoint | null {
  return text.startsWith(CHECKPOINT_PREFIX) ? (JSON.parse(text.slice(CHECKPOINT_PREFIX.length)) as Checkpoint) : null
}

/** Returns the checkpoint at which to continue. Errors: STATE_MISMATCH if the result would be wrong. */
export function resumableCheckpoint(restored: Restored): Checkpoint | null {
  const { topic, partition, group, stored, committed, starts, sizeMs, ignoresMismatch } = restored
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
  if (latest.version > (stored?.version ?? 0) && !restored.hasLostTombstones && !ignoresMismatch)
    throw mismatch(
      `lacks changes that group ${group} has committed`,
      `It was deleted or is older than the offsets, or state.topic has changed. ${ACCEPT_HINT}`,
    )
  for (const [input, offset, topicId] of stored?.offsets ?? []) {
    const start = starts.get(input)
    if (start === undefined || start.offset >= offset || ignoresMismatch) continue
    const problem = `has the records of ${input}-${partition} before offset ${offset}, but the group is at ${start.offset}`
    if (start.topicId !== topicId || start.endOffset < offset)
      throw mismatch(problem, `The input was created again, restored or truncated. ${ACCEPT_HINT}`)
    const seek = cli`group seek ${group} --topic ${input}:${partition} --to ${offset}`
    throw mismatch(
      problem,
      `To continue after the last change of the state, which may repeat later outputs, run ${seek}.`,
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
