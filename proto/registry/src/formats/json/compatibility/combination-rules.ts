/** Compatibility rules for `allOf`, `anyOf` and `oneOf`. */
import type { Comparison, Shape } from './shape.ts'

/** For a combination on one side only: whether one of its members is sufficient for compatibility. */
export function acceptsThroughMember(writer: Shape, reader: Shape, comparison: Comparison): boolean {
  // Every member is queried, so that all of them are evaluated in the same round.
  const readers = reader.kind !== 'allOf' || reader.members.length === 1 ? reader.members : []
  const writers = writer.kind === 'allOf' || writer.members.length === 1 ? writer.members : []
  const verdicts = [
    ...readers.map((member) => comparison.accepts(writer, member)),
    ...writers.map((member) => comparison.accepts(member, reader)),
  ]
  return verdicts.includes(true)
}

export function compareCombinations(writer: Shape, reader: Shape, comparison: Comparison): void {
  if (!isCombinationKept(writer, reader)) {
    comparison.report('COMBINED_TYPE_CHANGED', '', `the writer has ${writer.kind}, the reader has ${reader.kind}`)
    return
  }
  const growth = reader.members.length - writer.members.length
  if (growth > 0 && reader.kind === 'allOf') {
    comparison.report('PRODUCT_TYPE_EXTENDED', '', 'the reader combines more constraints than the writer')
  } else if (growth < 0 && writer.kind !== 'allOf') {
    comparison.report('SUM_TYPE_NARROWED', '', 'the reader has fewer alternatives than the writer')
  }
  const unmatched = unmatchedWriters(writer.members, reader.members, comparison)
  if (unmatched.length > Math.max(0, -growth)) {
    const names = unmatched.slice(0, 5).map((index) => `${index} (${writer.members[index]?.kind})`)
    const description = `the reader has no compatible counterpart for the writer's member ${names.join(', ')}`
    comparison.report('COMBINED_TYPE_SUBSCHEMAS_CHANGED', '', description)
  }
}

function isCombinationKept(writer: Shape, reader: Shape): boolean {
  if (writer.kind === reader.kind || reader.kind === 'anyOf') return true
  const isSingleReader = reader.members.length === 1
  if (writer.members.length === 1 && (isSingleReader || reader.kind === 'oneOf')) return true
  return isSingleReader && writer.kind === 'allOf'
}

/** Gives as many writers as possible a compatible reader of their own, and returns the indexes of the others. */
function unmatchedWriters(writers: readonly Shape[], readers: readonly Shape[], comparison: Comparison): number[] {
  // Members usually keep their positions, which avoids comparing each with all others.
  const inPlace = writers.map((writer, index) => readers[index] && comparison.accepts(writer, readers[index]))
  if (!inPlace.includes(false)) return [...writers.keys()].slice(readers.length)

  const positions = [...readers.keys()]
  const candidates = writers.map((writer) => positions.filter((at) => comparison.accepts(writer, readers[at] as Shape)))
  /** The writer to which each reader is assigned. */
  const owners = new Map<number, number>()
  const assign = (writer: number, visited: Set<number>): boolean => {
    const options = candidates[writer] ?? []
    const canVacate = (reader: number): boolean =>
      !visited.has(reader) && assign(owners.get(reader) as number, visited.add(reader))
    const reader = options.find((option) => !owners.has(option)) ?? options.find(canVacate)
    if (reader !== undefined) owners.set(reader, writer)
    return reader !== undefined
  }
  return [...writers.keys()].filter((writer) => !assign(writer, new Set()))
}
