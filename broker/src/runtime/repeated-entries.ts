/** Bounds the response to a request that names the same thing over and over. */

/** Kafka responds to each repetition. A client that repeats a few names by accident sees no difference. */
const REPETITIONS_MAX = 100

/** Returns the entries in order with their keys, without the repetitions after the first hundred. */
export function withoutExcessRepetitions<Entry>(entries: readonly Entry[]): { entry: Entry; key: string }[] {
  const keys = new Set<string>()
  const kept = []
  for (const entry of entries) {
    const key = typeof entry === 'string' ? entry : JSON.stringify(entry)
    if (keys.has(key) && kept.length - keys.size >= REPETITIONS_MAX) continue
    keys.add(key)
    kept.push({ entry, key })
  }
  return kept
}
