/** The messages of google/protobuf/descriptor.proto, from the definitions that protobufjs includes. */
import protobuf from 'protobufjs'
import descriptorModule from 'protobufjs/ext/descriptor.js'

/** A serialized options message. It stays opaque here, because only the schema's imports define its extensions. */
type RawOptions = Uint8Array | undefined

export interface DeclarationProto {
  name?: string
  options?: RawOptions
}

export interface RangeProto {
  start?: number
  end?: number
  options?: RawOptions
}

export interface FieldProto extends DeclarationProto {
  number?: number
  label?: number
  type?: number
  typeName?: string | undefined
  extendee?: string | undefined
  defaultValue?: string | undefined
  oneofIndex?: number | undefined
  jsonName?: string
  proto3Optional?: boolean | undefined
}

export interface TypeProto extends DeclarationProto {
  reservedRange: RangeProto[]
  reservedName: string[]
  visibility?: number | undefined
}

export interface EnumProto extends TypeProto {
  value: (DeclarationProto & { number?: number })[]
}

export interface MessageProto extends TypeProto {
  field: FieldProto[]
  extension: FieldProto[]
  nestedType: MessageProto[]
  enumType: EnumProto[]
  extensionRange: RangeProto[]
  oneofDecl: DeclarationProto[]
}

export interface MethodProto extends DeclarationProto {
  inputType?: string
  outputType?: string
  clientStreaming?: boolean | undefined
  serverStreaming?: boolean | undefined
}

export interface FileProto extends DeclarationProto {
  package?: string | undefined
  dependency: string[]
  publicDependency: number[]
  weakDependency: number[]
  optionDependency: string[]
  messageType: MessageProto[]
  enumType: EnumProto[]
  service: (DeclarationProto & { method: MethodProto[] })[]
  extension: FieldProto[]
  syntax?: string | undefined
  edition?: number | undefined
}

/** The index of each is its number in a descriptor. */
export const LABELS = [null, 'optional', 'required', 'repeated'] as const
export const VISIBILITIES = [null, 'local', 'export'] as const
export const TYPE_GROUP = 10
export const TYPE_MESSAGE = 11
export const TYPE_ENUM = 14

const DEFINITIONS = (descriptorModule as unknown as protobuf.Namespace).toJSON()
const FILE_TYPE = protobuf.Root.fromJSON(
  JSON.parse(JSON.stringify(DEFINITIONS).replace(/"type":"\w+Options"/g, '"type":"bytes"')),
).lookupType('FileDescriptorProto')

/** Throws a plain Error for invalid bytes. */
export function decodeFileProto(bytes: Buffer): FileProto {
  return FILE_TYPE.toObject(FILE_TYPE.decode(bytes), { arrays: true }) as FileProto
}

export function encodeFileProto(file: FileProto): Buffer {
  return Buffer.from(FILE_TYPE.encode(file).finish())
}

export function descriptorProtoText(): string {
  return `syntax = "proto2"; package google.protobuf; ${nestedText(DEFINITIONS)}`
}

function nestedText({ nested = {} }: protobuf.INamespace): string {
  const texts = Object.entries(nested).map(([name, definition]) => {
    if (!('values' in definition)) return messageText(name, definition as protobuf.IType)
    const values = Object.entries(definition.values).map(([value, number]) => `${value} = ${number};`)
    return `enum ${name} { ${values.join(' ')} }`
  })
  return texts.join('\n')
}

function messageText(name: string, definition: protobuf.IType): string {
  const fields = Object.entries(definition.fields).map(([camelName, { rule = 'optional', type, id }]) => {
    const fieldName = camelName.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
    return `${rule} ${type} ${fieldName} = ${id};`
  })
  const ranges = (definition.extensions ?? []).map(([first, last]) => `extensions ${first} to ${last};`)
  return `message ${name} { ${[...fields, ...ranges].join(' ')} ${nestedText(definition)} }`
}
