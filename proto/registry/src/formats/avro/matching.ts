/** The rules of Avro's schema resolution that pair the types and fields of a reader with those of a writer. */
import { type AvroField, type AvroType, isNamed, type NamedType, type RecordType, type UnionType } from './avro-type.ts'

type Kind = AvroType['kind']

/** The reader's types that can read a writer's type, in addition to the same type. */
const PROMOTIONS: Partial<Record<Kind, readonly Kind[]>> = {
  int: ['long', 'float', 'double'],
  long: ['float', 'double'],
  float: ['double'],
  string: ['bytes'],
  bytes: ['string'],
}

const branchIndexes = new WeakMap<UnionType, ReadonlyMap<string, readonly AvroType[]>>()

export function kindsMatch(reader: AvroType, writer: AvroType): boolean {
  return reader.kind === writer.kind || (PROMOTIONS[writer.kind]?.includes(reader.kind) ?? false)
}

export function namesMatch(reader: NamedType, writer: NamedType): boolean {
  return reader.name === writer.name || reader.aliases.some(({ fullName }) => fullName === writer.fullName)
}

/** Returns the reader's branches whose kind and name match the writer's type, best match first. */
export function matchingBranches(reader: UnionType, writer: AvroType): AvroType[] {
  const index = branchIndexes.getOrInsertComputed(reader, indexBranches)
  const keys = isNamed(writer)
    ? [
        `${writer.kind} is ${writer.fullName}`,
        `${writer.kind} alias ${writer.fullName}`,
        `${writer.kind} name ${writer.name}`,
      ]
    : [writer.kind, `from ${writer.kind}`]
  return [...new Set(keys.flatMap((key) => index.get(key) ?? []))]
}

function indexBranches(union: UnionType): ReadonlyMap<string, readonly AvroType[]> {
  const index = new Map<string, AvroType[]>()
  for (const branch of union.branches) {
    for (const key of keysOf(branch)) index.getOrInsert(key, []).push(branch)
  }
  return index
}

function keysOf(branch: AvroType): string[] {
  if (isNamed(branch)) {
    const aliasKeys = branch.aliases.map(({ fullName }) => `${branch.kind} alias ${fullName}`)
    return [`${branch.kind} is ${branch.fullName}`, `${branch.kind} name ${branch.name}`, ...aliasKeys]
  }
  const promoted = Object.entries(PROMOTIONS).filter(([, kinds]) => kinds.includes(branch.kind))
  return [branch.kind, ...promoted.map(([kind]) => `from ${kind}`)]
}

/** For each field of the reader, returns the writer's fields that have its name or one of its aliases, in that order. */
export function matchingFields(reader: RecordType, writer: RecordType): AvroField[][] {
  const byName = new Map(writer.fields.map((field) => [field.name, field]))
  return reader.fields.map(({ name, aliases }) =>
    [...new Set([name, ...aliases])].flatMap((key) => byName.get(key) ?? []),
  )
}
