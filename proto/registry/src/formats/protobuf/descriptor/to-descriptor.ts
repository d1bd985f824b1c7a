/** Converts a linked file to a FileDescriptorProto. */
import { SCALARS } from '../codec/scalars.ts'
import { escapeBytes } from '../schema/literals.ts'
import {
  type Declaration,
  defaultJsonName,
  EDITIONS,
  type Enum,
  type Field,
  fullName,
  type Import,
  isEdition,
  type Message,
  type NamedType,
  type Option,
  type OptionsKind,
  optionValue,
  type Scope,
  type Service,
  textOf,
} from '../schema/model.ts'
import {
  type EnumProto,
  type FieldProto,
  type FileProto,
  LABELS,
  type MessageProto,
  TYPE_ENUM,
  TYPE_GROUP,
  TYPE_MESSAGE,
  type TypeProto,
  VISIBILITIES,
} from './descriptor-proto.ts'
import { encodeOptions, type OptionContext } from './encode-options.ts'
import { canonicalDefault, trueOptions } from './normalize-options.ts'

/** Clients require a file name. This is the one that Confluent Schema Registry uses. */
const FILE_NAME = 'default'

/** Errors: INVALID_SCHEMA if the context is strict, and an option or a default has the wrong type. */
export function toFileProto(context: OptionContext): FileProto {
  const { file } = context
  const pathsOf = (test: (each: Import) => boolean): string[] => [
    ...new Set(file.imports.filter(test).map(({ path }) => path)),
  ]
  const dependency = pathsOf(({ modifier }) => modifier !== 'option')
  return {
    name: FILE_NAME,
    package: file.package || undefined,
    dependency,
    publicDependency: pathsOf(({ modifier }) => modifier === 'public').map((path) => dependency.indexOf(path)),
    weakDependency: pathsOf(({ modifier }) => modifier === 'weak').map((path) => dependency.indexOf(path)),
    optionDependency: pathsOf(({ modifier }) => modifier === 'option'),
    messageType: file.messages.map((message) => messageProto(context, message)),
    enumType: file.enums.map((type) => enumProto(context, type)),
    service: file.services.map((service) => serviceProto(context, service)),
    extension: extensionProtos(context, file),
    options: rawOptions(context, file.options, 'File', file.package),
    syntax: isEdition(file) ? 'editions' : file.syntax === 'proto3' ? 'proto3' : undefined,
    edition: EDITIONS.get(file.syntax ?? ''),
  }
}

function rawOptions(
  context: OptionContext,
  options: readonly Option[],
  kind: OptionsKind,
  scope: string,
): Buffer | undefined {
  return options.length === 0 ? undefined : encodeOptions(context, options, kind, scope)
}

function typeProto(context: OptionContext, type: NamedType): TypeProto {
  const isMessage = type.kind === 'message'
  const reserved = type.reserved.flat()
  const ranges = reserved.filter((item) => typeof item !== 'string')
  return {
    name: type.name,
    options: rawOptions(context, type.options, isMessage ? 'Message' : 'Enum', fullName(type)),
    // The end is exclusive for a message, and inclusive for an enum.
    reservedRange: ranges.map(({ first, last }) => ({ start: first, end: isMessage ? last + 1 : last })),
    reservedName: reserved.filter((item) => typeof item === 'string'),
    visibility: VISIBILITIES.indexOf(type.visibility) || undefined,
  }
}

function messageProto(context: OptionContext, message: Message): MessageProto {
  const scope = fullName(message)
  const oneofIndexes = new Map<Declaration | null, number>(message.oneofs.map((oneof, index) => [oneof, index]))
  const oneofDecl = message.oneofs.map(({ name, options }) => ({
    name,
    options: rawOptions(context, options, 'Oneof', scope),
  }))
  const names = new Set([...message.fields, ...message.oneofs, ...message.messages].map(({ name }) => name))
  const field = message.fields.map((each) => {
    const proto = fieldProto(context, each)
    if (!proto.proto3Optional) return { ...proto, oneofIndex: oneofIndexes.get(each.oneof) }
    let name = each.name.startsWith('_') ? each.name : `_${each.name}`
    while (names.has(name)) name = `X${name}`
    names.add(name)
    return { ...proto, oneofIndex: oneofDecl.push({ name, options: undefined }) - 1 }
  })
  return {
    ...typeProto(context, message),
    field,
    oneofDecl,
    extension: extensionProtos(context, message),
    nestedType: message.messages.map((nested) => messageProto(context, nested)),
    enumType: message.enums.map((type) => enumProto(context, type)),
    extensionRange: message.extensionRanges.flatMap(({ ranges, options }) => {
      const raw = rawOptions(context, options, 'ExtensionRange', scope)
      return ranges.map(({ first, last }) => ({ start: first, end: last + 1, options: raw }))
    }),
  }
}

function fieldProto(context: OptionContext, field: Field): FieldProto {
  const { name, label, target } = field
  const defaultValue = canonicalDefault(context, field)
  const isBytes = defaultValue?.kind === 'string' && field.typeName === 'bytes'
  const isProto3Optional = label === 'optional' && field.file.syntax === 'proto3' && !field.parent?.isMapEntry
  return {
    name,
    number: field.number,
    label: LABELS.indexOf(label ?? 'optional'),
    type: typeNumber(field),
    typeName: target === null ? undefined : `.${fullName(target)}`,
    defaultValue: isBytes ? escapeBytes(defaultValue.bytes) : textOf(defaultValue),
    jsonName: textOf(optionValue(field.options, 'json_name')) ?? defaultJsonName(name),
    options: rawOptions(context, trueOptions(field), 'Field', fullName(field)),
    proto3Optional: isProto3Optional || undefined,
  }
}

function typeNumber({ target, typeName, isGroup }: Field): number {
  if (target === null) return SCALARS.get(typeName)!.typeNumber
  if (target.kind === 'enum') return TYPE_ENUM
  return isGroup ? TYPE_GROUP : TYPE_MESSAGE
}

function extensionProtos(context: OptionContext, scope: Scope): FieldProto[] {
  return scope.extends.flatMap(({ target, fields }) =>
    fields.map((field) => ({ ...fieldProto(context, field), extendee: `.${fullName(target!)}` })),
  )
}

function enumProto(context: OptionContext, type: Enum): EnumProto {
  const value = type.values.map(({ name, number, options }) => ({
    name,
    number,
    options: rawOptions(context, options, 'EnumValue', fullName(type)),
  }))
  return { ...typeProto(context, type), value }
}

function serviceProto(context: OptionContext, service: Service): FileProto['service'][number] {
  const scope = context.file.package
  const method = service.methods.map(({ name, request, response, options }) => ({
    name,
    inputType: `.${fullName(request.target!)}`,
    outputType: `.${fullName(response.target!)}`,
    options: rawOptions(context, options, 'Method', scope),
    clientStreaming: request.isStream || undefined,
    serverStreaming: response.isStream || undefined,
  }))
  return { name: service.name, method, options: rawOptions(context, service.options, 'Service', scope) }
}
