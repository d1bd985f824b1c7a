/** Selects the compatibility rules for a pair of shapes. */
import { annotation } from '../schema-node.ts'
import { acceptsThroughMember, compareCombinations } from './combination-rules.ts'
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
