/** Parses .proto text: proto2, proto3 and editions. */
import {
  type Declaration,
  EDITIONS,
  ENUM_NUMBER_MAX,
  type Enum,
  type Extend,
  emptyFile,
  emptyMessage,
  FIELD_NUMBER_MAX,
  type Field,
  IMPORT_MODIFIERS,
  literalValue,
  type Message,
  type Method,
  type MethodArgument,
  mapEntryName,
  type NumberRange,
  type ProtoFile,
  type Reserved,
  type Service,
  type Visibility,
} from './model.ts'
import { acceptOptionStatement, parseOptionList } from './parse-options.ts'
import { Tokens } from './tokens.ts'

/** The result is not yet linked. Errors: INVALID_SCHEMA. */
export function parseText(path: string, text: string): ProtoFile {
  const file = emptyFile(path)
  const tokens = new Tokens(file, text)
  while (tokens.peek() !== '') {
    if (tokens.accept(';') || acceptOptionStatement(tokens, file.options) || acceptDefinition(tokens, null)) continue
    if (tokens.accept('service')) file.services.push(parseService(tokens))
    else parseHeaderStatement(tokens)
  }
  return file
}

function parseHeaderStatement(tokens: Tokens): void {
  const { file, line } = tokens
  const keyword = tokens.matching(/^(syntax|edition|package|import)$/, 'a declaration such as "message"')
  if (keyword === 'import') {
    const modifier = tokens.acceptAny(IMPORT_MODIFIERS) ?? ''
    file.imports.push({ path: tokens.string().toString(), modifier, line })
  } else if (keyword === 'package') {
    if (file.package !== '') tokens.fail('the package is declared twice')
    file.package = tokens.dottedName()
  } else {
    if (file.syntax !== null) tokens.fail('the syntax is declared twice')
    tokens.expect('=')
    file.syntax = tokens.string().toString()
    const supported = keyword === 'syntax' ? ['proto2', 'proto3'] : [...EDITIONS.keys()]
    if (!supported.includes(file.syntax)) tokens.fail(`the ${keyword} must be ${supported.join(' or ')}`)
  }
  tokens.expect(';')
}

/** Reads a message, an enum or an `extend` block, if one is next. */
function acceptDefinition(tokens: Tokens, parent: Message | null): boolean {
  const { file, line } = tokens
  const scope = parent ?? file
  const hasVisibility = /^(message|enum)$/.test(tokens.peek(1)) && tokens.peek(3) === '{'
  const visibility = hasVisibility ? tokens.acceptAny<Visibility>(['local', 'export']) : null
  if (tokens.accept('message')) {
    scope.messages.push(parseBody(tokens, emptyMessage({ name: tokens.identifier(), file, parent, line }, visibility)))
  } else if (tokens.accept('enum')) {
    scope.enums.push(parseEnum(tokens, parent, visibility))
  } else if (tokens.accept('extend')) {
    const extend: Extend = { typeName: tokens.typeName(), fields: [], line, target: null }
    tokens.block(() => extend.fields.push(parseField(tokens, parent, null)))
    scope.extends.push(extend)
  } else {
    return false
  }
  return true
}

function parseBody(tokens: Tokens, message: Message): Message {
  const mapEntries: Message[] = []
  tokens.block(() => {
    if (acceptOptionStatement(tokens, message.options) || acceptDefinition(tokens, message)) return
    if (tokens.accept('oneof')) {
      parseOneof(tokens, message)
    } else if (tokens.accept('reserved')) {
      message.reserved.push(parseReserved(tokens, 1, FIELD_NUMBER_MAX))
    } else if (tokens.accept('extensions')) {
      const ranges = [parseRange(tokens, 1, FIELD_NUMBER_MAX)]
      while (tokens.accept(',')) ranges.push(parseRange(tokens, 1, FIELD_NUMBER_MAX))
      message.extensionRanges.push({ ranges, options: parseOptionList(tokens) })
      tokens.expect(';')
    } else if (tokens.peek(1) === '<' && tokens.accept('map')) {
      mapEntries.push(parseMapField(tokens, message))
    } else {
      message.fields.push(parseField(tokens, message, null))
    }
  })
  for (const entry of mapEntries) message.messages.push(entry)
  return message
}

function parseOneof(tokens: Tokens, message: Message): void {
  const oneof: Declaration = { line: tokens.line, name: tokens.identifier(), options: [] }
  message.oneofs.push(oneof)
  tokens.block(() => {
    if (!acceptOptionStatement(tokens, oneof.options)) message.fields.push(parseField(tokens, message, oneof))
  })
}

function parseField(tokens: Tokens, parent: Message | null, oneof: Declaration | null): Field {
  const { file } = tokens
  const label = tokens.acceptAny(['optional', 'required', 'repeated'] as const)
  if (label !== null && oneof !== null) tokens.fail(`a field of a oneof cannot be ${label}`)
  const typeName = tokens.typeName()
  if (tokens.peek() === '<') tokens.fail('a map cannot have a label, be in a oneof, or be an extension')
  const declaration = parseNumbered(tokens)
  const field: Field = { ...declaration, file, parent, label, typeName, isGroup: false, oneof, target: null }
  if (typeName !== 'group' || tokens.peek() !== '{') {
    tokens.expect(';')
    return field
  }
  const { name, line } = declaration
  const scope = parent ?? file
  scope.messages.push(parseBody(tokens, emptyMessage({ name, file, parent, line }, null)))
  return { ...field, name: name.toLowerCase(), typeName: name, isGroup: true }
}

/** Reads `name = number [options]`. */
function parseNumbered(tokens: Tokens): Declaration & { number: number } {
  const { line } = tokens
  const name = tokens.identifier()
  tokens.expect('=')
  const number = tokens.integer(`the number of field ${name}`, 1, FIELD_NUMBER_MAX)
  return { name, number, options: parseOptionList(tokens), line }
}

/** Adds the field to `parent`, and returns its entry message. */
function parseMapField(tokens: Tokens, parent: Message): Message {
  tokens.expect('<')
  const keyType = tokens.typeName()
  tokens.expect(',')
  const valueType = tokens.typeName()
  tokens.expect('>')
  const declaration = parseNumbered(tokens)
  tokens.expect(';')
  const { file } = tokens
  const { line } = declaration
  const entry = emptyMessage({ name: mapEntryName(declaration.name), file, parent, line }, null)
  const plain = { file, line, isGroup: false, oneof: null, target: null }
  entry.options.push({ path: ['map_entry'], value: literalValue('true') })
  entry.fields.push(
    { ...plain, parent: entry, name: 'key', number: 1, label: null, typeName: keyType, options: [] },
    { ...plain, parent: entry, name: 'value', number: 2, label: null, typeName: valueType, options: [] },
  )
  parent.fields.push({ ...plain, ...declaration, parent, label: 'repeated', typeName: entry.name })
  return entry
}

function parseReserved(tokens: Tokens, min: number, max: number): Reserved {
  const items: (NumberRange | string)[] = []
  do {
    if (tokens.isAtString()) items.push(tokens.string().toString())
    else items.push(/^[A-Za-z_]/.test(tokens.peek()) ? tokens.identifier() : parseRange(tokens, min, max))
  } while (tokens.accept(','))
  tokens.expect(';')
  return items
}

function parseRange(tokens: Tokens, min: number, max: number): NumberRange {
  const first = tokens.integer('the start of a range', min, max)
  if (!tokens.accept('to')) return { first, last: first }
  return { first, last: tokens.accept('max') ? max : tokens.integer('the end of a range', first, max) }
}

function parseEnum(tokens: Tokens, parent: Message | null, visibility: Visibility | null): Enum {
  const { file, line } = tokens
  const name = tokens.identifier()
  const result: Enum = { kind: 'enum', name, file, parent, line, visibility, options: [], values: [], reserved: [] }
  const min = -ENUM_NUMBER_MAX - 1
  tokens.block(() => {
    if (acceptOptionStatement(tokens, result.options)) return
    if (tokens.peek(1) !== '=' && tokens.accept('reserved')) {
      result.reserved.push(parseReserved(tokens, min, ENUM_NUMBER_MAX))
      return
    }
    const value = { line: tokens.line, name: tokens.identifier() }
    tokens.expect('=')
    const number = tokens.integer(`the number of ${value.name}`, min, ENUM_NUMBER_MAX)
    result.values.push({ ...value, number, options: parseOptionList(tokens) })
    tokens.expect(';')
  })
  return result
}

function parseService(tokens: Tokens): Service {
  const service: Service = { line: tokens.line, name: tokens.identifier(), options: [], methods: [] }
  tokens.block(() => {
    if (!acceptOptionStatement(tokens, service.options)) service.methods.push(parseMethod(tokens))
  })
  return service
}

function parseMethod(tokens: Tokens): Method {
  const { line } = tokens
  tokens.expect('rpc')
  const name = tokens.identifier()
  const request = parseMethodArgument(tokens)
  tokens.expect('returns')
  const method: Method = { name, line, request, response: parseMethodArgument(tokens), options: [] }
  if (!tokens.accept(';')) {
    tokens.block(() => acceptOptionStatement(tokens, method.options) || tokens.unexpected('"option"'))
  }
  return method
}

function parseMethodArgument(tokens: Tokens): MethodArgument {
  tokens.expect('(')
  const isStream = tokens.peek(1) !== ')' && tokens.accept('stream')
  const typeName = tokens.typeName()
  tokens.expect(')')
  return { typeName, isStream, target: null }
}
