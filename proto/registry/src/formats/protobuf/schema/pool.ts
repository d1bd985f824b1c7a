/** Holds a set of files, and links the type names in each to their declarations. */
import { SCALARS } from '../codec/scalars.ts'
import { builtinText } from './builtins.ts'
import {
  allMessages,
  errorAt,
  type Field,
  fullName,
  joinName,
  type Message,
  type NamedType,
  optionValue,
  type ProtoFile,
  scopeName,
  textOf,
} from './model.ts'
import { parseText } from './parse-text.ts'

const INVALID_KEY_TYPES = ['float', 'double', 'bytes']

export class Pool {
  readonly files: Map<string, ProtoFile>
  /** By full name. */
  readonly types: Map<string, NamedType>
  readonly #extensions: Map<string, { readonly field: Field; readonly extendee: string }>
  /** An index of the extensions by the extended message and the number; null until it is needed. */
  #byExtendee: Map<string, Map<number, Field>> | null = null

  /** Starts with the files of `base`, which stays unchanged. */
  constructor(base?: Pool) {
    this.files = new Map(base?.files)
    this.types = new Map(base?.types)
    this.#extensions = new Map(base === undefined ? [] : base.#extensions)
  }

  /**
   * Adds a file and the built-in files that it imports. Its other imports must have been added before.
   * Errors: INVALID_SCHEMA.
   */
  add(file: ProtoFile): void {
    for (const { path } of file.imports) {
      const text = this.files.has(path) || path === file.path ? undefined : builtinText(path)
      if (text !== undefined) this.#addBuiltin(parseText(path, text))
    }
    this.files.set(file.path, file)
    const messages = allMessages(file)
    for (const type of [...messages, ...[file, ...messages].flatMap((scope) => scope.enums)]) {
      const name = fullName(type)
      if (this.types.get(name)?.file === file) throw errorAt(file, type.line, `"${name}" is already defined`)
      this.types.set(name, type)
    }
    for (const message of [null, ...messages]) this.#linkScope(file, message)
    for (const { request, response, line } of file.services.flatMap((service) => service.methods)) {
      for (const each of [request, response]) each.target = this.#message(file, line, file.package, each.typeName)
    }
    this.#byExtendee = null
  }

  /** Finds an extension of the message named `extendee`, by a name that is relative to `scope`. */
  extension(extendee: string, scope: string, name: string): Field | undefined {
    const found = resolveName(this.#extensions, scope, name)
    return found?.extendee === extendee ? found.field : undefined
  }

  /** The extensions of a message, by number. */
  extensionsOf(message: Message): ReadonlyMap<number, Field> {
    if (this.#byExtendee === null) {
      this.#byExtendee = new Map()
      for (const { field, extendee } of this.#extensions.values()) {
        this.#byExtendee.set(extendee, (this.#byExtendee.get(extendee) ?? new Map()).set(field.number, field))
      }
    }
    return this.#byExtendee.get(fullName(message)) ?? new Map()
  }

  #addBuiltin(file: ProtoFile): void {
    this.add(file)
    markMapEntries(file)
  }

  #linkScope(file: ProtoFile, message: Message | null): void {
    const scope = scopeName(file, message)
    const link = (field: Field): void => {
      field.target = SCALARS.has(field.typeName) ? null : this.#type(file, field.line, scope, field.typeName)
    }
    message?.fields.forEach(link)
    for (const extend of (message ?? file).extends) {
      extend.target = this.#message(file, extend.line, scope, extend.typeName)
      for (const field of extend.fields) {
        link(field)
        this.#extensions.set(fullName(field), { field, extendee: fullName(extend.target) })
      }
    }
  }

  #type(file: ProtoFile, line: number, scope: string, name: string): NamedType {
    const type = resolveName(this.types, scope, name)
    if (type !== undefined) return type
    const missing = file.imports.find(({ path }) => !this.files.has(path))
    const hint = missing === undefined ? '' : `, and the import "${missing.path}" has no reference`
    throw errorAt(file, line, `type "${name}" is not defined${scope === '' ? '' : ` in ${scope}`}${hint}`)
  }

  #message(file: ProtoFile, line: number, scope: string, name: string): Message {
    const type = this.#type(file, line, scope, name)
    if (type.kind !== 'message') throw errorAt(file, line, `"${name}" is an enum, but a message is required`)
    return type
  }
}

/** Completes the linking of a file whose options are known. Errors: INVALID_SCHEMA. */
export function markMapEntries(file: ProtoFile): void {
  for (const message of allMessages(file)) {
    if (textOf(optionValue(message.options, 'map_entry')) !== 'true') continue
    const fields = message.fields.sort((a, b) => a.number - b.number)
    const shape = fields.map(({ name, number, label }) => `${label ?? 'optional'} ${name} ${number}`).join()
    if (shape !== 'optional key 1,optional value 2') {
      throw errorAt(file, message.line, `map entry ${fullName(message)} must have the fields key = 1 and value = 2`)
    }
    const { typeName } = fields[0]!
    if (!SCALARS.has(typeName) || INVALID_KEY_TYPES.includes(typeName)) {
      throw errorAt(file, message.line, `the key of a map must be an integer, a bool or a string, got ${typeName}`)
    }
    message.isMapEntry = true
  }
}

/** Loads a built-in file into a new pool. */
export function builtinPool(path: string): Pool {
  const pool = new Pool()
  pool.add(parseText(path, builtinText(path)!))
  return pool
}

/** Searches from the innermost scope outward. A name with a leading dot is fully qualified. */
function resolveName<Value>(symbols: ReadonlyMap<string, Value>, scope: string, name: string): Value | undefined {
  if (name.startsWith('.')) return symbols.get(name.slice(1))
  for (let prefix = scope; ; prefix = prefix.slice(0, Math.max(0, prefix.lastIndexOf('.')))) {
    const found = symbols.get(joinName(prefix, name))
    if (found !== undefined || prefix === '') return found
  }
}
