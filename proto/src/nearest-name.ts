/** Suggests the closest known name for a misspelled one. */

/** Returns the candidate with the least edit distance to `name`; null if that exceeds 1/3 of the candidate's length. */
export function nearestName(name: string, candidates: readonly string[]): string | null {
  let best: string | null = null
  let bestDistance = Number.POSITIVE_INFINITY
  for (const candidate of candidates) {
    const distance = editDistance(name.slice(0, 100).toLowerCase(), candidate.toLowerCase())
    if (distance < bestDistance) {
      best = candidate
      bestDistance = distance
    }
  }
  return best !== null && bestDistance <= best.length / 3 ? best : null
}

/**
 * Counts insertions, deletions, substitutions and transpositions of adjacent letters. Keeps three rows of the table at
 * a time.
 */
function editDistance(a: string, b: string): number {
  let previousRow: readonly number[] = []
  let row: readonly number[] = Array.from({ length: b.length + 1 }, (_, i) => i)
  for (let i = 1; i <= a.length; i++) {
    const next = [i]
    for (let j = 1; j <= b.length; j++) {
      const replaced = row[j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1)
      const isTransposition = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
      const transposed = isTransposition ? previousRow[j - 2]! + 1 : replaced
      next.push(Math.min(replaced, transposed, row[j]! + 1, next[j - 1]! + 1))
    }
    previousRow = row
    row = next
  }
  return row[b.length]!
}
