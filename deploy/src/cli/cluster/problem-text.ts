/** Joins cluster problems into one line of bounded length. */

/**
 * Problems beyond this number are only counted, because a broker that is down causes one for each of its partitions.
 */
const PROBLEMS_SHOWN_MAX = 5

/** @param omittedCount further problems that the broker only counted. */
export function problemText(problems: readonly string[], omittedCount: number): string {
  const shown = problems.slice(0, PROBLEMS_SHOWN_MAX)
  const more = problems.length - shown.length + omittedCount
  return [...shown, ...(more > 0 ? [`and ${more} more`] : [])].join('; ')
}
