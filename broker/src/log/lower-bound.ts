/**
 * Binary search. Returns the first index in [low, high) for which `isBefore` is false, or `high` if there is none.
 * `isBefore` must be true for all smaller indexes and false for all greater ones.
 */
export function lowerBound(low: number, high: number, isBefore: (index: number) => boolean): number {
  let start = low
  let end = high
  while (start < end) {
    const middle = (start + end) >>> 1
    if (isBefore(middle)) start = middle + 1
    else end = middle
  }
  return start
}
