/**
 * Whether a topic pattern matches anything, as far as a client can say. Brokers match with RE2 in linear time; JavaScript
 * may need years for a pattern such as `([a-z]+-?)+`, so the match has a time limit.
 */
import { runInNewContext } from 'node:vm'

const TIME_MS = 50

/** Whether a pattern in RE2 syntax matches one of the names as a whole; true if JavaScript cannot say. */
export function matchesAny(pattern: string, names: readonly string[], timeoutMs: number = TIME_MS): boolean {
  const flags = /^\(\?([ims]+)\)/.exec(pattern)
  const source = pattern.slice(flags?.[0].length ?? 0).replaceAll('(?P<', '(?<')
  // Such as [[:alpha:]]: JavaScript takes it for something else. What else it does not know is an error under the flag u.
  if (source.includes('[:')) return true
  try {
    const expression = new RegExp(`^(?:${source})$`, `u${flags?.[1] ?? ''}`)
    const isMatch = (name: string): boolean => expression.test(name)
    return runInNewContext('names.some(isMatch)', { names, isMatch }, { timeout: timeoutMs }) as boolean
  } catch {
    return true
  }
}
