/** Joins cluster problems into one line of bounded length. */

/**
 * Maximum number of problems to list; the rest are only counted. A single broker that is down causes one problem for
 * each of its partitions.
 */
const PROBLEMS_SHOWN_MAX = 5

/** @param omittedCount the number of additional problems that the broker counted but did not list. */
export function problemText(problems: readonly string[], omittedCount = 0): string {
  const shown = problems.slice(0, PROBLEMS_SHOWN_MAX)
  const more = problems.length - shown.length + omittedCount
  return [...shown, ...(more > 0 ? [`and ${more} more`] : [])].join('; ')
}
