/** Maps Avro types to the data types that all formats share. */
import type { DataField, DataType } from '../../values/data-type.ts'
import { type AvroType, bareBranch, branchName } from './avro-type.ts'
import { logicalTypeOf } from './logical-types.ts'

const SCALAR_KINDS = {
  null: 'string',
  boolean: 'boolean',
  int: 'int32',
  long: 'int64',
  float: 'float',
  double: 'double',
  bytes: 'binary',
  fixed: 'binary',
  string: 'string',
  enum: 'string',
} as const

export function dataTypeOf(root: AvroType): DataType {
  const structs = new Map<AvroType, DataType>()
  const convert = (type: AvroType): DataType => {
    switch (type.kind) {
      case 'array':
        return { kind: 'list', element: convert(type.element) }
      case 'map':
        return { kind: 'map', value: convert(type.element) }
      case 'union': {
        const bare = bareBranch(type)
        if (bare !== undefined) return convert(bare)
        const branches = type.branches.filter(({ kind }) => kind !== 'null')
        return {
          kind: 'union',
          fields: branches.map((branch) => ({ name: branchName(branch), type: convert(branch) })),
        }
      }
      case 'record':
        if (!structs.has(type)) {
          const fields: DataField[] = []
          structs.set(type, { kind: 'struct', fields })
          for (const field of type.fields) fields.push({ name: field.name, type: convert(field.type) })
        }
        return structs.get(type)!
      default:
        return logicalTypeOf(type)?.dataType ?? { kind: SCALAR_KINDS[type.kind] }
    }
  }
  return convert(root)
}
