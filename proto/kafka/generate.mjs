/**
 * Generates src/generated from schema/messages.txt: for each message, its type and straight-line code that reads and
 * writes it.
 *
 * `node generate.mjs` writes; `node generate.mjs --check` writes nothing and exits 1 if the committed files are stale.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = dirname(fileURLToPath(import.meta.url))
const folder = join(root, 'src', 'generated')
const INTEGERS = new Set(['int8', 'int16', 'int32', 'int64', 'uint16', 'uint32'])
const ZERO_VALUES = { string: "''", bool: 'false', uuid: 'NO_UUID', bytes: 'NO_BYTES', records: 'NO_BYTES' }
const FILE_HEADER = '// Made by proto/kafka/generate.mjs from schema/messages.txt; do not edit.\n'

const messages = parseSchema(readFileSync(join(root, 'schema', 'messages.txt'), 'utf8'))
const requests = messages.filter(({ kind }) => kind === 'request')
const apis = requests.map((request) => ({
  name: request.name.replace(/Request$/, ''),
  request,
  response: messages.find((each) => each.kind === 'response' && each.apiKey === request.apiKey),
}))
const records = messages.filter(({ kind }) => kind !== 'request' && kind !== 'response')
/**
 * The output files. The code is combined into few files, because a broker loads all of it anyway. The types are in
 * separate files, which are never loaded at runtime.
 */
const files = new Map([
  ['api-types.ts', typesModule(apis.flatMap(({ request, response }) => [request, response]))],
  ['apis.ts', codeModule('api-types.ts', apis.map(apiCode))],
  ['record-types.ts', typesModule(records)],
  ['records.ts', codeModule('record-types.ts', records.map(recordCode))],
])

const existingFiles = readdirSync(folder, { withFileTypes: true }).map(({ name }) => name)
const stale = [...files].filter(
  ([name, text]) => !existingFiles.includes(name) || readFileSync(join(folder, name), 'utf8') !== text,
)
const superfluous = existingFiles.filter((name) => !files.has(name))
if (process.argv.includes('--check')) {
  for (const name of [...stale.map(([name]) => name), ...superfluous])
    console.error(`stale: proto/kafka/src/generated/${name}`)
  if (stale.length + superfluous.length > 0) process.exitCode = 1
} else {
  mkdirSync(folder, { recursive: true })
  for (const [name, text] of stale) writeFileSync(join(folder, name), text)
  for (const name of superfluous) rmSync(join(folder, name))
  console.log(`proto/kafka: ${stale.length} files written, ${superfluous.length} removed`)
}

function parseSchema(text) {
  const parsed = []
  /** The message and the structures that enclose the current line, by indentation depth. */
  let ancestors = []
  for (const line of text.split('\n')) {
    if (line === '' || line.startsWith('#')) continue
    const words = line.trim().split(' ')
    const depth = (line.length - line.trimStart().length) / 2
    if (depth === 0) {
      const message = parseMessage(words)
      parsed.push(message)
      ancestors = [message]
    } else {
      const parent = ancestors[depth - 1]
      const field = parseField(words, parent)
      parent.fields.push(field)
      ancestors[depth] = field
    }
  }
  return parsed
}

function parseMessage([kind, ...words]) {
  const apiKey = /^\d+$/.test(words[0]) ? Number(words.shift()) : null
  const [name, versions, , flexible] = words
  return { kind, apiKey, name, versions: rangeOf(versions), flexible: flexible ? rangeOf(flexible) : null, fields: [] }
}

function parseField([name, type, ...words], parent) {
  const field = {
    name,
    type: type.replace('[]', ''),
    isList: type.startsWith('[]'),
    fields: [],
    tag: null,
    isIgnorable: false,
  }
  field.parentVersions = parent.versions
  field.versions = /^\d/.test(words[0] ?? '') ? rangeOf(words.shift()) : parent.versions
  field.nullable = null
  while (words.length > 0) {
    const word = words.shift()
    if (word === 'nullable') field.nullable = /^\d/.test(words[0] ?? '') ? rangeOf(words.shift()) : field.versions
    else if (word === 'tag') field.tag = Number(words.shift())
    else if (word === 'default') field.default = words.shift()
    else if (word === 'ignorable') field.isIgnorable = true
    else throw new Error(`${name}: unknown keyword ${word}`)
  }
  return field
}

function rangeOf(text) {
  const [first, last = first] = text.split('-').map(Number)
  return [first, last]
}

function typesModule(all) {
  return `${FILE_HEADER}\n${all.flatMap((message) => interfacesOf(rootOf(message))).join('\n')}`
}

/** @param parts the code of each message. */
function codeModule(typesFile, parts) {
  const body = parts.join('\n')
  const uses = (name) => new RegExp(`\\b${name}\\b`).test(body)
  const named = ['type Api', 'type Draft', 'type MessageType', 'NO_UUID'].filter((name) =>
    uses(name.replace('type ', '')),
  )
  const writer = ['type KafkaWriter', 'refuseField', 'refuseNull'].filter((name) => uses(name.replace('type ', '')))
  const imports = [
    [`{ ${named.join(', ')} }`, '../wire/message-type.ts'],
    ['type { KafkaReader }', '../wire/reader.ts'],
    [`{ ${writer.join(', ')} }`, '../wire/writer.ts'],
    ['type * as types', `./${typesFile}`],
  ]
  return `${FILE_HEADER}${imports.map(([what, file]) => `import ${what} from '${file}'`).join('\n')}

const NO_BYTES: Buffer = Buffer.alloc(0)

${body}`
}

function apiCode({ name, request, response }) {
  return `${codeOf(request)}
${codeOf(response)}
export type { ${request.name}, ${response.name} } from './api-types.ts'
export const ${name}: Api<types.${request.name}, types.${response.name}> = {
  key: ${request.apiKey},
  name: '${name}',
  request: ${messageTypeCode(request)},
  response: ${messageTypeCode(response)},
}
`
}

function recordCode(message) {
  const { name } = message
  return `${codeOf(message)}
export type ${name} = types.${name}
export const ${name}: MessageType<types.${name}> = ${messageTypeCode(message)}
`
}

function codeOf(message) {
  return [...readersOf(rootOf(message), message), ...writersOf(rootOf(message), message)].join('\n')
}

function rootOf(message) {
  return { ...message, path: message.name, type: 'struct' }
}

function structsOf(owner) {
  return owner.fields
    .filter(({ type }) => type === 'struct')
    .map((field) => ({ ...field, path: owner.path + field.name[0].toUpperCase() + field.name.slice(1) }))
}

function interfacesOf(owner) {
  const inner = structsOf(owner)
  const fields = owner.fields.map((field) => `  readonly ${field.name}: ${typeCode(field, owner)}\n`)
  return [`export interface ${owner.path} {\n${fields.join('')}}\n`, ...inner.flatMap(interfacesOf)]
}

function typeCode(field, owner) {
  const { type, isList } = field
  const item =
    type === 'struct'
      ? owner.path + field.name[0].toUpperCase() + field.name.slice(1)
      : ({ string: 'string', uuid: 'string', bool: 'boolean', bytes: 'Buffer', records: 'Buffer' }[type] ?? 'number')
  return (isList ? `readonly ${item}[]` : item) + (field.nullable ? ' | null' : '')
}

function defaultOf(field, owner) {
  const { type, isList } = field
  if (field.default === 'null') return 'null'
  if (isList) return '[]'
  if (type === 'struct') {
    const path = owner.path + field.name[0].toUpperCase() + field.name.slice(1)
    return `{ ${field.fields.map((each) => `${each.name}: ${defaultOf(each, { path })}`).join(', ')} }`
  }
  if (field.default === undefined) return ZERO_VALUES[type] ?? '0'
  if (field.default === '9223372036854775807') return 'Number.POSITIVE_INFINITY'
  if (type === 'string') return `'${field.default}'`
  return INTEGERS.has(type) ? String(Number(field.default)) : field.default
}

/** Returns code that tests whether `messageVersion` is in `range`; null if that holds for every version in `all`. */
function versionTest(range, all) {
  const coversFirst = range[0] <= all[0]
  const coversLast = range[1] >= all[1]
  if (coversFirst && coversLast) return null
  if (range[0] === range[1]) return `messageVersion === ${range[0]}`
  if (coversFirst) return `messageVersion <= ${range[1]}`
  if (coversLast) return `messageVersion >= ${range[0]}`
  return `messageVersion >= ${range[0]} && messageVersion <= ${range[1]}`
}

function readersOf(owner, message) {
  const tagged = owner.fields.filter(({ tag }) => tag !== null)
  const lines = []
  if (owner.path === message.name) {
    const flexible = message.flexible === null ? 'false' : (versionTest(message.flexible, message.versions) ?? 'true')
    lines.push(`  reader.isFlexible = ${flexible}`)
  }
  for (const field of owner.fields) {
    const fallback = defaultOf(field, owner)
    if (field.tag !== null) {
      lines.push(`  let ${field.name}: types.${owner.path}['${field.name}'] = ${fallback}`)
      continue
    }
    const test = versionTest(field.versions, owner.versions)
    const read = readCode(field, owner)
    lines.push(
      `  const ${field.name}${field.isList && test ? `: types.${owner.path}['${field.name}']` : ''} = ${test ? `${test} ? ${read} : ${fallback}` : read}`,
    )
  }
  lines.push(...(tagged.length === 0 ? (message.flexible ? ['  reader.skipTags()'] : []) : readTags(tagged, owner)))
  const names = owner.fields.map(({ name }) => name).join(', ')
  const version = lines.some((line) => /\bmessageVersion\b/.test(line)) ? 'messageVersion' : '_messageVersion'
  return [
    `function read${owner.path}(reader: KafkaReader, ${version}: number): types.${owner.path} {\n${lines.join('\n')}\n  return { ${names} }\n}\n`,
    ...structsOf(owner).flatMap((each) => readersOf(each, message)),
  ]
}

function readCode(field, owner) {
  const { type, isList, nullable } = field
  const isAlwaysNullable = nullable !== null && versionTest(nullable, field.versions) === null
  const read = (mayBeNull) => {
    const prefix = mayBeNull ? 'nullable' : ''
    const name = (base) => (mayBeNull ? `nullable${base[0].toUpperCase()}${base.slice(1)}` : base)
    const structReader = `read${owner.path}${field.name[0].toUpperCase()}${field.name.slice(1)}`
    if (isList)
      return `reader.${name('array')}(${type === 'struct' ? structReader : `(item) => item.${type}()`}, messageVersion)`
    if (type === 'struct')
      return mayBeNull
        ? `reader.${prefix}Struct(${structReader}, messageVersion)`
        : `${structReader}(reader, messageVersion)`
    return `reader.${name(type === 'records' ? 'bytes' : type)}()`
  }
  if (nullable === null || isAlwaysNullable) return read(nullable !== null)
  return `(${versionTest(nullable, field.versions)} ? ${read(true)} : ${read(false)})`
}

function readTags(tagged, owner) {
  const cases = tagged.map((field) => {
    const inner = readCode(
      { ...field, nullable: field.type === 'struct' && !field.isList ? null : field.nullable },
      owner,
    )
    const test = versionTest(field.versions, owner.versions)
    const read = `${field.name} = reader.tagged((reader, messageVersion) => ${inner}, messageVersion)`
    const body = test ? `if (${test}) ${read}\n        else reader.skipTag()` : read
    return `      case ${field.tag}:\n        ${body.replace('(reader, messageVersion) =>', inner.includes('messageVersion') ? '(reader, messageVersion) =>' : '(reader) =>')}\n        break\n`
  })
  return [
    `  for (let left = reader.isFlexible ? reader.uvarint() : 0; left > 0; left--) {\n    switch (reader.beginTag()) {\n${cases.join('')}      default:\n        reader.skipTag()\n    }\n  }`,
  ]
}

function writersOf(owner, message) {
  const lines = []
  if (owner.path === message.name) {
    const flexible = message.flexible === null ? 'false' : (versionTest(message.flexible, message.versions) ?? 'true')
    lines.push(`  writer.isFlexible = ${flexible}`)
  }
  for (const field of owner.fields.filter(({ tag }) => tag === null)) {
    const test = versionTest(field.versions, owner.versions)
    const write = writeCode(field, owner, valueOrDefaultCode(field, owner))
    const nullTest = field.nullable && versionTest(field.nullable, field.versions)
    if (nullTest) {
      const nullForbiddenTest = test ? `${test} && !(${nullTest})` : `!(${nullTest})`
      lines.push(
        `  if (message.${field.name} === null && ${nullForbiddenTest}) refuseNull('${owner.path}', '${field.name}', messageVersion)`,
      )
    }
    if (!test) {
      lines.push(`  ${write}`)
      continue
    }
    lines.push(`  if (${test}) ${write}`)
    if (!field.isIgnorable) {
      lines.push(`  else if (${isSetCode(field, owner)}) refuseField('${owner.path}', '${field.name}', messageVersion)`)
    }
  }
  const tagged = owner.fields.filter(({ tag }) => tag !== null).sort((a, b) => a.tag - b.tag)
  if (message.flexible && tagged.length === 0) lines.push('  if (writer.isFlexible) writer.uvarint(0)')
  if (tagged.length > 0) lines.push(...writeTags(tagged, owner))
  const uses = (name) => lines.some((line) => new RegExp(`\\b${name}\\b`).test(line))
  return [
    `function write${owner.path}(writer: KafkaWriter, ${uses('messageVersion') ? 'messageVersion' : '_messageVersion'}: number, ${uses('message') ? 'message' : '_message'}: Draft<types.${owner.path}>): void {\n${lines.join('\n')}\n}\n`,
    ...structsOf(owner).flatMap((each) => writersOf(each, message)),
  ]
}

/** Returns code for the value of a field of `message`, or for its default if the field is omitted. */
function valueOrDefaultCode(field, owner) {
  const value = `message.${field.name}`
  const fallback = defaultOf(field, owner).replace(/^{.*/, '{}')
  return field.nullable && fallback !== 'null'
    ? `${value} === undefined ? ${fallback} : ${value}`
    : `${value} ?? ${fallback}`
}

/** Returns code that tests whether a field of `message` differs from its default. */
function isSetCode(field, owner, objectCode = 'message') {
  const value = `${objectCode}.${field.name}`
  const fallback = defaultOf(field, owner)
  if (fallback === 'null') return `(${value} ?? null) !== null`
  if (field.isList || field.type === 'bytes' || field.type === 'records') {
    return field.nullable ? `(${value} === null || (${value}?.length ?? 0) > 0)` : `(${value}?.length ?? 0) > 0`
  }
  if (field.type !== 'struct') return `(${value} ?? ${fallback}) !== ${fallback}`
  const path = owner.path + field.name[0].toUpperCase() + field.name.slice(1)
  return `(${field.fields.map((each) => isSetCode(each, { path }, `${objectCode}.${field.name}?`)).join(' || ')})`
}

function writeCode(field, owner, value, isTagged = false) {
  const { type, isList, nullable } = field
  const structWriter = `write${owner.path}${field.name[0].toUpperCase()}${field.name.slice(1)}`
  const itemWriter = type === 'struct' ? structWriter : `(each, _version, item) => each.${type}(item)`
  if (isList) return `writer.array(${value}, messageVersion, ${itemWriter})`
  if (type === 'struct') {
    return nullable && !isTagged
      ? `writer.struct(${value}, messageVersion, ${structWriter})`
      : `${structWriter}(writer, messageVersion, ${value})`
  }
  return `writer.${type === 'records' ? 'bytes' : type}(${value})`
}

function writeTags(tagged, owner) {
  const lines = []
  for (const field of tagged) {
    const test = versionTest(field.versions, owner.versions)
    const set = isSetCode(field, owner)
    lines.push(`  const ${presenceFlagName(field)} = ${test ? `${test} && ${set}` : set}`)
    if (test && !field.isIgnorable)
      lines.push(`  if (!(${test}) && ${set}) refuseField('${owner.path}', '${field.name}', messageVersion)`)
  }
  lines.push('  if (!writer.isFlexible) return')
  lines.push(`  writer.uvarint(${tagged.map((field) => `Number(${presenceFlagName(field)})`).join(' + ')})`)
  for (const field of tagged) {
    const write = writeCode(
      field,
      owner,
      field.nullable && field.type === 'struct' && !field.isList ? 'value ?? {}' : 'value',
      true,
    )
    const callback = write.includes('messageVersion') ? '(writer, messageVersion, value)' : '(writer, _version, value)'
    lines.push(
      `  if (${presenceFlagName(field)}) writer.tagged(${field.tag}, ${valueOrDefaultCode(field, owner)}, messageVersion, ${callback} => ${write})`,
    )
  }
  return lines
}

function presenceFlagName({ name }) {
  return `has${name[0].toUpperCase()}${name.slice(1)}`
}

function messageTypeCode({ name, versions, flexible }) {
  const range = (each) => (each === null ? 'null' : `[${each.join(', ')}]`)
  return `{ name: '${name}', versions: ${range(versions)}, flexible: ${range(flexible)}, read: read${name}, write: write${name} }`
}
