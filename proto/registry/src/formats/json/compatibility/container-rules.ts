/**
 * Compatibility rules for objects and arrays.
 *
 * The rules for a property or tuple item that only one schema declares depend on the other schema's content model: an
 * open one allows any undeclared member, a closed one allows none, and a partially open one has a schema for them.
 */
import { shortText } from '@stratalog/proto'
import { unicodePattern } from '../patterns.ts'
import { annotation, pointerSegment, type SchemaNode } from '../schema-node.ts'
import { type Comparison, shapeOf } from './shape.ts'
import { changePrefix, compareBounds } from './value-rules.ts'

/** What a schema allows for one undeclared member. */
type Allowance = 'open' | 'closed' | SchemaNode

interface Member {
  readonly noun: 'property' | 'item'
  readonly path: string
  readonly schema: SchemaNode
}

export function compareObjects(writer: SchemaNode, reader: SchemaNode, comparison: Comparison): void {
  compareProperties(writer, reader, comparison)
  compareRequired(writer, reader, comparison)
  compareDependencies(writer, reader, comparison)
  compareUndeclared('additionalProperties', writer, reader, comparison)
  compareUndeclared('unevaluatedProperties', writer, reader, comparison)
  compareBounds(['maxProperties', 'minProperties'], writer.keywords, reader.keywords, comparison)
}

export function compareArrays(writer: SchemaNode, reader: SchemaNode, comparison: Comparison): void {
  if (writer.items !== undefined && reader.items !== undefined) {
    comparison.descend('/items', writer.items, reader.items)
  } else if (reader.items !== undefined && reader.items.source !== true) {
    comparison.report('SCHEMA_ADDED', '/items', 'the reader has a schema for all items, the writer has none')
  }
  compareTuples(writer, reader, comparison)
  compareUndeclared('additionalItems', writer, reader, comparison)
  compareUndeclared('unevaluatedItems', writer, reader, comparison)
  compareBounds(['maxItems', 'minItems', 'maxContains', 'minContains'], writer.keywords, reader.keywords, comparison)
  if (reader.keywords.uniqueItems && !writer.keywords.uniqueItems) {
    comparison.report('UNIQUE_ITEMS_ADDED', '/uniqueItems', 'the reader requires unique items, the writer does not')
  }
}

function compareProperties(writer: SchemaNode, reader: SchemaNode, comparison: Comparison): void {
  for (const [name, schema] of writer.properties ?? []) {
    const path = propertyPath(name)
    const counterpart = reader.properties?.get(name)
    if (counterpart !== undefined) comparison.descend(path, schema, counterpart)
    else compareRemoved({ noun: 'property', path, schema }, propertyAllowance(reader, name), comparison)
  }
  for (const [name, schema] of reader.properties ?? []) {
    if (writer.properties?.has(name)) continue
    compareAdded({ noun: 'property', path: propertyPath(name), schema }, propertyAllowance(writer, name), comparison)
  }
}

/** Like Confluent Schema Registry, this considers only the required properties that the reader declares. */
function compareRequired(writer: SchemaNode, reader: SchemaNode, comparison: Comparison): void {
  const alwaysWritten = new Set(writer.keywords.required)
  const description = 'the reader requires this property and has no default, but the writer may omit it'
  for (const name of new Set(reader.keywords.required)) {
    const schema = reader.properties?.get(name)
    if (schema === undefined || annotation(schema, 'default') !== undefined) continue
    if (writer.properties?.has(name)) {
      if (alwaysWritten.has(name)) continue
      comparison.report('REQUIRED_ATTRIBUTE_ADDED', `/required/${pointerSegment(name)}`, description)
    } else if (propertyAllowance(writer, name) !== 'open') {
      comparison.report('REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL', propertyPath(name), description)
    }
  }
}

function compareDependencies(writer: SchemaNode, reader: SchemaNode, comparison: Comparison): void {
  const writerLists = new Map(Object.entries(writer.keywords.dependentRequired ?? {}))
  for (const [name, needed] of Object.entries(reader.keywords.dependentRequired ?? {})) {
    const written = new Set(writerLists.get(name))
    const added = needed.filter((other) => !written.has(other))
    if (added.length === 0) continue
    const extension = new Set(needed).size === written.size + added.length ? 'EXTENDED' : 'CHANGED'
    const description = `only the reader requires ${shortText(added.join(', '), 100)} with this property`
    comparison.report(`DEPENDENCY_ARRAY_${written.size === 0 ? 'ADDED' : extension}`, dependencyPath(name), description)
  }
  for (const [name, schema] of reader.dependentSchemas ?? []) {
    const path = dependencyPath(name)
    const written = writer.dependentSchemas?.get(name)
    if (written !== undefined) comparison.descend(path, written, schema)
    else
      comparison.report('DEPENDENCY_SCHEMA_ADDED', path, 'only the reader has a schema that depends on this property')
  }
}

function compareTuples(writer: SchemaNode, reader: SchemaNode, comparison: Comparison): void {
  const [written, read] = [writer.prefixItems ?? [], reader.prefixItems ?? []]
  for (const [index, schema] of written.entries()) {
    const path = `/items/${index}`
    const counterpart = read[index]
    if (counterpart !== undefined) comparison.descend(path, schema, counterpart)
    else compareRemoved({ noun: 'item', path, schema }, itemAllowance(reader), comparison)
  }
  for (const [index, schema] of read.entries()) {
    if (index < written.length) continue
    compareAdded({ noun: 'item', path: `/items/${index}`, schema }, itemAllowance(writer), comparison)
  }
}

function propertyPath(name: string): string {
  return `/properties/${pointerSegment(name)}`
}

function dependencyPath(name: string): string {
  return `/dependencies/${pointerSegment(name)}`
}

function propertyAllowance(node: SchemaNode, name: string): Allowance {
  for (const [pattern, schema] of node.patternProperties ?? []) {
    if (new RegExp(unicodePattern(pattern) as string, 'u').test(name)) return schema
  }
  const allowance = allowanceOf(node.additionalProperties, node.unevaluatedProperties)
  // Confluent Schema Registry treats a name that matches no pattern as if it were not allowed.
  return allowance === 'open' && (node.patternProperties?.size ?? 0) > 0 ? 'closed' : allowance
}

function itemAllowance(node: SchemaNode): Allowance {
  return allowanceOf(node.additionalItems, node.unevaluatedItems)
}

function allowanceOf(additional: SchemaNode | undefined, unevaluated: SchemaNode | undefined): Allowance {
  if (additional !== undefined && additional.source !== true) return additional.source === false ? 'closed' : additional
  if (unevaluated === undefined || shapeOf(unevaluated).kind === 'any') return 'open'
  return unevaluated.source === false ? 'closed' : unevaluated
}

/** Checks a member that only the writer declares. */
function compareRemoved({ noun, path, schema }: Member, reader: Allowance, comparison: Comparison): void {
  const prefix = `${noun.toUpperCase()}_REMOVED`
  if (reader === 'closed') {
    if (schema.source === false) return
    comparison.report(`${prefix}_FROM_CLOSED_CONTENT_MODEL`, path, `the reader does not allow this ${noun}`)
  } else if (reader !== 'open' && !comparison.descend(path, schema, reader)) {
    const description = `the reader does not declare this ${noun}, and its schema for undeclared ones is incompatible`
    comparison.report(`${prefix}_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL`, path, description)
  }
}

/** Checks a member that only the reader declares. */
function compareAdded({ noun, path, schema }: Member, writer: Allowance, comparison: Comparison): void {
  const prefix = `${noun.toUpperCase()}_ADDED`
  if (writer === 'open') {
    if (shapeOf(schema).kind === 'any') return
    const description = `the writer has an open content model, so it may have written any value for this ${noun}`
    comparison.report(`${prefix}_TO_OPEN_CONTENT_MODEL`, path, description)
  } else if (writer !== 'closed' && !comparison.descend(path, writer, schema)) {
    const description = `the writer does not declare this ${noun}, and its schema for undeclared ones is incompatible`
    comparison.report(`${prefix}_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL`, path, description)
  }
}

/** Compares the schemas for undeclared members. */
function compareUndeclared(
  keyword: `${'additional' | 'unevaluated'}${'Properties' | 'Items'}`,
  writer: SchemaNode,
  reader: SchemaNode,
  comparison: Comparison,
): void {
  const [written, read] = [writer[keyword], reader[keyword]]
  if (read === undefined || read.source === true || written?.source === false) return
  const [prefix, path] = [changePrefix(keyword), `/${keyword}`]
  if (read.source === false) {
    comparison.report(`${prefix}_REMOVED`, path, 'the writer allows undeclared members, the reader does not')
  } else if (written === undefined || written.source === true) {
    comparison.report(`${prefix}_NARROWED`, path, 'the reader restricts undeclared members, the writer does not')
  } else {
    comparison.descend(path, written, read)
  }
}
