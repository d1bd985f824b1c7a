/**
 * Derives table types from the data types of schemas. Unions become structs. Whatever a table cannot represent becomes
 * text: recursion, empty structs, very deep or wide types, and decimals with too many digits.
 */
import type { DataType } from '@stratalog/registry'
import {
  DECIMAL_PRECISION_MAX,
  isScalar,
  JSON_TYPE,
  type ScalarType,
  STRING_TYPE,
  type TableType,
} from './table-type.ts'

const DEPTH_MAX = 16
/** A small schema whose types are used repeatedly can expand to an exponential number of leaves. */
const LEAF_COUNT_MAX = 4000
const LONE_SURROGATE = /\p{Surrogate}/gu

/** If the type has too many leaves, its deepest levels become JSON. The outermost level is always kept. */
export function tableTypeOf(type: DataType): TableType {
  for (let depth = DEPTH_MAX; depth > 1; depth--) {
    const budget = { leafCount: LEAF_COUNT_MAX }
    const expanded = expand(type, depth, [], budget)
    if (budget.leafCount >= 0) return expanded
  }
  return expand(type, 1, [], { leafCount: Number.POSITIVE_INFINITY })
}

/** Returns `string` if the decimal has too many digits. */
export function decimalType(wholeDigitCount: number, scale: number): ScalarType {
  const precision = wholeDigitCount + scale
  return precision > DECIMAL_PRECISION_MAX ? STRING_TYPE : { kind: 'decimal', precision, scale }
}

/** Renames the fields of all structs with {@link claimName}. Renamed types must not be merged. */
export function withUniqueNames(type: TableType): TableType {
  if (isScalar(type)) return type
  if (type.kind === 'list') return { kind: 'list', element: withUniqueNames(type.element) }
  if (type.kind === 'map') return { kind: 'map', value: withUniqueNames(type.value) }
  const usedNames = new Set<string>()
  const fields = type.fields.map(({ name: field, type: fieldType }) => {
    const name = claimName(usedNames, field)
    return { name, type: withUniqueNames(fieldType), ...(name === field ? {} : { field }) }
  })
  return { kind: 'struct', fields }
}

/**
 * Returns a name that is not empty and is unique ignoring case, as query engines require, by appending `_`.
 * @param usedNames in lowercase. The result is added.
 */
export function claimName(usedNames: Set<string>, wanted: string): string {
  // A lone surrogate cannot be written in UTF-8.
  let name = wanted.replace(LONE_SURROGATE, '\ufffd')
  while (name === '' || usedNames.has(name.toLowerCase())) name += '_'
  usedNames.add(name.toLowerCase())
  return name
}

/** The result is incomplete if the budget has become negative. */
function expand(
  type: DataType,
  depth: number,
  ancestors: readonly DataType[],
  budget: { leafCount: number },
): TableType {
  const isEmpty = 'fields' in type && type.fields.length === 0
  if (isScalar(type) || isEmpty || depth === 0 || budget.leafCount < 0 || ancestors.includes(type)) {
    budget.leafCount--
    if (type.kind === 'decimal') return decimalType(Math.max(type.precision - type.scale, 0), Math.max(type.scale, 0))
    return isScalar(type) ? type : JSON_TYPE
  }
  const path = [...ancestors, type]
  const expandChild = (child: DataType): TableType => expand(child, depth - 1, path, budget)
  if (type.kind === 'list') return { kind: 'list', element: expandChild(type.element) }
  if (type.kind === 'map') return { kind: 'map', value: expandChild(type.value) }
  return { kind: 'struct', fields: type.fields.map((field) => ({ name: field.name, type: expandChild(field.type) })) }
}
