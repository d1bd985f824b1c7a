/**
 * Compatibility rules for the properties and tuple items that only one schema declares. They depend on the other
 * schema's content model: an open one allows any undeclared member, a closed one allows none, and a partially open one
 * has a schema for them.
 */
import { unicodePattern } from '../patterns.ts'
import type { SchemaNode } from '../schema-node.ts'
import { type Comparison, shapeOf } from './shape.ts'
import { changePrefix } from './value-rules.ts'

/** What a schema allows for one undeclared member. */
export type Allowance = 'open' | 'closed' | SchemaNode

export interface Member {
  readonly noun: 'property' | 'item'
  readonly path: string
  readonly schema: SchemaNode
}

export function propertyAllowance(node: SchemaNode, name: string): Allowance {
  for (const [pattern, schema] of node.patternProperties ?? []) {
    if (new RegExp(unicodePattern(pattern) as string, 'u').test(name)) return schema
  }
  const allowance = allowanceOf(node.additionalProperties, node.unevaluatedProperties)
  // Confluent Schema Registry treats a name that matches no pattern as if it were not allowed.
  return allowance === 'open' && (node.patternProperties?.size ?? 0) > 0 ? 'closed' : allowance
}

export function itemAllowance(node: SchemaNode): Allowance {
  return allowanceOf(node.additionalItems, node.unevaluatedItems)
}

function allowanceOf(additional: SchemaNode | undefined, unevaluated: SchemaNode | undefined): Allowance {
  if (additional !== undefined && additional.source !== true) return additional.source === false ? 'closed' : additional
  if (unevaluated === undefined || shapeOf(unevaluated).kind === 'any') return 'open'
  return unevaluated.source === false ? 'closed' : unevaluated
}

/** Checks a member that only the writer declares. */
export function compareRemoved({ noun, path, schema }: Member, reader: Allowance, comparison: Comparison): void {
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
export function compareAdded({ noun, path, schema }: Member, writer: Allowance, comparison: Comparison): void {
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
export function compareUndeclared(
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
