/**
 * A small interpreter of schema/messages.txt. It generates and encodes random messages, as a reference for the
 * generated code.
 */
import { readFileSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import { NO_UUID } from '../wire/message-type.ts'

type Range = readonly [number, number]
type Struct = { readonly [field: string]: unknown }

/** A field of a message. `nullable` holds the versions in which it may be null. */
interface Field {
  readonly name: string
  readonly type: string
  readonly isList: boolean
  readonly versions: Range
  readonly nullable: Range | null
  readonly tag: number | null
  readonly default: string | null
  readonly fields: Field[]
}

export interface Schema {
  readonly name: string
  readonly versions: Range
  readonly flexible: Range | null
  readonly fields: Field[]
}

/** Returns a random integer from 0 up to, but not including, the limit. */
export type Random = (limit: number) => number

interface EncodingStyle {
  readonly version: number
  readonly isFlexible: boolean
}

const MESSAGE_LINE = /^\S+ (?:\d+ )?(\S+) ([\d-]+)(?: flexible ([\d-]+))?$/
const FIELD_LINE =
  /^( +)(\S+) (\[\])?([a-z]\w*)(?: (\d[\d-]*))?( nullable(?: (\d[\d-]*))?)?(?: tag (\d+))?(?: default (\S+))?(?: ignorable)?$/
const INTEGER_BYTES: Readonly<Record<string, number>> = { int8: 1, int16: 2, uint16: 2, int32: 4, uint32: 4, int64: 8 }
const TEXTS = ['', 'a', 'orders', 'Grüße 🙂', 'x'.repeat(126), 'y'.repeat(127), 'z'.repeat(300)]
const HUGE_INTEGERS = [
  2 ** 31,
  2 ** 53 - 1,
  1 - 2 ** 53,
  -(2 ** 32),
  Number.POSITIVE_INFINITY,
  Number.NEGATIVE_INFINITY,
]
/** Lengths of random byte fields, both below and above the size up to which KafkaWriter copies bytes. */
const BYTE_COUNTS = [0, 1, 200, 3000]
const ITEM_COUNT_MAX_EXCLUSIVE = 4

export function readSchemas(): Schema[] {
  const text = readFileSync(new URL('../../schema/messages.txt', import.meta.url), 'utf8')
  const schemas: Schema[] = []
  let enclosing: { readonly versions: Range; readonly fields: Field[] }[] = []
  for (const line of text.split('\n').filter((each) => /^[^#]/.test(each))) {
    const head = MESSAGE_LINE.exec(line)
    if (head !== null) {
      const [, name = '', versions = '', flexible] = head
      const schema = { name, versions: rangeOf(versions), flexible: flexible ? rangeOf(flexible) : null, fields: [] }
      schemas.push(schema)
      enclosing = [schema]
      continue
    }
    const [, indent = '', name = '', list, type = '', versions, nullable, nullableVersions, tag, value] =
      FIELD_LINE.exec(line) ?? []
    const parent = enclosing[indent.length / 2 - 1]
    if (parent === undefined) throw new Error(`cannot parse: ${line}`)
    const fieldVersions = versions === undefined ? parent.versions : rangeOf(versions)
    const field = {
      name,
      type,
      isList: list !== undefined,
      versions: fieldVersions,
      fields: [],
      nullable:
        nullable === undefined ? null : nullableVersions === undefined ? fieldVersions : rangeOf(nullableVersions),
      tag: tag === undefined ? null : Number(tag),
      default: value ?? null,
    }
    parent.fields.push(field)
    enclosing[indent.length / 2] = field
  }
  return schemas
}

/** Generates a random message. Fields that the version lacks get their defaults, as they do when it is decoded. */
export function randomMessage(fields: readonly Field[], version: number, random: Random): Struct {
  const valueFor = (field: Field) =>
    isWithin(field.versions, version) ? randomValue(field, version, random) : defaultOf(field)
  return Object.fromEntries(fields.map((field) => [field.name, valueFor(field)]))
}

/** @param unknownTag if given, each structure ends with an unknown tagged field that contains these bytes. */
export function encodeMessage(
  { fields, flexible }: Schema,
  version: number,
  message: Struct,
  unknownTag?: Buffer,
): Buffer {
  const style = { version, isFlexible: flexible !== null && isWithin(flexible, version) }
  return encodeStruct(fields, message, style, unknownTag)
}

/** Finds arrays whose items can be encoded in zero bytes, for which a reader could not bound the item count. */
export function findZeroSizeItems({ fields, flexible, versions }: Schema): string[] {
  const found: string[] = []
  const visit = (all: readonly Field[], version: number): void => {
    for (const field of all.filter((each) => isWithin(each.versions, version))) {
      const inner = field.fields.filter(({ versions, tag }) => tag === null && isWithin(versions, version))
      if (field.isList && field.type === 'struct' && inner.length === 0) found.push(`${field.name} ${version}`)
      visit(field.fields, version)
    }
  }
  for (let version = versions[0]; version <= versions[1]; version++) {
    if (flexible === null || !isWithin(flexible, version)) visit(fields, version)
  }
  return found
}

function randomValue(field: Field, version: number, random: Random): unknown {
  if (field.nullable !== null && isWithin(field.nullable, version) && random(4) === 0) return null
  if (!field.isList) return randomItem(field, version, random)
  return Array.from({ length: random(ITEM_COUNT_MAX_EXCLUSIVE) }, () => randomItem(field, version, random))
}

function randomItem({ type, fields }: Field, version: number, random: Random): unknown {
  const oneOf = <Item>(items: readonly Item[]): Item => items[random(items.length)] as Item
  const size = INTEGER_BYTES[type]
  if (size !== undefined) {
    if (size === 8 && random(3) === 0) return oneOf(HUGE_INTEGERS)
    const value = random(2 ** Math.min(8 * size, 48))
    return type.startsWith('u') ? value : value - 2 ** (Math.min(8 * size, 48) - 1)
  }
  if (type === 'struct') return randomMessage(fields, version, random)
  if (type === 'bool') return random(2) === 1
  if (type === 'float64') return random(1000) / 8
  if (type === 'string') return oneOf(TEXTS)
  const bytes = Buffer.from(Array.from({ length: type === 'uuid' ? 16 : oneOf(BYTE_COUNTS) }, () => random(256)))
  return type === 'uuid' ? bytes.toString('hex') : bytes
}

function defaultOf({ type, isList, default: value, fields }: Field): unknown {
  if (value === 'null') return null
  if (isList) return []
  if (type === 'struct') return Object.fromEntries(fields.map((each) => [each.name, defaultOf(each)]))
  if (type === 'string') return value ?? ''
  if (type === 'uuid') return NO_UUID
  if (type === 'bool') return value === 'true'
  if (type === 'bytes' || type === 'records') return Buffer.alloc(0)
  return value === '9223372036854775807' ? Number.POSITIVE_INFINITY : Number(value ?? 0)
}

function encodeStruct(fields: readonly Field[], struct: Struct, style: EncodingStyle, unknownTag?: Buffer): Buffer {
  const present = fields.filter(({ versions }) => isWithin(versions, style.version))
  const encode = (field: Field) => encodeValue(field, struct[field.name], style, unknownTag)
  const untagged = present.filter(({ tag }) => tag === null).map(encode)
  if (!style.isFlexible) return Buffer.concat(untagged)
  const tagged = present
    .filter((field) => field.tag !== null && !isDeepStrictEqual(struct[field.name], defaultOf(field)))
    .sort((a, b) => Number(a.tag) - Number(b.tag))
    .map((field) => [Number(field.tag), encode(field)] as const)
  if (unknownTag !== undefined) tagged.push([10_000, unknownTag])
  const tags = tagged.flatMap(([tag, bytes]) => [uvarint(tag), uvarint(bytes.length), bytes])
  return Buffer.concat([...untagged, uvarint(tagged.length), ...tags])
}

function encodeValue(field: Field, value: unknown, style: EncodingStyle, unknownTag?: Buffer): Buffer {
  const { isFlexible } = style
  const encodeLength = (length: number, size: 2 | 4) => (isFlexible ? uvarint(length + 1) : encodeInteger(length, size))
  if (field.isList) {
    if (value === null) return encodeLength(-1, 4)
    const items = value as readonly unknown[]
    const item = { ...field, isList: false, nullable: null }
    return Buffer.concat([
      encodeLength(items.length, 4),
      ...items.map((each) => encodeValue(item, each, style, unknownTag)),
    ])
  }
  if (field.type === 'struct') {
    const nullMarker = field.nullable === null || field.tag !== null ? [] : [encodeInteger(value === null ? -1 : 1, 1)]
    return Buffer.concat(
      value === null ? nullMarker : [...nullMarker, encodeStruct(field.fields, value as Struct, style, unknownTag)],
    )
  }
  if (field.type === 'string') {
    const bytes = Buffer.from(String(value))
    return value === null ? encodeLength(-1, 2) : Buffer.concat([encodeLength(bytes.length, 2), bytes])
  }
  if (field.type === 'bytes' || field.type === 'records') {
    return value === null
      ? encodeLength(-1, 4)
      : Buffer.concat([encodeLength((value as Buffer).length, 4), value as Buffer])
  }
  return encodeFixed(field.type, value)
}

function encodeFixed(type: string, value: unknown): Buffer {
  if (type === 'uuid') return Buffer.from(String(value), 'hex')
  if (type === 'bool') return Buffer.of(value ? 1 : 0)
  if (type !== 'float64') return encodeInteger(Number(value), INTEGER_BYTES[type] as number)
  const bytes = Buffer.alloc(8)
  bytes.writeDoubleBE(Number(value))
  return bytes
}

/** Encodes an integer of `size` bytes in big-endian two's complement. */
function encodeInteger(value: number, size: number): Buffer {
  const limit = 2n ** 63n
  const exact = Number.isFinite(value) ? BigInt(value) : value > 0 ? limit - 1n : -limit
  return Buffer.from(
    BigInt.asUintN(8 * size, exact)
      .toString(16)
      .padStart(2 * size, '0'),
    'hex',
  )
}

function uvarint(value: number): Buffer {
  return value < 128
    ? Buffer.of(value)
    : Buffer.concat([Buffer.of(128 + (value % 128)), uvarint(Math.floor(value / 128))])
}

function rangeOf(text: string): Range {
  const [first, last] = text.split('-').map(Number)
  return [Number(first), last ?? Number(first)]
}

function isWithin([first, last]: Range, version: number): boolean {
  return version >= first && version <= last
}
