/** Merges the table types of several schema versions into one that holds the values of all of them. */
import { decimalType } from './derive-type.ts'
import { isScalar, JSON_TYPE, type ScalarType, STRING_TYPE, type TableField, type TableType } from './table-type.ts'

/** The result for two types without a common one: `string` or `json`, or else the first type. */
export type ConflictPolicy = 'text' | 'keep-first'

const NUMBER_KINDS: readonly string[] = ['int32', 'int64', 'float', 'double']
const INTEGER_DIGIT_COUNTS: Readonly<Record<string, number>> = { int32: 10, int64: 19 }

/** Struct fields are matched by name, and keep the order of their first appearance. */
export function mergeTypes(first: TableType, second: TableType, policy: ConflictPolicy): TableType {
  if (first.kind === 'list' && second.kind === 'list') {
    return { kind: 'list', element: mergeTypes(first.element, second.element, policy) }
  }
  if (first.kind === 'map' && second.kind === 'map') {
    return { kind: 'map', value: mergeTypes(first.value, second.value, policy) }
  }
  if (first.kind === 'struct' && second.kind === 'struct') {
    return { kind: 'struct', fields: mergeFields(first.fields, second.fields, policy) }
  }
  const areScalars = isScalar(first) && isScalar(second)
  const common = areScalars ? commonScalar(first, second) : null
  if (common !== null) return common
  if (policy === 'keep-first') return first
  return areScalars && first.kind !== 'json' && second.kind !== 'json' ? STRING_TYPE : JSON_TYPE
}

function mergeFields(
  first: readonly TableField[],
  second: readonly TableField[],
  policy: ConflictPolicy,
): TableField[] {
  const types = new Map(first.map(({ name, type }) => [name, type]))
  for (const { name, type } of second) {
    const existing = types.get(name)
    types.set(name, existing === undefined ? type : mergeTypes(existing, type, policy))
  }
  return Array.from(types, ([name, type]) => ({ name, type }))
}

function commonScalar(first: ScalarType, second: ScalarType): ScalarType | null {
  if (first.kind === 'decimal' || second.kind === 'decimal') return commonDecimal(first, second)
  if (first.kind === 'time' && second.kind === 'time') return first.digits < second.digits ? second : first
  if (first.kind === 'timestamp' && second.kind === 'timestamp') {
    if (first.isLocal !== second.isLocal) return null
    return first.digits < second.digits ? second : first
  }
  if (first.kind === second.kind) return first
  const kinds: readonly string[] = [first.kind, second.kind]
  if (kinds.every((kind) => kind in INTEGER_DIGIT_COUNTS)) return { kind: 'int64' }
  if (kinds.every((kind) => NUMBER_KINDS.includes(kind))) return { kind: 'double' }
  return kinds.includes('string') && kinds.includes('binary') ? { kind: 'binary' } : null
}

function commonDecimal(...types: readonly ScalarType[]): ScalarType | null {
  const wholeDigitCounts = types.map((type) =>
    type.kind === 'decimal' ? type.precision - type.scale : INTEGER_DIGIT_COUNTS[type.kind],
  )
  if (!wholeDigitCounts.every((count) => count !== undefined)) return null
  const scales = types.map((type) => (type.kind === 'decimal' ? type.scale : 0))
  const common = decimalType(Math.max(...wholeDigitCounts), Math.max(...scales))
  return common.kind === 'decimal' ? common : null
}
