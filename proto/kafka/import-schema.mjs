/**
 * Generates schema/messages.txt from the message descriptions of a Kafka release: `node import-schema.mjs FOLDER
 * RELEASE`.
 *
 * FOLDER holds the `*.json` files of `common/message` in kafka-clients.jar and of the same directories in the jars of
 * the group, transaction and share coordinators. Only names, types, versions, tags and defaults are imported.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const [folder, release] = process.argv.slice(2)
if (release === undefined) throw new Error('usage: node import-schema.mjs FOLDER RELEASE')

const HEAD = `# Messages of Apache Kafka ${release}: names, types and versions. Made by import-schema.mjs; do not edit.
# KIND [API KEY] NAME VERSIONS [flexible VERSIONS], then a field a line: NAME TYPE [VERSIONS] [nullable [VERSIONS]] [tag N] [default VALUE]
# [ignorable]. Without versions a field is in all of them. Ignorable: may be left out silently where a version does not have it.
`
const KINDS = ['request', 'response', 'data', 'coordinator-key', 'coordinator-value']
const messages = readdirSync(folder)
  .filter((name) => name.endsWith('.json'))
  .map((name) => JSON.parse(withoutComments(readFileSync(join(folder, name), 'utf8'))))
  .filter(({ type, validVersions }) => KINDS.includes(type) && validVersions !== 'none')
  .sort((a, b) => KINDS.indexOf(a.type) - KINDS.indexOf(b.type) || a.apiKey - b.apiKey || (a.name < b.name ? -1 : 1))
const output = join(dirname(fileURLToPath(import.meta.url)), 'schema', 'messages.txt')
writeFileSync(output, HEAD + messages.map(describeMessage).join(''))

function withoutComments(text) {
  return text.replace(/"(?:[^"\\]|\\.)*"|\/\/.*/g, (match) => (match.startsWith('"') ? match : ''))
}

function describeMessage({ apiKey, type, name, validVersions, flexibleVersions, fields, commonStructs = [] }) {
  const valid = rangeOf(validVersions)
  const flexible = clip(rangeOf(flexibleVersions ?? 'none'), valid)
  const structs = new Map(commonStructs.map((struct) => [struct.name, struct.fields]))
  const head = [
    type.replace('coordinator-', ''),
    ...(apiKey === undefined ? [] : [apiKey]),
    name,
    textOf(valid),
    ...(flexible === null ? [] : ['flexible', textOf(flexible)]),
  ]
  return `\n${head.join(' ')}\n${describeFields(fields, valid, structs, '  ')}`
}

function describeFields(fields, valid, structs, indent) {
  return fields.map((field) => describeField(field, valid, structs, indent)).join('')
}

function describeField(field, valid, structs, indent) {
  const versions = clip(rangeOf(field.versions ?? field.taggedVersions), valid)
  if (versions === null) return ''
  const [, list, type] = /^(\[\])?(.*)$/.exec(field.type)
  const isStruct = /^[A-Z]/.test(type)
  const words = [field.name[0].toLowerCase() + field.name.slice(1), `${list ?? ''}${isStruct ? 'struct' : type}`]
  if (textOf(versions) !== textOf(valid)) words.push(textOf(versions))
  const nullable = clip(rangeOf(field.nullableVersions ?? 'none'), versions)
  if (nullable !== null) words.push('nullable')
  if (nullable !== null && textOf(nullable) !== textOf(versions)) words.push(textOf(nullable))
  if (field.tag !== undefined) {
    if (textOf(clip(rangeOf(field.taggedVersions), versions)) !== textOf(versions)) {
      throw new Error(`${field.name} is tagged in some of its versions only`)
    }
    words.push('tag', field.tag)
  }
  if (field.default !== undefined && field.default !== '') words.push('default', String(field.default))
  if (field.ignorable) words.push('ignorable')
  const inner = isStruct ? describeFields(field.fields ?? structs.get(type), versions, structs, `${indent}  `) : ''
  return `${indent}${words.join(' ')}\n${inner}`
}

/** Parses a version range such as `0-3` or `2+` into `[first, last]`; null for `none`. */
function rangeOf(text) {
  if (text === 'none' || text === '') return null
  const [, first, open, last = first] = /^(\d+)(\+)?(?:-(\d+))?$/.exec(text)
  return [Number(first), open ? Number.POSITIVE_INFINITY : Number(last)]
}

/** Returns the intersection of two version ranges; null if it is empty. */
function clip(range, within) {
  if (range === null) return null
  const clipped = [Math.max(range[0], within[0]), Math.min(range[1], within[1])]
  return clipped[0] > clipped[1] ? null : clipped
}

function textOf([first, last]) {
  return first === last ? `${first}` : `${first}-${last}`
}
