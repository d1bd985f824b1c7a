/** Selects the compatibility rules for a pair of shapes, and has those for `allOf`, `anyOf` and `oneOf`. */
import { annotation } from '../schema-node.ts'
import { compareArrays, compareObjects } from './container-rules.ts'
import { type Comparison, isCombination, type Shape, shapeOf } from './shape.ts'
import { compareEnums, compareNumbers, compareStrings } from './value-rules.ts'

export function compareShapes(writer: Shape, reader: Shape, comparison: Comparison): void {
  if (writer.kind === 'nothing' || reader.kind === 'any') return
  if (isCombination(writer) && isCombination(reader)) {
    compareCombinations(writer, reader, comparison)
  } else if (isNumeric(writer) && isNumeric(reader)) {
    if (writer.kind === 'number' && reader.kind === 'integer') {
      comparison.report('TYPE_NARROWED', '', 'the writer has number, the reader has integer')
    }
    compareNumbers(writer.node.keywords, reader.node.keywords, comparison)
  } else if (writer.kind === reader.kind) {
    compareSameKind(writer, reader, comparison)
  } else if (!acceptsThroughMember(writer, reader, comparison) && !(isConnectBytes(writer) && isConnectBytes(reader))) {
    const reason = isCombination(reader) ? ' without a compatible member' : ''
    comparison.report('TYPE_CHANGED', '', `the writer has ${writer.kind}, the reader has ${reader.kind}${reason}`)
  }
}

/** Whether the verdict for two shapes can depend on the verdicts for other shapes. */
export function hasSubschemas(writer: Shape, reader: Shape): boolean {
  if (isCombination(writer) || isCombination(reader)) return true
  return writer.kind === reader.kind && (writer.kind === 'object' || writer.kind === 'array' || writer.kind === 'not')
}

/** Like Confluent Schema Registry, this does not compare conditionals, `format`, `contains` or `propertyNames`. */
function compareSameKind({ kind, node: writer }: Shape, { node: reader }: Shape, comparison: Comparison): void {
  if (kind === 'object') {
    compareObjects(writer, reader, comparison)
  } else if (kind === 'array') {
    compareArrays(writer, reader, comparison)
  } else if (kind === 'string') {
    compareStrings(writer.keywords, reader.keywords, comparison)
  } else if (kind === 'enum' || kind === 'const') {
    compareEnums(kind, writer.keywords, reader.keywords, comparison)
  } else if (kind === 'not' && writer.not && reader.not) {
    if (comparison.accepts(shapeOf(reader.not), shapeOf(writer.not))) return
    comparison.report('NOT_TYPE_EXTENDED', '/not', 'the reader excludes values that the writer allows')
  }
}

function isNumeric({ kind }: Shape): boolean {
  return kind === 'integer' || kind === 'number'
}

/** Kafka Connect's converter has written bytes and decimals both as strings and as numbers. */
function isConnectBytes({ node }: Shape): boolean {
  return annotation(node, 'connect.type') === 'bytes'
}

/** For a combination on one side only: whether one of its members is sufficient for compatibility. */
function acceptsThroughMember(writer: Shape, reader: Shape, comparison: Comparison): boolean {
  // Every member is queried, so that all of them are evaluated in the same round.
  const readers = reader.kind !== 'allOf' || reader.members.length === 1 ? reader.members : []
  const writers = writer.kind === 'allOf' || writer.members.length === 1 ? writer.members : []
  const verdicts = [
    ...readers.map((member) => comparison.accepts(writer, member)),
    ...writers.map((member) => comparison.accepts(member, reader)),
  ]
  return verdicts.includes(true)
}

function compareCombinations(writer: Shape, reader: Shape, comparison: Comparison): void {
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
