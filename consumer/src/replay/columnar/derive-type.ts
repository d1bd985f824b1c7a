/**
 * Derives table types from the data types of schemas. A union becomes the common type of its branches, so that a value
 * keeps its form when a branch is added. Whatever a table cannot represent becomes JSON: recursion, empty structs, and
 * very deep or wide types.
 */
import { type DataField, type DataType, type StructType, toJsonText } from '@stratalog/registry'
import { holdsBranches, identityOf } from './match-fields.ts'
import { mergeTypes, withTypeField } from './merge-types.ts'
import {
  DECIMAL_PRECISION_MAX,
  decimalType,
  type FieldHistory,
  isScalar,
  JSON_TYPE,
  leavesOf,
  type ScalarType,
  STRING_TYPE,
  sourceOf,
  type TableField,
  type TableType,
} from './table-type.ts'
import { type VersionOrders, withReversedIds } from './version-order.ts'

interface Expansion {
  readonly schemaId: number | undefined
  /** The result is incomplete if this has become negative. */
  leafCount: number
}

const DEPTH_MAX = 16
/** A small schema whose types are used repeatedly can expand to an exponential number of leaves. */
const LEAF_COUNT_MAX = 4000
/** The scale of a decimal whose schema states none, or one that leaves no room. Values with more digits raise it. */
const INITIAL_SCALE = 9
const STATED_SCALE_MAX = 20
/** These bound the size of a table's metadata. Larger enums follow no renames, and larger defaults do not apply. */
const SYMBOL_COUNT_MAX = 1000
const DEFAULT_CHARS_MAX = 65_536

/**
 * If the type has too many leaves, its deepest levels become JSON. The outermost level is always kept.
 * @param existing the type with which the result will be merged.
 */
export function tableTypeOf(type: DataType, schemaId?: number, existing?: TableType): TableType {
  for (let depth = DEPTH_MAX; depth > 1; depth--) {
    const expansion = { schemaId, leafCount: LEAF_COUNT_MAX }
    const expanded = expand(type, existing, depth, [], expansion)
    if (expansion.leafCount >= 0) return expanded
  }
  return expand(type, existing, 1, [], { schemaId, leafCount: Number.POSITIVE_INFINITY })
}

/** Applies the limit of {@link tableTypeOf} to a merged type. */
export function withLimitedLeaves(type: TableType): TableType {
  const cut = (each: TableType, depth: number): TableType => {
    if (isScalar(each)) return each
    return depth === 0 ? JSON_TYPE : mapChildren(each, (child) => cut(child, depth - 1))
  }
  let limited = type
  for (let depth = DEPTH_MAX - 1; depth > 0 && leavesOf(limited).length > LEAF_COUNT_MAX; depth--) {
    limited = cut(limited, depth)
  }
  return limited
}

/** @param map also receives the step from the type's path to the child's. */
export function mapChildren(type: TableType, map: (child: TableType, step: string) => TableType): TableType {
  if (isScalar(type)) return type
  if (type.kind === 'list') return { ...type, element: map(type.element, '[]') }
  if (type.kind === 'map') return { ...type, value: map(type.value, '[]') }
  return { ...type, fields: type.fields.map((field) => ({ ...field, type: map(field.type, `.${sourceOf(field)}`) })) }
}

/** Notes in a type where the order of its schemas differs from that of their ids. */
export function withVersionOrder<Type extends TableType>(type: Type, orders: VersionOrders): Type {
  if (orders.length === 0) return type
  const mapped = mapChildren(type, (child) => withVersionOrder(child, orders))
  if (mapped.kind !== 'struct') return (mapped.kind === 'string' ? withReversedIds(mapped, orders) : mapped) as Type
  const fields = mapped.fields.map((field) => {
    const defaults = field.history?.defaults?.map((each) => withReversedIds(each, orders))
    return field.history ? { ...field, history: { ...withReversedIds(field.history, orders), defaults } } : field
  })
  return { ...type, fields }
}

/** Renames the fields of all structs with {@link claimName}. */
export function withUniqueNames(type: TableType): TableType {
  const renamed = mapChildren(type, withUniqueNames)
  if (renamed.kind !== 'struct') return renamed
  const usedNames = new Set<string>()
  const fields = withRolesLast(renamed.fields).map((field) => {
    const name = claimName(usedNames, field.name)
    return name === field.name ? field : { ...field, name, field: field.name }
  })
  return { ...renamed, fields }
}

export function withRolesLast<Field extends Pick<TableField, 'role'>>(fields: readonly Field[]): Field[] {
  return fields.toSorted((a, b) => Number(a.role !== undefined) - Number(b.role !== undefined))
}

/**
 * Returns a name that is not empty and is unique ignoring case, as query engines require, by appending `_`.
 * @param usedNames in lowercase. The result is added.
 */
export function claimName(usedNames: Set<string>, wanted: string): string {
  // A lone surrogate cannot be written in UTF-8.
  let name = wanted.toWellFormed()
  while (name === '' || usedNames.has(name.toLowerCase())) name += '_'
  usedNames.add(name.toLowerCase())
  return name
}

function expand(
  type: DataType,
  existing: TableType | undefined,
  depth: number,
  ancestors: readonly DataType[],
  expansion: Expansion,
): TableType {
  const isEmpty = 'fields' in type && type.fields.length === 0
  const path = [...ancestors, type]
  if (type.kind === 'union' && !isEmpty && expansion.leafCount >= 0 && !holdsBranches(existing, type)) {
    return commonTypeOf(type.fields, (branch) => expand(branch, existing, depth, ancestors, expansion))
  }
  if (isScalar(type) || isEmpty || depth === 0 || expansion.leafCount < 0 || ancestors.includes(type)) {
    expansion.leafCount--
    return isScalar(type) ? scalarOf(type, expansion.schemaId) : JSON_TYPE
  }
  const expandChild = (child: DataType, known: TableType | undefined): TableType =>
    expand(child, known, depth - 1, path, expansion)
  if (type.kind === 'list') {
    return {
      kind: 'list',
      element: expandChild(type.element, existing?.kind === 'list' ? existing.element : undefined),
    }
  }
  if (type.kind === 'map') {
    return { kind: 'map', value: expandChild(type.value, existing?.kind === 'map' ? existing.value : undefined) }
  }
  const known = new Map(
    existing?.kind === 'struct' ? existing.fields.map((field) => [sourceOf(field), field.type]) : [],
  )
  const fields = type.fields.map((field): TableField => {
    const history = type.kind === 'struct' ? historyOf(type, field, expansion.schemaId) : undefined
    return { name: field.name, type: expandChild(field.type, known.get(field.name)), ...(history && { history }) }
  })
  if (type.kind === 'union' || type.name === undefined) return { kind: 'struct', fields }
  return { kind: 'struct', fields, name: type.name, matchNames: type.matchNames ?? [type.name] }
}

/** A record without fields adds nothing but its name to the others. */
function commonTypeOf(branches: readonly DataField[], expandBranch: (branch: DataType) => TableType): TableType {
  const hasSeveralRecords = branches.filter(({ type }) => type.kind === 'struct').length > 1
  const types = branches.map(({ type }): TableType => {
    const isEmptyRecord = hasSeveralRecords && type.kind === 'struct' && type.fields.length === 0
    return isEmptyRecord ? { ...type, fields: [] } : expandBranch(type)
  })
  const common = types.reduce((merged, type) => mergeTypes(merged, type, 'text'))
  return hasSeveralRecords && common.kind === 'struct' ? withTypeField(common) : common
}

function scalarOf(
  type: Exclude<DataType, { kind: 'list' | 'map' | 'struct' | 'union' }>,
  schemaId?: number,
): ScalarType {
  switch (type.kind) {
    case 'number':
      return decimalType(DECIMAL_PRECISION_MAX, INITIAL_SCALE)
    case 'decimal': {
      const hasRoom = type.precision <= DECIMAL_PRECISION_MAX || type.scale <= STATED_SCALE_MAX
      return hasRoom ? decimalType(type.precision - type.scale, type.scale) : scalarOf({ kind: 'number' })
    }
    case 'string': {
      const { symbols } = type
      const isEnum = symbols !== undefined && Object.keys(symbols).length <= SYMBOL_COUNT_MAX
      return isEnum ? { kind: 'string', symbols, schemaId } : STRING_TYPE
    }
    case 'time':
      return { kind: 'time', digits: type.digits }
    case 'timestamp':
      return { kind: 'timestamp', digits: type.digits, isLocal: type.isLocal }
    default:
      return { kind: type.kind }
  }
}

function historyOf(struct: StructType, field: DataField, schemaId: number | undefined): FieldHistory | undefined {
  const identity = identityOf(struct, field)
  if (identity === undefined) return undefined
  const value = field.defaultValue?.() ?? null
  const json = value === null ? null : toJsonText(field.type, value, 'plain')
  if (json === null || json.length > DEFAULT_CHARS_MAX) return { ...identity, schemaId }
  const isBytes = field.type.kind === 'binary' || undefined
  const isFloat = field.type.kind === 'float' || undefined
  return { ...identity, schemaId, defaults: [{ matchNames: struct.matchNames!, schemaId, json, isBytes, isFloat }] }
}
