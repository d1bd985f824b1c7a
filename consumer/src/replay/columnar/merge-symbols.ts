/** Follows the values of a Protobuf enum that keep their number and change their name. */
import { getOwn } from '@stratalog/registry'
import type { TextType } from './table-type.ts'
import { laterPlace, placeOf } from './version-order.ts'

/** A column that has held other text than the enum's names follows no renames. */
export function mergeSymbols(first: TextType, second: TextType, isSameField: boolean): TextType {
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
