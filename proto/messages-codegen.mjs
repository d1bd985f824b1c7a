/**
 * Renders generated/messages.js, its declarations, and the method tables of the services from the .proto files.
 *
 * The encoders and decoders are those of pbjs, rewritten so that a decoded message is a plain object that has every
 * field as an own property. A field that was not sent has its default: zero, false, empty, or null for a message, an
 * `optional` field and a member of a `oneof`. int64 fields are plain numbers. Decoders count what they read against
 * `decodeLimits`.
 */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import protobuf from 'protobufjs'

const PBJS = fileURLToPath(new URL('node_modules/protobufjs-cli/bin/pbjs', import.meta.url))
// Unused methods and comments are left out, because every process keeps the script in memory.
const OMITTED = ['service', 'delimited', 'verify', 'typeurl', 'convert', 'create', 'comments']

const HELPERS = `const $noBytes = $util.newBuffer([]);
const $number = (value) => (typeof value === "number" ? value : value.toNumber());
const $numbers = (_, values) => { for (let i = 0; i < values.length; i++) values[i] = $number(values[i]) };
const $text = (value) => (typeof value === "string" ? value.toWellFormed() : value);
export const decodeLimits = { fieldsLeft: Infinity, entriesLeft: Infinity };
const $overLimit = () => { throw $RangeError("the message exceeds a limit") };
const $field = () => { if (--decodeLimits.fieldsLeft < 0) $overLimit() };
const $entry = () => { if (--decodeLimits.entriesLeft < 0) $overLimit() };
const $packed = (reader) => {
const { buf, pos } = reader, end = Math.min(reader.uint32() + reader.pos, reader.len);
if (decodeLimits.entriesLeft < Infinity) for (let at = reader.pos; at < end; at++) if (buf[at] < 128) $entry();
reader.pos = pos;
};
`
const LIMITS_DECLARATION = `/** What the decoders may still read before they throw. Set it only around a synchronous \`decode\`. */
export const decodeLimits: { fieldsLeft: number; entriesLeft: number }`

/** The TypeScript type and the default of each scalar type that is not a number. */
const SCALARS = {
  string: { type: 'string', zero: '""' },
  bool: { type: 'boolean', zero: 'false' },
  bytes: { type: 'Uint8Array', zero: '$noBytes' },
}

const SERVICE_IMPORTS = [
  "import { grpc, stratalog } from '../../generated/messages.js'",
  "import { encodedRecordsCodec } from '../rpc/encoded-records.ts'",
  "import { defineMethod } from '../rpc/method.ts'",
  "import { gatherFetchResponse, gatherProduceRequest } from '../rpc/payload-codec.ts'\n",
]
/** The methods that carry records have their own encoders, which avoid copies and long pauses. */
const CUSTOM_ENCODERS = {
  ProduceStream: { option: 'gatherRequest: gatherProduceRequest' },
  FetchStream: { option: 'gatherResponse: gatherFetchResponse' },
  FetchRecords: { response: 'encodedRecordsCodec' },
}

export function loadSchema(directory, files) {
  const root = new protobuf.Root()
  root.resolvePath = (origin, target) => (origin ? join(directory, target) : target)
  return root.loadSync(files, { alternateCommentMode: true }).resolveAll()
}

/** Each service becomes a table of its methods, such as `AdminService.createTopic`. */
export function renderServices(root) {
  const tables = ['stratalog.v1', 'grpc.health.v1']
    .flatMap((name) => root.lookup(name).nestedArray)
    .filter((each) => each instanceof protobuf.Service)
    .map(
      ({ name, methodsArray }) => `export const ${name}Service = {\n${methodsArray.map(entryOf).join('')}} as const\n`,
    )
  return [...SERVICE_IMPORTS, ...tables].join('\n')
}

function entryOf(method) {
  const { name, parent, resolvedRequestType, resolvedResponseType } = method
  const { option, response = resolvedResponseType.fullName.slice(1) } = CUSTOM_ENCODERS[name] ?? {}
  const streams = ['requestStream', 'responseStream'].filter((side) => method[side]).map((side) => `${side}: true`)
  const options = option ? [...streams, option] : streams
  const values = [`'/${parent.fullName.slice(1)}/${name}'`, resolvedRequestType.fullName.slice(1), response]
  if (options.length > 0) values.push(`{ ${options.join(', ')} }`)
  return `  ${name[0].toLowerCase()}${name.slice(1)}: defineMethod(${values.join(', ')}),\n`
}

export function renderMessages(root, directory, files) {
  const flags = ['-t', 'static-module', '-w', 'esm', '-p', directory, '--force-number']
  const script = execFileSync(process.execPath, [PBJS, ...flags, ...OMITTED.map((name) => `--no-${name}`), ...files], {
    encoding: 'utf8',
    maxBuffer: Number.POSITIVE_INFINITY,
  }).replace(/\n\s+/g, '\n')
  const plain = withPlainMessages(withoutUnknownFields(script), root)
  const rewritten = withWellFormedStrings(int64AsNumber(withDecodeLimits(plain)))
  const declarations = root.nestedArray.flatMap((each) => declarationOf(each, 'export '))
  return {
    // pbjs registers the root for the whole process, where another version of this package would overwrite it.
    script: rewrite(rewritten, /^const \$root = .*/m, () => `${HELPERS}const $root = {};`),
    types: [
      "import type { Reader, Writer } from 'protobufjs/minimal.js'",
      '',
      LIMITS_DECLARATION,
      ...declarations,
      '',
    ].join('\n'),
  }
}

/** Like `replace`, but fails without a match, which means that the output of pbjs has changed. */
function rewrite(text, pattern, replacement) {
  if (text.search(pattern) < 0) throw new Error(`the output of pbjs does not match ${pattern}`)
  return text.replace(pattern, replacement)
}

/** Removes the code that keeps unknown fields, which protobufjs runs only if a process-wide option is changed. */
function withoutUnknownFields(script) {
  const encoders = rewrite(script, /^if \(message\.\$unknowns != null.*\n.*\n.*\n/gm, '')
  return rewrite(encoders, /^let start = reader\.pos;\n|^if \(!reader\.discardUnknown\) \{\n.*\n.*\n\}\n/gm, '')
}

/** Replaces each message class with an object that holds `create`, `encode` and `decode`. */
function withPlainMessages(script, root) {
  const messageClass = /^const (\w+) = function \(properties\) \{\n[\s\S]*?^(\1\.encode = [\s\S]*?^return message;)$/gm
  const construction = /new \$root\.([\w.]+)\(\)/
  const plain = rewrite(script, messageClass, (_, name, codec) => {
    const type = root.lookupType(construction.exec(codec)[1])
    const defaults = type.fieldsArray.map((field) => `${field.name}: ${defaultOf(field)}`)
    const copies = type.fieldsArray.map((field) => `${field.name}: ${copyOf(field)}`)
    return [
      `const ${name} = {};`,
      `${name}.create = (properties) => ({ ${copies.join(', ')} });`,
      withExclusiveMembers(codec, type).replace(construction, () => `{ ${defaults.join(', ')} }`),
    ].join('\n')
  })
  // pbjs deletes a field that arrives with its default value.
  const conditionalStore = /^if \(.*?value = (reader\.\w+\(\)).*\n(message\.\w+) = value;\nelse\ndelete \2;$/gm
  return rewrite(plain, conditionalStore, '$2 = $1;')
}

/** Makes the decoder of a `oneof` member clear the other members, where pbjs would call a setter of the class. */
function withExclusiveMembers(codec, type) {
  return codec.replace(/^message\.(\w+) = "(\w+)";\n/gm, (_, oneof, member) => {
    const others = type.oneofs[oneof].oneof.filter((name) => name !== member)
    return others.length === 0 ? '' : `${others.map((name) => `message.${name} = `).join('')}null;\n`
  })
}

/** Makes the decoders count each field, and each entry of a list or map before they allocate it. */
function withDecodeLimits(script) {
  const fields = rewrite(script, /^let tag = reader\.tag\(\);$/gm, '$field();\n$&')
  const entries = rewrite(fields, /^message\.\w+(?:\.push\(|\[key\] = )/gm, '$entry(), $&')
  return rewrite(entries, /^reader\.\w+s\(message\.\w+\);$/gm, '$packed(reader);\n$&')
}

/**
 * Makes int64 fields plain numbers. protobufjs returns `Long` if the optional package `long` is installed, and
 * disabling that would affect every other user of protobufjs in the process. So each read is wrapped instead.
 */
function int64AsNumber(script) {
  const scalars = rewrite(script, /reader\.(?:u?int64|sint64|s?fixed64)\(\)/g, '$number($&)')
  return rewrite(scalars, /reader\.(?:u?int64|sint64|s?fixed64)s\(([\w.]+)\)/g, '$numbers($&, $1)')
}

/**
 * Replaces lone surrogates in the strings that are written. protobufjs does that only for long strings. It writes short
 * ones as invalid UTF-8, for which the receiver rejects the whole message.
 */
function withWellFormedStrings(script) {
  return rewrite(script, /\.string\(([^()]+)\)/g, '.string($text($1))')
}

function isMessage(field) {
  return field.resolvedType instanceof protobuf.Type
}

/** Whether the field tells "not sent" from its default. protobufjs puts an `optional` field into a `oneof`. */
function isNullable(field) {
  return !field.map && !field.repeated && (isMessage(field) || Boolean(field.partOf))
}

function defaultOf(field) {
  if (field.map) return '{}'
  if (field.repeated) return '[]'
  return isNullable(field) ? 'null' : (SCALARS[field.type]?.zero ?? '0')
}

/** The expression with which `create` takes a field from its argument. */
function copyOf(field) {
  const given = `properties?.${field.name}`
  if (!isMessage(field)) return `${given} ?? ${defaultOf(field)}`
  if (field.map) throw new Error(`${field.fullName}: maps of messages are not supported`)
  const create = `$root${field.resolvedType.fullName}.create`
  return field.repeated ? `${given}?.map(${create}) ?? []` : `${given} ? ${create}(properties.${field.name}) : null`
}

/** The lines that declare a package, a message or an enum. Services have their own file. */
function declarationOf(object, prefix = '') {
  if (object instanceof protobuf.Service) return []
  if (object instanceof protobuf.Enum) {
    const members = Object.entries(object.values).map(([name, number]) => `${name} = ${number},`)
    return block(`enum ${object.name}`, members)
  }
  const nested = object.nestedArray.flatMap((each) => declarationOf(each))
  if (!(object instanceof protobuf.Type)) return block(`${prefix}namespace ${object.name}`, nested)
  const { name, fieldsArray: fields } = object
  const received = fields.flatMap((field) => [
    ...commentOf(field),
    `${field.name}: ${typeOf(field, '')}${isNullable(field) ? ' | null' : ''}`,
  ])
  const sent = fields.map((field) => `${field.name}?: ${typeOf(field, '.$Properties')} | null`)
  return [
    ...commentOf(object),
    ...block(`interface ${name}`, received),
    ...block(`namespace ${name}`, [
      ...block('interface $Properties', sent),
      `function create(properties?: $Properties): ${name}`,
      'function encode(message: $Properties, writer?: Writer): Writer',
      `function decode(reader: Reader | Uint8Array, length?: number): ${name}`,
      ...nested,
    ]),
  ]
}

function typeOf(field, messageSuffix) {
  const named = field.resolvedType?.fullName.slice(1).concat(isMessage(field) ? messageSuffix : '')
  const element = named ?? SCALARS[field.type]?.type ?? 'number'
  if (field.map) return `{ [key: string]: ${element} }`
  return field.repeated ? `${element}[]` : element
}

function commentOf({ comment }) {
  return comment ? [`/** ${comment.replace(/\s*\n\s*/g, ' ').replaceAll('*/', '*\\/')} */`] : []
}

function block(head, lines) {
  return [`${head} {`, ...lines.map((line) => `  ${line}`), '}']
}
