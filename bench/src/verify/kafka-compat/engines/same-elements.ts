/** Detects elements that an engine has lost or duplicated. */

/** Throws unless both lists have the same elements equally often; the error names the differences. */
export function sameElements(found: readonly string[], expected: readonly string[], what: string): void {
  const counts = new Map<string, number>()
  for (const each of expected) counts.set(each, (counts.get(each) ?? 0) + 1)
  for (const each of found) counts.set(each, (counts.get(each) ?? 0) - 1)
  const named = (isNamed: (count: number) => boolean) => {
    const names = [...counts].filter(([, count]) => isNamed(count)).map(([name]) => name)
    return `${names.length} (${names.slice(0, 5).join(', ')})`
  }
  if ([...counts.values()].every((count) => count === 0)) return
  const [missing, extra] = [named((count) => count > 0), named((count) => count < 0)]
  throw new Error(`${what}: ${found.length} of ${expected.length}; missing ${missing}, too many ${extra}`)
}
