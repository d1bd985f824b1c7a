/**
 * Orders schemas as their subject does. Ids usually have that order, but a schema keeps a lower id if another subject
 * has registered it first.
 */
import type { SchemaPlace } from './table-type.ts'

/** For each subject, the ids of its versions, oldest first. A schema counts in the first subject that has it. */
export type VersionOrders = readonly (readonly number[])[]

/** False if either schema is unknown. */
export function precedes(first: SchemaPlace = {}, second: SchemaPlace = {}): boolean {
  if (first.schemaId === undefined || second.schemaId === undefined) return false
  const isReversed = first.reversedIds?.includes(second.schemaId) || second.reversedIds?.includes(first.schemaId)
  return isReversed ? first.schemaId > second.schemaId : first.schemaId < second.schemaId
}

export function placeOf({ schemaId, reversedIds }: SchemaPlace): SchemaPlace {
  return { schemaId, reversedIds }
}

/** The later of two places, or the only known one. */
export function laterPlace(first: SchemaPlace = {}, second: SchemaPlace = {}): SchemaPlace {
  return placeOf(first.schemaId === undefined || precedes(first, second) ? second : first)
}

/** Keeps the ids that it has, because their versions may have been deleted. */
export function withReversedIds<Place extends SchemaPlace>(place: Place, orders: VersionOrders): Place {
  const { schemaId = -1, reversedIds = [] } = place
  const order = orders.find((ids) => ids.includes(schemaId)) ?? []
  const position = order.indexOf(schemaId)
  const reversed = order.filter((id, index) => (index < position ? id > schemaId : id < schemaId))
  return reversed.length === 0 ? place : { ...place, reversedIds: [...new Set([...reversedIds, ...reversed])] }
}

/** Schemas of different subjects are ordered by their ids. */
export function inVersionOrder<Schema extends { readonly id: number }>(
  schemas: readonly Schema[],
  orders: VersionOrders,
): Schema[] {
  let sorted = schemas.toSorted((a, b) => a.id - b.id)
  for (const order of orders.toReversed()) {
    const versions = order.flatMap((id) => sorted.filter((schema) => schema.id === id))
    sorted = sorted.map((schema) => (order.includes(schema.id) ? versions.shift()! : schema))
  }
  return sorted
}

/** The ids from the earliest to the latest used version of each subject. */
export function idsSpannedBy(usedIds: readonly number[], orders: VersionOrders): number[] {
  const isUsed = (id: number): boolean => usedIds.includes(id)
  return orders.flatMap((order) => order.slice(order.findIndex(isUsed), order.findLastIndex(isUsed) + 1))
}
