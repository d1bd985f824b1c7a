/** Checks the rules of the Protobuf language on a linked file. */
import { hasPresence, isOpenEnum } from './features.ts'
import {
  allMessages,
  type Declaration,
  defaultJsonName,
  type Enum,
  errorAt,
  type Field,
  fullName,
  isEdition,
  joinName,
  type Message,
  mapEntryOf,
  type NamedType,
  type NumberRange,
  optionValue,
  type ProtoFile,
  type Reserved,
  scopeName,
  textOf,
} from './model.ts'
import type { Pool } from './pool.ts'

const IMPLEMENTATION_RANGE: NumberRange = { first: 19_000, last: 19_999 }

/** Checks the rules without which payloads are ambiguous. Errors: INVALID_SCHEMA. */
export function checkDecodable(file: ProtoFile): void {
  const messages = allMessages(file)
  for (const { fields } of messages) {
    checkUnique(fields, 'name', (field) => field.name)
    checkUnique(fields, 'number', (field) => field.number)
    for (const field of fields) {
      if (field.target?.kind === 'message' && field.target.isMapEntry && mapEntryOf(field) === null) {
        throw fieldError(field, 'has a map entry as its type, but is not a map')
      }
    }
  }
  for (const type of [file, ...messages].flatMap((scope) => scope.enums)) {
    if (type.values.length === 0) throw errorAt(file, type.line, `enum ${fullName(type)} has no values`)
  }
}

/**
 * Checks the further rules on which clients insist when they load a descriptor. Errors: INVALID_SCHEMA.
 * @param dependencies the pool without the file.
 */
export function checkStrictly(file: ProtoFile, pool: Pool, dependencies: Pool): void {
  const visible = visibleFiles(file, pool)
  const checkVisible = (target: NamedType | null, line: number): void => {
    if (target === null || visible.has(target.file)) return
    throw errorAt(file, line, `type "${fullName(target)}" is not defined; import "${target.file.path}" to use it`)
  }
  for (const message of [null, ...allMessages(file)]) {
    const scope = message ?? file
    checkNames(file, message, dependencies)
    if (message !== null) checkMessage(message)
    scope.enums.forEach(checkEnum)
    for (const field of [...(message?.fields ?? []), ...scope.extends.flatMap((extend) => extend.fields)]) {
      checkVisible(field.target, field.line)
      const defect = fieldDefect(field)
      if (defect !== null) throw fieldError(field, defect)
    }
    for (const { target, fields, line } of scope.extends) {
      checkVisible(target, line)
      for (const field of fields) checkExtension(field, target!, pool)
    }
  }
  for (const { request, response, line } of file.services.flatMap((service) => service.methods)) {
    checkVisible(request.target, line)
    checkVisible(response.target, line)
  }
}

/** The file, its imports, and the files that those import publicly. */
function visibleFiles(file: ProtoFile, pool: Pool): ReadonlySet<ProtoFile> {
  const visible = new Set([file])
  const unimported = unimportedFiles(pool)
  for (const each of visible) {
    for (const { path, modifier, line } of each.imports) {
      if (each !== file && modifier !== 'public') continue
      const imported = path === '' ? undefined : pool.files.get(path)
      const candidates = imported === undefined ? unimported : [imported]
      if (candidates.length === 0) throw errorAt(each, line, `the import "${path}" has no reference`)
      for (const candidate of candidates) visible.add(candidate)
    }
  }
  return visible
}

/** References whose names match no import. Confluent's registry accepts them in place of imports without a reference. */
function unimportedFiles(pool: Pool): ProtoFile[] {
  const files = [...pool.files.values()]
  const importedPaths = new Set(files.flatMap(({ imports }) => imports.map(({ path }) => path)))
  return files.filter(({ path }) => path !== '' && !importedPaths.has(path))
}

/** The values of an enum share the scope in which the enum is declared. */
function checkNames(file: ProtoFile, message: Message | null, dependencies: Pool): void {
  const scope = message ?? file
  const declarations: Declaration[] = [
    ...(message === null ? file.services : [...message.fields, ...message.oneofs]),
    ...scope.messages,
    ...scope.enums.flatMap((type) => [type, ...type.values]),
    ...scope.extends.flatMap((extend) => extend.fields),
  ]
  const names = new Set<string>()
  for (const { name, line } of declarations) {
    const qualified = joinName(scopeName(file, message), name)
    const other = dependencies.types.get(qualified)
    if (other !== undefined) throw errorAt(file, line, `"${qualified}" is already defined in ${other.file.path}`)
    if (names.has(name)) throw errorAt(file, line, `"${qualified}" is already defined`)
    names.add(name)
  }
}

function checkMessage(message: Message): void {
  const { file, fields } = message
  const isReserved = reservedTest(message.reserved)
  const isExtensionNumber = reservedTest(message.extensionRanges.map(({ ranges }) => ranges))
  for (const field of fields) {
    if (isReserved(field.name)) throw fieldError(field, 'has a reserved name')
    if (isReserved(field.number)) throw fieldError(field, `has the reserved number ${field.number}`)
    if (isExtensionNumber(field.number)) throw fieldError(field, 'has a number in an extension range')
  }
  const usedOneofs = new Set(fields.map((field) => field.oneof))
  const empty = message.oneofs.find((oneof) => !usedOneofs.has(oneof))
  if (empty !== undefined) throw errorAt(file, empty.line, `oneof ${fullName(message)}.${empty.name} has no fields`)
  const allowsConflicts = textOf(optionValue(message.options, 'deprecated_legacy_json_field_conflicts')) === 'true'
  if (file.syntax === 'proto3' && !allowsConflicts) {
    const jsonName = (field: Field): string =>
      textOf(optionValue(field.options, 'json_name')) ?? defaultJsonName(field.name)
    checkUnique(fields, 'JSON name', jsonName)
  }
}

function fieldDefect(field: Field): string | null {
  const { file, label, number, target } = field
  const isProto2 = file.syntax !== 'proto3' && !isEdition(file)
  if (contains(IMPLEMENTATION_RANGE, number)) return 'has a number from 19000 to 19999, which Protobuf reserves'
  if (isProto2 && label === null && field.oneof === null && !field.parent?.isMapEntry) {
    return 'must be optional, required or repeated in proto2'
  }
  if (!isProto2 && label === 'required') return 'cannot be required, except in proto2'
  if (!isProto2 && field.isGroup) return 'cannot be a group, except in proto2'
  if (isEdition(file) && label === 'optional') return 'cannot have the label optional in an edition'
  if (target?.kind === 'enum' && file.syntax === 'proto3' && !isOpenEnum(target)) {
    return `cannot use the closed enum ${fullName(target)} in proto3`
  }
  if (optionValue(field.options, 'default') !== undefined) {
    if (file.syntax === 'proto3') return 'cannot have a default value in proto3'
    if (!hasPresence(field) || target?.kind === 'message') return 'cannot have a default value'
  }
  return null
}

function checkExtension(field: Field, extended: Message, pool: Pool): void {
  const name = fullName(extended)
  if (!extended.extensionRanges.some(({ ranges }) => ranges.some((range) => contains(range, field.number)))) {
    throw fieldError(field, `has the number ${field.number}, which is not in an extension range of ${name}`)
  }
  const other = pool.extensionsOf(extended).get(field.number)
  if (other !== undefined && other !== field) throw fieldError(field, `has the same number as ${fullName(other)}`)
}

function checkEnum(type: Enum): void {
  const { file, values } = type
  if (values[0]!.number !== 0 && isOpenEnum(type)) {
    throw errorAt(file, values[0]!.line, `the first value of enum ${fullName(type)} must be 0`)
  }
  const isReserved = reservedTest(type.reserved)
  const allowsAliases = textOf(optionValue(type.options, 'allow_alias')) === 'true'
  const numbers = new Set<number>()
  for (const { name, number, line } of values) {
    const fail = (defect: string): Error => errorAt(file, line, `${name} in enum ${fullName(type)} ${defect}`)
    if (isReserved(name) || isReserved(number)) throw fail('has a reserved name or number')
    if (numbers.has(number) && !allowsAliases) throw fail(`repeats the number ${number} without allow_alias`)
    numbers.add(number)
  }
}

function reservedTest(statements: readonly Reserved[]): (nameOrNumber: string | number) => boolean {
  const items = statements.flat()
  const names = new Set(items.filter((item) => typeof item === 'string'))
  const ranges = items.filter((item) => typeof item !== 'string')
  return (value) => (typeof value === 'string' ? names.has(value) : ranges.some((range) => contains(range, value)))
}

function contains({ first, last }: NumberRange, number: number): boolean {
  return number >= first && number <= last
}

function checkUnique(fields: readonly Field[], what: string, keyOf: (field: Field) => string | number): void {
  const seen = new Map<string | number, Field>()
  for (const field of fields) {
    const key = keyOf(field)
    const other = seen.get(key)
    if (other !== undefined) throw fieldError(field, `has the same ${what} (${key}) as field ${other.name}`)
    seen.set(key, field)
  }
}

function fieldError(field: Field, defect: string): Error {
  return errorAt(field.file, field.line, `field ${fullName(field)} ${defect}`)
}
