/** Detects elements that a processing engine, such as Spark or Kafka Connect, has lost or duplicated. */

/** Throws unless both lists have the same elements equally often; the error names the differences. */
export function assertSameElements(found: readonly string[], expected: readonly string[], description: string): void {
  const counts = new Map<string, number>()
  for (const each of expected) counts.set(each, (counts.get(each) ?? 0) + 1)
  for (const each of found) counts.set(each, (counts.get(each) ?? 0) - 1)
  const summarize = (isSelected: (count: number) => boolean) => {
    const names = [...counts].filter(([, count]) => isSelected(count)).map(([name]) => name)
    return `${names.length} (${names.slice(0, 5).join(', ')})`
  }
  if ([...counts.values()].every((count) => count === 0)) return
  const [missing, extra] = [summarize((count) => count > 0), summarize((count) => count < 0)]
  throw new Error(`${description}: ${found.length} of ${expected.length}; missing ${missing}, unexpected ${extra}`)
}
