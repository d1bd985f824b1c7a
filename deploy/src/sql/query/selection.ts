/** Sets of records, described by intervals of their partition, offset and timestamp. */

/** Both ends are inclusive, and may be infinite. */
export type Interval = readonly [first: number, last: number]

/** The records within all three intervals. One without a timestamp is included only if `timeMs` is unbounded. */
export interface Region {
  readonly partition: Interval
  readonly offset: Interval
  readonly timeMs: Interval
}

/** A union of regions, none of which is empty. */
export type Selection = readonly Region[]

export const UNBOUNDED: Interval = [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY]
export const EVERYTHING: Selection = [{ partition: UNBOUNDED, offset: UNBOUNDED, timeMs: UNBOUNDED }]

/** A selection with more regions is replaced by their hull. */
const REGION_COUNT_MAX = 256

export function selectionOf(dimension: keyof Region, interval: Interval): Selection {
  return intersection(EVERYTHING, [{ ...EVERYTHING[0]!, [dimension]: interval }])
}

export function union(selections: readonly Selection[]): Selection {
  const regions = selections.flat()
  if (isEverything(regions)) return EVERYTHING
  return regions.length > REGION_COUNT_MAX ? [hullOf(regions)] : regions
}

export function intersection(first: Selection, second: Selection): Selection {
  const common = (a: Region, b: Region): Region =>
    regionBy((dimension) => [Math.max(a[dimension][0], b[dimension][0]), Math.min(a[dimension][1], b[dimension][1])])
  const regions = first.flatMap((a) => second.map((b) => common(a, b)))
  return union([regions.filter((region) => intervalsOf(region).every(([from, to]) => from <= to))])
}

export function overlaps(selection: Selection, region: Region): boolean {
  return intersection(selection, [region]).length > 0
}

export function isEverything(selection: Selection): boolean {
  return selection.some((region) =>
    intervalsOf(region).every(([from, to]) => from === UNBOUNDED[0] && to === UNBOUNDED[1]),
  )
}

/** Returns the smallest region that contains a selection, which must not be empty. */
export function hullOf(selection: Selection): Region {
  return selection.reduce((a, b) =>
    regionBy((dimension) => [Math.min(a[dimension][0], b[dimension][0]), Math.max(a[dimension][1], b[dimension][1])]),
  )
}

/** Returns the region of an offset range, whose end is exclusive. */
export function regionOfRange(range: { partition: number; startOffset: number; endOffset: number }): Region {
  const { partition, startOffset, endOffset } = range
  return { partition: [partition, partition], offset: [startOffset, endOffset - 1], timeMs: UNBOUNDED }
}

function regionBy(intervalOf: (dimension: keyof Region) => Interval): Region {
  return { partition: intervalOf('partition'), offset: intervalOf('offset'), timeMs: intervalOf('timeMs') }
}

function intervalsOf({ partition, offset, timeMs }: Region): Interval[] {
  return [partition, offset, timeMs]
}
