/**
 * Selects the jobs that a group receives, by key pattern (as a RabbitMQ topic exchange does) and by header values.
 *
 * A key is a list of words separated by dots; an empty or missing key has no words. Keys and patterns are compared as
 * bytes.
 */
import { invariant } from '@stratalog/proto'
import type { RecordHeader } from '@stratalog/proto/records'
import type { JobContent } from './queue-types.ts'

/** A filter on jobs. A job matches if its key matches `keyPattern` and it has all of the listed headers. */
export interface Binding {
  /** `*` matches one word and `#` zero or more. An empty pattern matches every job, with or without a key. */
  readonly keyPattern: string
  /** A null value matches every value of that header. */
  readonly headers: readonly RecordHeader[]
}

/** Word limit of a pattern. Matching needs one bit per word plus one, and the bits must fit into a 31-bit integer. */
export const PATTERN_WORDS_MAX = 30

type KeyMatcher = (words: readonly string[]) => boolean

/**
 * Returns a function that tests whether a job matches at least one binding. If there are no bindings, every job
 * matches. A test takes O(key length) per binding.
 */
export function compileBindings(bindings: readonly Binding[]): (content: JobContent) => boolean {
  if (bindings.length === 0) return () => true
  const compiled = bindings.map(({ keyPattern, headers }) => ({
    matchesKey: keyPattern === '' ? null : compilePattern(keyPattern),
    headers,
  }))
  return (content) => {
    let words: readonly string[] | null = null
    return compiled.some(({ matchesKey, headers }) => {
      if (!headers.every((wanted) => hasHeader(content, wanted))) return false
      if (matchesKey === null) return true
      words ??= wordsOf(content.key)
      return matchesKey(words)
    })
  }
}

/**
 * Compiles a pattern into an automaton that follows all possible matches in parallel, so it never backtracks. Bit `i`
 * of the state is set while the first `i` words of the pattern match.
 */
function compilePattern(pattern: string): KeyMatcher {
  const words = wordsOf(Buffer.from(pattern)).filter((word, i, all) => word !== '#' || all[i - 1] !== '#')
  invariant(words.length <= PATTERN_WORDS_MAX, 'a key pattern has too many words')
  const literals = new Map<string, number>()
  let starMask = 0
  let hashMask = 0
  for (const [i, word] of words.entries()) {
    if (word === '*') starMask |= 1 << i
    else if (word === '#') hashMask |= 1 << i
    else literals.set(word, (literals.get(word) ?? 0) | (1 << i))
  }
  // A `#` may match zero words. Skipping a single `#` is enough, because adjacent ones were merged above.
  const skipHashes = (states: number): number => states | ((states & hashMask) << 1)
  return (keyWords) => {
    let states = skipHashes(1)
    for (const word of keyWords) {
      const advanced = (states & (starMask | (literals.get(word) ?? 0))) << 1
      states = skipHashes(advanced | (states & hashMask))
      if (states === 0) return false
    }
    return (states & (1 << words.length)) !== 0
  }
}

function wordsOf(key: Buffer | null): readonly string[] {
  return key === null || key.length === 0 ? [] : key.toString('latin1').split('.')
}

function hasHeader({ headers }: JobContent, wanted: RecordHeader): boolean {
  return headers.some(({ key, value }) => key === wanted.key && (wanted.value === null || value?.equals(wanted.value)))
}
