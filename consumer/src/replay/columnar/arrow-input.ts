/** Converts table values to the input of the package flechette, and estimates the memory that they then use. */
import { setOwn } from '@stratalog/registry'
import { leavesOf, type TableType, type TableValue } from './table-type.ts'

/** The result does not refer to a record's bytes, as a view would keep its whole batch in memory. */
export type ToArrowInput = (value: TableValue, size: { bytes: number }) => unknown

/** Estimated memory that a value uses in addition to its text or bytes. */
const VALUE_OVERHEAD_BYTES = 8
const CONTAINER_OVERHEAD_BYTES = 64

export function arrowInput(type: TableType): ToArrowInput {
  const convert = compile(type)
  // A null struct takes a position in each of its fields.
  const bytes = VALUE_OVERHEAD_BYTES * leavesOf(type).length
  return (value, size) => {
    size.bytes += bytes
    return value === null || convert === null ? value : convert(value as never, size)
  }
}

/** Returns null if values stay unchanged and have a fixed size. */
function compile(type: TableType): ((value: never, size: { bytes: number }) => unknown) | null {
  switch (type.kind) {
    case 'string':
    case 'json':
    case 'binary':
      return (value: string | Buffer, size) => {
        size.bytes += value.length
        return type.kind === 'binary' ? Buffer.from(value) : value.toString()
      }
    case 'time':
      return type.digits === 3 ? Number : null
    case 'list': {
      const convert = arrowInput(type.element)
      return (items: readonly TableValue[], size) => {
        size.bytes += CONTAINER_OVERHEAD_BYTES
        return items.map((item) => convert(item, size))
      }
    }
    case 'map': {
      const convert = arrowInput(type.value)
      return (entries: Readonly<Record<string, TableValue>>, size) =>
        Object.entries(entries).map(([key, value]) => {
          size.bytes += CONTAINER_OVERHEAD_BYTES + key.length
          return [key, convert(value, size)]
        })
    }
    case 'struct': {
      const members = type.fields.map(({ name, type }) => ({ name, convert: arrowInput(type) }))
      return (struct: Readonly<Record<string, TableValue>>, size) => {
        size.bytes += CONTAINER_OVERHEAD_BYTES
        const converted = {}
        for (const { name, convert } of members) setOwn(converted, name, convert(struct[name], size))
        return converted
      }
    }
    default:
      return null
  }
}
