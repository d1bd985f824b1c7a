/** Reads a FileDescriptorProto into the model of a file. */
import { shortText } from '@stratalog/proto'
import { SCALARS } from '../codec/scalars.ts'
import { unescapeBytes } from '../schema/literals.ts'
import {
  type Declaration,
  defaultJsonName,
  EDITIONS,
  type Enum,
  emptyFile,
  emptyMessage,
  errorAt,
  FIELD_NUMBER_MAX,
  type Field,
  isEdition,
  literalValue,
  type Message,
  type MethodArgument,
  type NumberRange,
  type Option,
  type OptionsKind,
  type OptionValue,
  type ProtoFile,
  type Reserved,
  stringValue,
} from '../schema/model.ts'
import type { Pool } from '../schema/pool.ts'
import { decodeOptions } from './decode-options.ts'
import {
  type DeclarationProto,
  decodeFileProto,
  type EnumProto,
  type FieldProto,
  type FileProto,
  LABELS,
  type MessageProto,
  type RangeProto,
  TYPE_GROUP,
  type TypeProto,
  VISIBILITIES,
} from './descriptor-proto.ts'

const IDENTIFIER = /^[A-Za-z_]\w{0,511}$/
const TYPE_NAME = /^(?=.{1,513}$)\.?[A-Za-z_]\w*(\.[A-Za-z_]\w*){0,63}$/
const LITERAL = /^-?[\w.+-]+$/
const SCALAR_NAMES = new Map([...SCALARS].map(([name, { typeNumber }]) => [typeNumber, name]))

/** Reads a descriptor, and adds the file to the pool. Errors: INVALID_SCHEMA. */
export function addDescriptor(pool: Pool, path: string, bytes: Buffer, isStrict: boolean): ProtoFile {
  const reader = new DescriptorReader(path)
  const file = reader.read(bytes)
  pool.add(file)
  // Options are read last, because the file itself may define them.
  for (const { options, raw, kind } of reader.pendingOptions) {
    for (const option of decodeOptions({ file, pool, isStrict }, raw, kind)) options.push(option)
  }
  return file
}

class DescriptorReader {
  readonly pendingOptions: { options: Option[]; raw: Uint8Array; kind: OptionsKind }[] = []
  readonly #file: ProtoFile

  constructor(path: string) {
    this.#file = emptyFile(path)
  }

  read(bytes: Buffer): ProtoFile {
    const file = this.#file
    const proto = this.#decode(bytes)
    file.syntax = this.#syntax(proto)
    if (proto.package) file.package = this.#checked(proto.package, TYPE_NAME, 'package')
    const publicIndexes = new Set(proto.publicDependency)
    const weakIndexes = new Set(proto.weakDependency)
    for (const [index, path] of proto.dependency.entries()) {
      const modifier = publicIndexes.has(index) ? 'public' : weakIndexes.has(index) ? 'weak' : ''
      file.imports.push({ path, modifier, line: 0 })
    }
    for (const path of proto.optionDependency) file.imports.push({ path, modifier: 'option', line: 0 })
    this.#options(proto.options, 'File', file.options)
    this.#scope(null, proto.messageType, proto)
    for (const service of proto.service) {
      const methods = service.method.map((method) => ({
        ...this.#declaration(method, 'Method'),
        request: this.#argument(method.inputType, method.clientStreaming),
        response: this.#argument(method.outputType, method.serverStreaming),
      }))
      file.services.push({ ...this.#declaration(service, 'Service'), methods })
    }
    return file
  }

  #decode(bytes: Buffer): FileProto {
    let proto: FileProto
    try {
      proto = decodeFileProto(bytes)
    } catch (error) {
      this.#fail(`it is neither .proto text nor a base64 FileDescriptorProto (${(error as Error).message})`)
    }
    const isEmpty = Object.values(proto).every((value) => Array.isArray(value) && value.length === 0)
    return isEmpty ? this.#fail('it is neither .proto text nor a base64 FileDescriptorProto') : proto
  }

  #syntax({ syntax, edition }: FileProto): string {
    if (syntax !== 'editions') return this.#checked(syntax || 'proto2', /^proto[23]$/, 'syntax')
    const name = [...EDITIONS].find(([, number]) => number === edition)?.[0]
    return name ?? this.#fail(`the edition must be ${[...EDITIONS.keys()].join(' or ')}`)
  }

  #scope(parent: Message | null, messages: MessageProto[], proto: MessageProto | FileProto): void {
    const scope = parent ?? this.#file
    for (const message of messages) scope.messages.push(this.#message(message, parent))
    for (const type of proto.enumType) scope.enums.push(this.#enum(type, parent))
    for (const extension of proto.extension) {
      const typeName = this.#checked(extension.extendee, TYPE_NAME, 'type name')
      if (scope.extends.at(-1)?.typeName !== typeName)
        scope.extends.push({ typeName, fields: [], line: 0, target: null })
      scope.extends.at(-1)!.fields.push(this.#field(extension, parent, null))
    }
  }

  #message(proto: MessageProto, parent: Message | null): Message {
    const name = this.#checked(proto.name, IDENTIFIER, 'name')
    const message = emptyMessage(
      { name, file: this.#file, parent, line: 0 },
      VISIBILITIES[proto.visibility ?? 0] ?? null,
    )
    this.#options(proto.options, 'Message', message.options)
    this.#scope(message, proto.nestedType, proto)
    const synthetic = new Set(proto.field.filter((field) => field.proto3Optional).map((field) => field.oneofIndex))
    const oneofs = proto.oneofDecl.map((each, index) =>
      synthetic.has(index) ? null : this.#declaration(each, 'Oneof'),
    )
    for (const oneof of oneofs) if (oneof !== null) message.oneofs.push(oneof)
    for (const field of proto.field) {
      const oneof = field.oneofIndex === undefined ? null : oneofs[field.oneofIndex]
      if (oneof === undefined) this.#fail(`field ${name}.${field.name} has an invalid oneof index`)
      message.fields.push(this.#field(field, message, oneof))
    }
    for (const reserved of reservedOf(proto, fieldRange)) message.reserved.push(reserved)
    for (const range of proto.extensionRange) {
      const options = this.#options(range.options, 'ExtensionRange')
      message.extensionRanges.push({ ranges: [fieldRange(range)], options })
    }
    return message
  }

  #field(proto: FieldProto, parent: Message | null, oneof: Declaration | null): Field {
    const file = this.#file
    const declaration = this.#declaration(proto, 'Field')
    const { name, options } = declaration
    const { number = 0, defaultValue, jsonName } = proto
    if (number < 1 || number > FIELD_NUMBER_MAX) {
      this.#fail(`the number of field ${name} must be an integer from 1 to ${FIELD_NUMBER_MAX}, got ${number}`)
    }
    const typeName = SCALAR_NAMES.get(proto.type ?? 0) ?? this.#checked(proto.typeName, TYPE_NAME, `type of ${name}`)
    if (defaultValue !== undefined) options.push({ path: ['default'], value: this.#default(typeName, defaultValue) })
    if (jsonName && jsonName !== defaultJsonName(name))
      options.push({ path: ['json_name'], value: stringValue(jsonName) })
    const stated = LABELS[proto.label ?? 1] ?? 'optional'
    const isImplied = oneof !== null || isEdition(file) || (file.syntax === 'proto3' && !proto.proto3Optional)
    const label = stated === 'optional' && isImplied ? null : stated
    const isGroup = proto.type === TYPE_GROUP
    if (!isGroup) return { ...declaration, file, parent, number, label, typeName, isGroup, oneof, target: null }
    const groupName = typeName.slice(typeName.lastIndexOf('.') + 1)
    if (groupName.toLowerCase() !== name || !(parent ?? file).messages.some((each) => each.name === groupName)) {
      this.#fail(`group ${name} has no message of the same name in its scope`)
    }
    return { ...declaration, file, parent, number, label, typeName: groupName, isGroup, oneof, target: null }
  }

  #default(typeName: string, text: string): OptionValue {
    if (typeName === 'string') return stringValue(text)
    if (typeName !== 'bytes') return literalValue(this.#checked(text, LITERAL, 'default value'))
    return { kind: 'string', bytes: unescapeBytes(text) ?? this.#fail('a default has an invalid escape sequence') }
  }

  #enum(proto: EnumProto, parent: Message | null): Enum {
    return {
      ...this.#declaration(proto, 'Enum'),
      kind: 'enum',
      file: this.#file,
      parent,
      visibility: VISIBILITIES[proto.visibility ?? 0] ?? null,
      values: proto.value.map((value) => ({ ...this.#declaration(value, 'EnumValue'), number: value.number ?? 0 })),
      reserved: reservedOf(proto, ({ start = 0, end = 0 }) => ({ first: start, last: end })),
    }
  }

  #argument(typeName: string | undefined, isStream = false): MethodArgument {
    return { typeName: this.#checked(typeName, TYPE_NAME, 'type name'), isStream, target: null }
  }

  #declaration(proto: DeclarationProto, kind: OptionsKind): Declaration {
    return { name: this.#checked(proto.name, IDENTIFIER, 'name'), options: this.#options(proto.options, kind), line: 0 }
  }

  #options(raw: Uint8Array | undefined, kind: OptionsKind, options: Option[] = []): Option[] {
    if (raw !== undefined) this.pendingOptions.push({ options, raw, kind })
    return options
  }

  /** Names become part of the schema's text, so they must not contain anything else. */
  #checked(text: string | undefined, pattern: RegExp, what: string): string {
    if (text !== undefined && pattern.test(text)) return text
    this.#fail(`the descriptor has an invalid ${what}: ${JSON.stringify(shortText(text ?? '', 60))}`)
  }

  #fail(reason: string): never {
    throw errorAt(this.#file, 0, reason)
  }
}

function fieldRange({ start = 0, end = 0 }: RangeProto): NumberRange {
  return { first: start, last: Math.min(end - 1, FIELD_NUMBER_MAX) }
}

function reservedOf(proto: TypeProto, toRange: (range: RangeProto) => NumberRange): Reserved[] {
  return [...proto.reservedRange.map(toRange), ...proto.reservedName].map((item) => [item])
}
