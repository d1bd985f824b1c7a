/**
 * Tells which jobs were routed to a group. A group that passes a job does not record whether it ran or skipped it, so
 * the job is compared with the bindings that applied at its offset.
 */
import { compileBindings } from './bindings.ts'
import type { FormerBindings, GroupControls, JobContent } from './queue-types.ts'

/** A job from before these counts as not routed, so it is kept. */
export const FORMER_BINDINGS_MAX = 8

/**
 * Returns the group's former bindings once its current ones are replaced.
 * @param nextOffsets by partition, the first job that the group has not passed.
 */
export function retireBindings(
  { bindings, formerBindings = [] }: GroupControls,
  nextOffsets: readonly number[],
): readonly FormerBindings[] {
  const startOffsets = nextOffsets.map((_, partition) => formerBindings.at(-1)?.endOffsets[partition] ?? 0)
  if (nextOffsets.every((offset, partition) => offset <= startOffsets[partition]!)) return formerBindings
  return [...formerBindings, { bindings, startOffsets, endOffsets: nextOffsets }].slice(-FORMER_BINDINGS_MAX)
}

/** Returns a test for whether a binding of the group selected the job. A group without bindings selects no new job. */
export function compileRoute(
  { bindings, formerBindings = [] }: GroupControls,
  partition: number,
): (offset: number, content: JobContent) => boolean {
  const ranges = formerBindings.map((former) => ({
    start: former.startOffsets[partition] ?? 0,
    end: former.endOffsets[partition] ?? 0,
    matches: compileBindings(former.bindings),
  }))
  if (bindings.length > 0)
    ranges.push({ start: ranges.at(-1)?.end ?? 0, end: Number.POSITIVE_INFINITY, matches: compileBindings(bindings) })
  return (offset, content) =>
    ranges.find(({ start, end }) => start <= offset && offset < end)?.matches(content) ?? false
}
