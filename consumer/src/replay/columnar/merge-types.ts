/**
 * Merges the table types of several schema versions into one that holds the values of all of them. Text holds every
 * value, and merging a type a second time changes nothing.
 */

import { getOwn } from '@stratalog/registry'
import { formerNameOf, hasCommonOwner, hasFormerName, isOnlyOf, matchFields, ownerOf } from './match-fields.ts'
import {
  decimalType,
  type FieldDefault,
  type FieldHistory,
  isScalar,
  JSON_TYPE,
  ROLE_FIELDS,
  type ScalarType,
  STRING_TYPE,
  sourceOf,
  type TableField,
  type TableStruct,
  type TableType,
  type TextType,
  type TimestampType,
} from './table-type.ts'
import { laterPlace, placeOf, precedes } from './version-order.ts'

/** With `keep-first`, the second type renames no field, and turns none into text. */
export type ConflictPolicy = 'text' | 'keep-first'

const INTEGER_DIGIT_COUNTS: Readonly<Record<string, number>> = { int32: 10, int64: 19 }
const NUMBER_KINDS: readonly string[] = ['int32', 'int64', 'float', 'double', 'decimal']

/** @param isSameField whether both are versions of one field, rather than fields of different record types. */
export function mergeTypes(
  first: TableType,
  second: TableType,
  policy: ConflictPolicy,
  isSameField = false,
): TableType {
  if (isScalar(first) && first.isDeclared) return first
  if (first.kind === 'string' && first.timeDigits !== undefined) {
    if (second.kind !== 'time') return mergeTypes({ ...first, timeDigits: undefined }, second, policy, isSameField)
    return second.digits > first.timeDigits ? { ...first, timeDigits: second.digits } : first
  }
  if (first.kind === 'list' && second.kind === 'list') {
    return { ...first, element: mergeTypes(first.element, second.element, policy, isSameField) }
  }
  if (first.kind === 'map' && second.kind === 'map') {
    return { ...first, value: mergeTypes(first.value, second.value, policy, isSameField) }
  }
  if (first.kind === 'struct' && second.kind === 'struct') return mergeStructs(first, second, policy)
  if (first.kind === 'string' && second.kind === 'string') return mergeSymbols(first, second, isSameField)
  const common = isScalar(first) && isScalar(second) ? commonScalar(first, second, isSameField) : null
  if (common !== null) return common
  if (policy === 'keep-first') return first
  if ([first, second].every((type) => !isScalar(type) || type.kind === 'json')) return JSON_TYPE
  const text = first.kind === 'string' ? first : STRING_TYPE
  return first.kind === 'binary' || second.kind === 'binary' ? ({ ...text, hasBytes: true } as ScalarType) : text
}

/** Fields keep the order of their first appearance. A struct for several record types gets a field that names them. */
export function mergeStructs(first: TableStruct, second: TableStruct, policy: ConflictPolicy): TableStruct {
  const matches = matchFields(second.fields, first.fields)
  const fields = [...first.fields]
  for (const [position, field] of second.fields.entries()) {
    const index = matches[position]!
    if (index === -1) fields.push(field)
    else fields[index] = mergeFields(fields[index]!, field, policy)
  }
  const { matchNames = [] } = second
  const place = second.fields.reduce((latest, { history }) => laterPlace(latest, history), placeOf({}))
  const matched = new Set(matches)
  for (const [index, field] of first.fields.entries()) {
    const { history } = field
    if (matched.has(index) || !history?.keys[0]?.includes('#') || !isOnlyOf(field, matchNames)) continue
    if (precedes(history, place)) fields[index] = { ...field, history: { ...history, isDropped: true } }
  }
  if (second.matchNames === undefined) return { ...first, fields }
  const merged = { ...first, fields, name: first.name ?? second.name, matchNames: union(first.matchNames, matchNames) }
  const isSameRecord = first.matchNames?.some((name) => matchNames.includes(name)) ?? true
  return isSameRecord ? merged : withTypeField(merged)
}

export function withTypeField(struct: TableStruct): TableStruct {
  const hasField = struct.fields.some(({ role }) => role === 'type')
  return hasField ? struct : { ...struct, fields: [...struct.fields, ROLE_FIELDS.type] }
}

function mergeFields(first: TableField, second: TableField, policy: ConflictPolicy): TableField {
  const isSameField = hasCommonOwner(first, second)
  const isProtobuf = isSameField && second.history!.keys[0]!.includes('#')
  const [firstType, secondType] = isProtobuf ? alignRepetition(first.type, second.type) : [first.type, second.type]
  const type = mergeTypes(firstType, secondType, policy, isSameField)
  if (second.history === undefined) return { ...first, type }
  const [oldName, newName] = [sourceOf(first), sourceOf(second)]
  const isRenamed = oldName !== newName && policy === 'text' && isLaterName(first, second)
  const history = mergeHistories(first.history ?? { keys: [] }, second.history, isSameField)
  if (oldName === newName) return { ...first, type, history }
  const [name, formerName] = isRenamed ? [newName, oldName] : [oldName, newName]
  const formerNames = union(
    history.formerNames,
    history.keys.map((key) => `${key} ${formerName}`),
  ).filter((each) => formerNameOf(each) !== name)
  if (!isRenamed) return { ...first, type, history: { ...history, formerNames } }
  const place = laterPlace(history, second.history)
  return { ...first, name, field: undefined, type, history: { ...history, formerNames, ...place } }
}

/** Protobuf reads a single string or message as a list of one. */
function alignRepetition(first: TableType, second: TableType): [TableType, TableType] {
  if ((first.kind === 'list') === (second.kind === 'list') || first.kind === 'map' || second.kind === 'map') {
    return [first, second]
  }
  if (first.kind === 'list') return [first, { kind: 'list', element: second }]
  return [isScalar(first) && first.isDeclared ? first : { kind: 'list', element: first }, second]
}

function isLaterName(first: TableField, second: TableField): boolean {
  const isKnown = hasFormerName(first, sourceOf(second))
  const isProtobuf = second.history!.keys[0]!.includes('#')
  if (!isProtobuf && !isKnown) return true
  if (!isProtobuf && !hasFormerName(second, sourceOf(first))) return false
  const [firstId, secondId] = [first.history?.schemaId, second.history!.schemaId]
  return firstId === undefined || secondId === undefined ? !isKnown : precedes(first.history, second.history)
}

/** The default that a field was introduced with stays, so that no later version changes a value. */
function mergeHistories(first: FieldHistory, second: FieldHistory, isSameField: boolean): FieldHistory {
  const owners = second.keys.map(ownerOf)
  const earliestOf = (known: FieldDefault): FieldDefault => {
    if (!known.matchNames.some((name) => owners.includes(name))) return known
    const matchNames = union(known.matchNames, owners)
    const other = second.defaults?.find((each) => each.matchNames.some((name) => known.matchNames.includes(name)))
    if (!precedes(other ?? second, known)) return { ...known, matchNames }
    return { ...(other ?? known), ...placeOf(other ?? second), matchNames }
  }
  const defaults = [...(first.defaults ?? []).map(earliestOf), ...(isSameField ? [] : (second.defaults ?? []))]
  const formerNames = union(first.formerNames, second.formerNames)
  return {
    ...first,
    keys: union(first.keys, second.keys),
    ...placeOf(first.schemaId === undefined ? second : first),
    formerNames: formerNames.length === 0 ? undefined : formerNames,
    defaults: defaults.length === 0 ? undefined : defaults,
  }
}

function union(first: readonly string[] = [], second: readonly string[] = []): string[] {
  return [...new Set([...first, ...second])]
}

function commonScalar(first: ScalarType, second: ScalarType, isSameField: boolean): ScalarType | null {
  const kinds: readonly string[] = [first.kind, second.kind]
  if (kinds.every((kind) => NUMBER_KINDS.includes(kind))) return commonNumber(first, second)
  if (first.kind === 'time' && second.kind === 'time') return first.digits < second.digits ? second : first
  if (first.kind === 'timestamp' && second.kind === 'timestamp') return commonTimestamp(first, second)
  if (first.kind === second.kind) return second.kind === 'date' && second.takesDays ? second : first
  return withLogicalType(first, second, isSameField) ?? withLogicalType(second, first, isSameField)
}

function commonNumber(first: ScalarType, second: ScalarType): ScalarType {
  const types = [first, second]
  if (first.kind === second.kind && first.kind !== 'decimal') return first
  if (types.some(({ kind }) => kind === 'float' || kind === 'double')) return { kind: 'double' }
  if (types.every(({ kind }) => kind !== 'decimal')) return { kind: 'int64' }
  const wholeDigitCounts = types.map((type) =>
    type.kind === 'decimal' ? type.precision - type.scale : INTEGER_DIGIT_COUNTS[type.kind]!,
  )
  const scales = types.map((type) => (type.kind === 'decimal' ? type.scale : 0))
  return decimalType(Math.max(...wholeDigitCounts), Math.max(...scales))
}

/** Beside a timestamp with a zone, a local one counts as UTC. */
function commonTimestamp(first: TimestampType, second: TimestampType): TimestampType {
  const { epochUnit = second.epochUnit, takesDays = second.takesDays } = first
  const common = { ...first, isLocal: first.isLocal && second.isLocal, epochUnit, takesDays }
  if (first.digits >= second.digits) return common
  return { ...common, digits: second.digits, schemaDigits: first.schemaDigits ?? first.digits }
}

/** A date is its midnight. Avro reads the integer of a version without a logical type in the units of that type. */
function withLogicalType(logical: ScalarType, other: ScalarType, isSameField: boolean): ScalarType | null {
  if (logical.kind === 'timestamp' && other.kind === 'date') {
    return other.takesDays ? { ...logical, takesDays: true } : logical
  }
  if (!isSameField || !(other.kind in INTEGER_DIGIT_COUNTS)) return null
  if (logical.kind === 'date') return other.kind === 'int32' ? { ...logical, takesDays: true } : null
  if (logical.kind !== 'timestamp') return null
  if (logical.takesDays && other.kind === 'int32') return logical
  return { ...logical, epochUnit: logical.epochUnit ?? logical.schemaDigits ?? logical.digits }
}

/**
 * Follows the values of a Protobuf enum that keep their number and change their name.
 * A column that has held other text than the enum's names follows no renames.
 */
function mergeSymbols(first: TextType, second: TextType, isSameField: boolean): TextType {
  if (first.symbols === undefined) return first
  if (second.symbols === undefined || !isSameField) return { ...first, symbols: undefined, ...placeOf({}) }
  const former = first.renamedSymbols ?? {}
  const place = laterPlace(first, second)
  const isSecondLater = place.schemaId !== first.schemaId
  const [earlier, later] = isSecondLater ? [first.symbols, second.symbols] : [second.symbols, first.symbols]
  const newNames = new Map(
    Object.entries(later).flatMap(([name, number]) => (Object.hasOwn(earlier, name) ? [] : [[number, name] as const])),
  )
  const renames = new Map(
    Object.entries(earlier).flatMap(([name, number]) => {
      const newName = Object.hasOwn(later, name) ? undefined : (getOwn(former, name) ?? newNames.get(number))
      return newName === undefined ? [] : [[name, newName as string] as const]
    }),
  )
  const renamed = Object.entries(former).map(([name, target]) => [name, renames.get(target) ?? target] as const)
  const allRenames = [...renamed, ...renames].filter(([name]) => !Object.hasOwn(later, name))
  const kept = Object.entries(earlier).filter(([name]) => !renames.has(name) && !Object.hasOwn(later, name))
  return {
    ...first,
    symbols: { ...later, ...Object.fromEntries(kept) },
    ...place,
    renamedSymbols: allRenames.length === 0 ? undefined : Object.fromEntries(allRenames),
  }
}
