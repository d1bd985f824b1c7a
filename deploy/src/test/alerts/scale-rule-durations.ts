/** Scales down the durations in alert rules, so that alerts fire in seconds instead of minutes. */

/**
 * Rewrites the durations in the rules. All are whole minutes, written as `5m` where PromQL expects a duration and as
 * `5 * 60` where it compares seconds.
 *
 * @param minuteSeconds the number of real seconds that replace one minute.
 */
export function scaleRuleDurations(rules: string, minuteSeconds: number): string {
  return rules
    .replace(/\b(\d+)m\b/g, (_, minutes: string) => `${Number(minutes) * minuteSeconds}s`)
    .replace(/\b(\d+) \* 60\b/g, (_, minutes: string) => `${Number(minutes)} * ${minuteSeconds}`)
}
