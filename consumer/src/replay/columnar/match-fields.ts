/**
 * Pairs the fields of a record with those of a table's struct, across the versions of its schema. Avro follows aliases.
 * Protobuf follows the number of a field whose name is new. If a name has moved to another number, the name counts,
 * because Kafka Connect numbers fields by their position; unless the move shows that the name was reused.
 */
import type { DataField, DataType, StructType } from '@stratalog/registry'
import { type FieldDefault, type FieldHistory, sourceOf, type TableField, type TableType } from './table-type.ts'
import { precedes } from './version-order.ts'

export type NamedField = Pick<TableField, 'name' | 'field' | 'role' | 'history'>

/** A key of a message to which Kafka Connect or Debezium has given its default name. */
const CONNECT_MESSAGE = /(?:^|\.)(?:ConnectDefault\d+|Key|Value)#/

/** Returns the field's keys and aliases; undefined if its format does not resolve versions. */
export function identityOf({ matchNames }: StructType, field: DataField & NamedField): FieldHistory | undefined {
  const { tag, aliases = [], history } = field
  if (history !== undefined || matchNames === undefined) return history
  const keys = matchNames.map((name) => (tag === undefined ? name : `${name}#${tag}`))
  const formerNames = keys.flatMap((key) => aliases.map((alias) => `${key} ${alias}`))
  return formerNames.length === 0 ? { keys } : { keys, formerNames }
}

/** Like {@link matchFields}, for the fields of a schema. */
export function matchRecord(from: StructType, to: readonly NamedField[]): number[] {
  const fields = from.fields.map((field: DataField & NamedField) => {
    return { name: field.name, role: field.role, history: identityOf(from, field) }
  })
  return matchFields(fields, to)
}

/** Returns for each field of `from` the index of its counterpart in `to`, or -1. No two have the same. */
export function matchFields(from: readonly NamedField[], to: readonly NamedField[]): number[] {
  const matches = from.map(() => -1)
  const taken = new Set<number>()
  const pair = (candidatesOf: (field: NamedField) => readonly (number | undefined)[]): void => {
    for (const [position, field] of from.entries()) {
      if (matches[position] !== -1) continue
      matches[position] = candidatesOf(field).find((index) => index !== undefined && !taken.has(index)) ?? -1
      taken.add(matches[position])
    }
  }
  const indexBy = (textsOf: (field: NamedField) => readonly string[] | undefined): Map<string, number> =>
    new Map(to.flatMap((field, index) => (textsOf(field) ?? []).map((text) => [text, index] as const)))
  const byName = indexBy((field) => [nameOf(field)])
  const fromNames = new Set(from.map(nameOf))
  const keyedNamesOf = (field: NamedField): string[] => keysOf(field).map((key) => `${key} ${sourceOf(field)}`)
  const byKeyedName = indexBy(keyedNamesOf)
  const byFormerName = indexBy((field) => (fromNames.has(nameOf(field)) ? [] : field.history?.formerNames))
  const byTag = indexBy(({ history }) => (history?.isDropped ? [] : history?.keys.filter((key) => key.includes('#'))))
  // A column that other record types share keeps its name.
  const unshared = (field: NamedField, indexes: readonly (number | undefined)[]): number[] =>
    indexes.flatMap((index) => (index !== undefined && isOnlyOf(to[index]!, keysOf(field).map(ownerOf)) ? index : []))
  const byAlias = (field: NamedField): number[] => {
    const own = field.history?.formerNames ?? []
    return unshared(
      field,
      own.flatMap((alias) => [byName.get(nameOf({ name: formerNameOf(alias) })), byFormerName.get(alias)]),
    )
  }
  const byNumber = (field: NamedField): number[] =>
    unshared(
      field,
      keysOf(field).map((key) => byTag.get(key)),
    )
  // If an alias is a column's current name, a field with one of that column's former names is a new one.
  const aliases = from.flatMap(({ history }) => history?.formerNames ?? [])
  const aliased = new Set(aliases.map((alias) => byKeyedName.get(alias)))
  const formerlyNamed = (field: NamedField): number[] =>
    keyedNamesOf(field).flatMap((text) => byFormerName.get(text) ?? [])
  pair((field) => formerlyNamed(field).filter((index) => !aliased.has(index)))
  pair((field) => (byName.has(nameOf(field)) ? [] : byAlias(field)))
  pair((field) => keyedNamesOf(field).map((text) => byKeyedName.get(text)))
  pair((field) => byNumber(field).filter((index) => reusesName(field, from, to[index]!, to)))
  pair((field) => [byName.get(nameOf(field))])
  pair((field) => [...byAlias(field), ...byNumber(field)])
  return matches
}

/**
 * For two Protobuf fields with one number: whether the later version has given it a new name, and has given the earlier
 * name to a new number.
 */
function reusesName(
  first: NamedField,
  firstSiblings: readonly NamedField[],
  second: NamedField,
  secondSiblings: readonly NamedField[],
): boolean {
  const [firstId, secondId] = [first.history?.schemaId, second.history?.schemaId]
  if (firstId === undefined || secondId === undefined || CONNECT_MESSAGE.test(keysOf(first)[0]!)) return false
  if (precedes(second.history, first.history)) return reusesName(second, secondSiblings, first, firstSiblings)
  const successor = secondSiblings.find((each) => nameOf(each) === nameOf(first))
  const isKnown = (each: NamedField): boolean =>
    nameOf(each) === nameOf(second) || keysOf(each).some((key) => keysOf(successor!).includes(key))
  return successor !== undefined && !firstSiblings.some(isKnown)
}

/** Whether both have the field of one record type, so that the rules of its format apply to their types. */
export function hasCommonOwner(first: NamedField, second: NamedField): boolean {
  const owners = keysOf(first).map(ownerOf)
  return keysOf(second).some((key) => owners.includes(ownerOf(key)))
}

export function isOnlyOf(field: NamedField, matchNames: readonly string[]): boolean {
  return keysOf(field).every((key) => matchNames.includes(ownerOf(key)))
}

/** Returns the default for a record that lacks the field; undefined if the field is null there. */
export function defaultFor(
  { history }: NamedField,
  matchNames: readonly string[],
  schemaId: number | null,
): FieldDefault | undefined {
  const found = history?.defaults?.find((each) => each.matchNames.some((name) => matchNames.includes(name)))
  return schemaId === null || found?.schemaId === undefined || precedes({ schemaId }, found) ? found : undefined
}

/** Whether a column has a field for each branch of a union, as release 0.3.0 made it. Such a column keeps that form. */
export function holdsBranches(to: TableType | undefined, from: DataType): boolean {
  if (from.kind !== 'union' || to?.kind !== 'struct' || to.matchNames !== undefined) return false
  return to.fields.some((field) => from.fields.some(({ name }) => name === sourceOf(field)))
}

/** @param entry one of `FieldHistory.formerNames`. */
export function formerNameOf(entry: string): string {
  return entry.slice(entry.indexOf(' ') + 1)
}

export function hasFormerName({ history }: NamedField, name: string): boolean {
  return history?.formerNames?.some((entry) => formerNameOf(entry) === name) === true
}

/** A role is distinct from a field of the same name. */
function nameOf(field: NamedField): string {
  return field.role === undefined ? `=${sourceOf(field)}` : field.role
}

function keysOf({ history }: NamedField): readonly string[] {
  return history?.keys ?? []
}

/** Returns the name of the record type in one of `FieldHistory.keys`. */
export function ownerOf(key: string): string {
  return key.split('#')[0]!
}
