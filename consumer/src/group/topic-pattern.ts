/**
 * Best-effort client-side check of whether a topic pattern matches any topic. Brokers match with RE2 in linear time,
 * but JavaScript can take exponential time for a pattern such as `([a-z]+-?)+`. The match therefore has a time limit.
 */
import { runInNewContext } from 'node:vm'

const MATCH_TIMEOUT_MS = 50

/** Whether a pattern in RE2 syntax fully matches one of the names; true if JavaScript cannot decide. */
export function matchesAny(pattern: string, names: readonly string[], timeoutMs: number = MATCH_TIMEOUT_MS): boolean {
  const flags = /^\(\?([ims]+)\)/.exec(pattern)
  const source = pattern.slice(flags?.[0].length ?? 0).replaceAll('(?P<', '(?<')
  // JavaScript silently misreads POSIX classes such as [[:alpha:]]. Other unsupported syntax throws with the `u` flag.
  if (source.includes('[:')) return true
  try {
    const expression = new RegExp(`^(?:${source})$`, `u${flags?.[1] ?? ''}`)
    const isMatch = (name: string): boolean => expression.test(name)
    return runInNewContext('names.some(isMatch)', { names, isMatch }, { timeout: timeoutMs }) as boolean
  } catch {
    return true
  }
}
