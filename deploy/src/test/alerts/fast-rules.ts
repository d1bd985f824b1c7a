/** Scales down the durations in alert rules, so that alerts fire in seconds instead of minutes. */

/**
 * Durations of the rules are whole minutes: `5m` where PromQL wants a duration, `5 * 60` where it compares seconds.
 *
 * @param minuteSeconds how long a minute of the rules takes.
 */
export function fastRules(rules: string, minuteSeconds: number): string {
  return rules
    .replace(/\b(\d+)m\b/g, (_, minutes: string) => `${Number(minutes) * minuteSeconds}s`)
    .replace(/\b(\d+) \* 60\b/g, (_, minutes: string) => `${Number(minutes)} * ${minuteSeconds}`)
}
