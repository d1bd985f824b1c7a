/**
 * Parses and formats the position of a multi-partition reader, such as `0@17,1@earliest,2@2026-01-14T03:07:00.000Z`.
 * All functions are pure.
 */
import { invalidField } from '../../../../service/invalid-field.ts'
import type { TailPosition, TailRequest } from '../../../../service/record-search/record-tail.ts'
import { parsePosition } from './read-position.ts'

/**
 * Parses a list of `partition@position` entries, or a single position for all partitions. Errors: INVALID_REQUEST.
 * @param name the name of the request field, for error messages.
 */
export function readTailPositions(name: string, text: string): TailRequest['from'] {
  if (!text.includes('@')) return parsePosition(name, text)
  const positions = new Map<number, TailPosition>()
  for (const entry of text.split(',')) {
    const [, partition, position] = /^(\d{1,10})@(.+)$/.exec(entry) ?? []
    if (partition === undefined || position === undefined) {
      throw invalidField(
        name,
        `${name} has ${JSON.stringify(entry)}; it must be a partition and its offset, such as 0@17`,
      )
    }
    if (positions.has(Number(partition))) throw invalidField(name, `${name} has partition ${partition} twice`)
    positions.set(Number(partition), parsePosition(name, position))
  }
  return positions
}

export function tailPositionsText(positions: ReadonlyMap<number, TailPosition>): string {
  return Array.from(positions, ([partition, position]) => `${partition}@${positionText(position)}`).join()
}

/**
 * Returns a function that formats `positions`, with the position of `partition` replaced by the function's argument.
 */
export function createPositionFormatter(
  positions: ReadonlyMap<number, TailPosition>,
  partition: number,
): (nextOffset: number) => string {
  const all = [...positions]
  const index = all.findIndex(([each]) => each === partition)
  const before = tailPositionsText(new Map(all.slice(0, index)))
  const after = tailPositionsText(new Map(all.slice(index + 1)))
  const start = `${before}${before === '' ? '' : ','}${partition}@`
  const end = `${after === '' ? '' : ','}${after}`
  return (nextOffset) => `${start}${nextOffset}${end}`
}

function positionText({ offset, anchor, timestampMs }: TailPosition): string {
  return String(offset ?? anchor ?? new Date(timestampMs!).toISOString())
}
