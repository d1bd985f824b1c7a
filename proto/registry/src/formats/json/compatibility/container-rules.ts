/** Compatibility rules for objects and arrays. */
import { shortText } from '@stratalog/proto'
import { annotation, pointerSegment, type SchemaNode } from '../schema-node.ts'
import { compareAdded, compareRemoved, compareUndeclared, itemAllowance, propertyAllowance } from './content-model.ts'
import type { Comparison } from './shape.ts'
import { compareBounds } from './value-rules.ts'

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
