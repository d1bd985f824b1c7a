/**
 * The declarations of a .proto file. The reflection objects of protobufjs cannot serve as this model, because they lose
 * what a registry must return: the spelling, types and order of options, and the labels as written.
 */
import { type StratalogError, shortText } from '@stratalog/proto'
import { invalidSchema } from '../../format.ts'

export const FIELD_NUMBER_MAX: number = 2 ** 29 - 1
export const ENUM_NUMBER_MAX: number = 2 ** 31 - 1
/** Maximum nesting of message declarations, and of option values. */
export const NESTING_MAX = 32
/** The number of each supported edition in a descriptor. */
export const EDITIONS: ReadonlyMap<string, number> = new Map([
  ['2023', 1000],
  ['2024', 1001],
])

export type OptionEntry = readonly [key: string, value: OptionValue]

export type OptionValue =
  /** A number or an identifier, as written. */
  | { readonly kind: 'literal'; readonly text: string }
  | { readonly kind: 'string'; readonly bytes: Buffer }
  /** A key may repeat. The key of an extension is in square brackets. */
  | { readonly kind: 'message'; readonly entries: readonly OptionEntry[] }
  | { readonly kind: 'list'; readonly items: readonly OptionValue[] }

export interface Option {
  /** The parts of the dotted name. The name of an extension is in parentheses. */
  readonly path: readonly string[]
  readonly value: OptionValue
}

/** Names a message of descriptor.proto, without its suffix `Options`. */
export type OptionsKind =
  'File' | 'Message' | 'Field' | 'Oneof' | 'ExtensionRange' | 'Enum' | 'EnumValue' | 'Service' | 'Method'

export interface Declaration {
  readonly name: string
  readonly options: Option[]
  /** 0 in a file that was read from a descriptor. */
  readonly line: number
}

export interface NumberRange {
  readonly first: number
  readonly last: number
}

/** The ranges or names of one `reserved` statement. */
export type Reserved = readonly (NumberRange | string)[]
export type Label = 'optional' | 'required' | 'repeated'
export type Visibility = 'local' | 'export'

interface Member extends Declaration {
  readonly file: ProtoFile
  /** The message in which it is declared; null at the top level. */
  readonly parent: Message | null
}

/** A map is a repeated field of entry messages. A group is a field together with a nested message. */
export interface Field extends Member {
  readonly number: number
  readonly label: Label | null
  /** As written. */
  readonly typeName: string
  readonly isGroup: boolean
  readonly oneof: Declaration | null
  /** Set by linking; null for a scalar type. */
  target: NamedType | null
}

export interface Extend {
  readonly typeName: string
  readonly fields: Field[]
  readonly line: number
  /** Set by linking. */
  target: Message | null
}

export interface Scope {
  /** In the order of their message indexes. The entries that `map` fields imply are last. */
  readonly messages: Message[]
  readonly enums: Enum[]
  readonly extends: Extend[]
}

export interface Message extends Member, Scope {
  readonly kind: 'message'
  readonly visibility: Visibility | null
  /** Includes the members of oneofs. */
  readonly fields: Field[]
  /** Excludes the oneofs that a descriptor has for proto3's optional fields. */
  readonly oneofs: Declaration[]
  readonly reserved: Reserved[]
  readonly extensionRanges: { readonly ranges: readonly NumberRange[]; readonly options: Option[] }[]
  /** Set by linking. If true, `fields` has the key and then the value. */
  isMapEntry: boolean
}

export interface EnumValue extends Declaration {
  readonly number: number
}

export interface Enum extends Member {
  readonly kind: 'enum'
  readonly visibility: Visibility | null
  readonly values: EnumValue[]
  readonly reserved: Reserved[]
}

export type NamedType = Message | Enum

export interface MethodArgument {
  readonly typeName: string
  readonly isStream: boolean
  /** Set by linking. */
  target: Message | null
}

export interface Method extends Declaration {
  readonly request: MethodArgument
  readonly response: MethodArgument
}

export interface Service extends Declaration {
  readonly methods: Method[]
}

export const IMPORT_MODIFIERS = ['', 'public', 'weak', 'option'] as const

export interface Import {
  readonly path: string
  readonly modifier: (typeof IMPORT_MODIFIERS)[number]
  readonly line: number
}

export interface ProtoFile extends Scope {
  /** The import path; empty for the schema itself. */
  readonly path: string
  /** `proto2`, `proto3` or an edition; null if the file does not state it, which means proto2. */
  syntax: string | null
  package: string
  readonly imports: Import[]
  readonly options: Option[]
  readonly services: Service[]
}

export function emptyFile(path: string): ProtoFile {
  return {
    path,
    syntax: null,
    package: '',
    imports: [],
    options: [],
    services: [],
    messages: [],
    enums: [],
    extends: [],
  }
}

export function emptyMessage(member: Omit<Member, 'options'>, visibility: Visibility | null): Message {
  let depth = 1
  for (let outer = member.parent; outer !== null; outer = outer.parent) depth++
  if (depth > NESTING_MAX) {
    throw errorAt(member.file, member.line, `messages are nested more than ${NESTING_MAX} levels deep`)
  }
  return {
    ...member,
    kind: 'message',
    visibility,
    options: [],
    fields: [],
    oneofs: [],
    reserved: [],
    extensionRanges: [],
    messages: [],
    enums: [],
    extends: [],
    isMapEntry: false,
  }
}

export function isEdition(file: ProtoFile): boolean {
  return EDITIONS.has(file.syntax ?? '')
}

export function joinName(scope: string, name: string): string {
  return scope === '' ? name : `${scope}.${name}`
}

/** The full name of the message, or else of the package. */
export function scopeName(file: ProtoFile, message: Message | null): string {
  return message === null ? file.package : fullName(message)
}

export function fullName(member: Member): string {
  return joinName(member.file.package, localName(member))
}

/** The name without the package. */
export function localName(member: Member): string {
  return member.parent === null ? member.name : `${localName(member.parent)}.${member.name}`
}

/** All messages of a scope, at any depth. */
export function allMessages(scope: Scope): Message[] {
  return scope.messages.flatMap((message) => [message, ...allMessages(message)])
}

/** Returns the entry message if the field is a map. */
export function mapEntryOf({ label, target }: Field): Message | null {
  return label === 'repeated' && target?.kind === 'message' && target.isMapEntry ? target : null
}

export function defaultJsonName(fieldName: string): string {
  return fieldName.replace(/_+(.?)/g, (_, letter: string) => letter.toUpperCase())
}

export function mapEntryName(fieldName: string): string {
  return `${defaultJsonName(`_${fieldName}`)}Entry`
}

/** Returns the value of a standard option. */
export function optionValue(options: readonly Option[], name: string): OptionValue | undefined {
  return options.findLast(({ path }) => path.length === 1 && path[0] === name)?.value
}

/** Returns the values of a key in a message value, with lists flattened. */
export function entryValues(value: OptionValue | undefined, key: string): OptionValue[] {
  if (value?.kind !== 'message') return []
  return value.entries.flatMap(([name, each]) => (name === key ? itemsOf(each) : []))
}

export function itemsOf(value: OptionValue): readonly OptionValue[] {
  return value.kind === 'list' ? value.items : [value]
}

/** Returns a literal or a string as text. */
export function textOf(value: OptionValue | undefined): string | undefined {
  if (value?.kind === 'string') return value.bytes.toString()
  return value?.kind === 'literal' ? value.text : undefined
}

export function literalValue(text: string): OptionValue {
  return { kind: 'literal', text }
}

export function stringValue(text: string): OptionValue {
  return { kind: 'string', bytes: Buffer.from(text) }
}

/** Creates an INVALID_SCHEMA error that names the file and the line, where they are known. */
export function errorAt(file: ProtoFile, line: number, reason: string): StratalogError {
  const location = [shortText(file.path, 200), line === 0 ? '' : `line ${line}`].filter(Boolean).join(', ')
  return invalidSchema(shortText(location === '' ? reason : `${location}: ${reason}`, 600))
}
