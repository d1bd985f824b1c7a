/**
 * Converts a user's value to the representation of a type, for encoding. It accepts what to-native.ts returns and what
 * to-json.ts writes (parsed with `parseVerbatim`). Nothing is rounded to fit, and no unknown field is dropped.
 */
import { bufferOf, nearestName, shortText } from '@stratalog/proto'
import { isJsonObject, rawNumberText } from '@stratalog/proto/exact-json'
import { describeObject, fieldsOf, isPlainObject, strictJsonText } from '@stratalog/proto/input-values'
import { parseDate, parseTime, parseTimestamp } from '@stratalog/proto/time-text'
import { VALUE_DEPTH_MAX } from '../limits.ts'
import {
  type DataField,
  type DataObject,
  type DataType,
  type DataValue,
  membersOf,
  setOwn,
  typeCompiler,
  UnderlyingValue,
} from './data-type.ts'
import { DECIMAL_DIGITS_MAX, decimalText, parseDecimal, parseScaled, rescale } from './decimal-text.ts'
import { ValueError } from './value-error.ts'

const UNNAMED_TYPE = /^(?:boolean|int|long|float|double|bytes|string|array)$/
/** The names of records, enums and fixed types usually have a namespace or a capital letter. */
const NAMED_TYPE = /^[A-Z]|\./
const ADVICE = "; if this is Avro's JSON encoding of a nullable value, write the value without the"

type Convert = (input: unknown, depth: number) => DataValue
type CompileChild = (child: DataType) => Convert
type ScalarType = Exclude<DataType, { kind: 'json' | 'list' | 'map' | 'struct' | 'union' }>

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/
const NON_FINITE_NAMES: readonly unknown[] = ['NaN', 'Infinity', '-Infinity']
const MS_PER_DAY = 86_400_000
/** No other branch of a union can hold such a value. */
const TOO_DEEP = `the value is nested more than ${VALUE_DEPTH_MAX} levels deep`
/** An error quotes a value only if it has at most this many parts. */
const QUOTED_PARTS_MAX = 64

/**
 * The branches that fit each bare object of a union, during one call of `fromInput`. Without it, nested unions would
 * take exponential time, because each branch converts the same members again.
 */
const fittingBranches = new Map<Convert, Map<unknown, DataObject[]>>()

const converterOf = typeCompiler<Convert>((type, compileChild) => {
  const convert = withOtherForms(type, compile(type, compileChild), compileChild)
  return (input, depth) => {
    if (depth > VALUE_DEPTH_MAX) throw new ValueError(TOO_DEEP)
    try {
      return input === null || input === undefined ? null : convert(input, depth)
    } catch (error) {
      throw explainUnionWrapper(type, input, error)
    }
  }
})

/** Whether null and absent fields are allowed is left to the format's encoder. Errors: ValueError. */
export function fromInput(type: DataType, input: unknown): DataValue {
  try {
    return converterOf(type)(input, 0)
  } finally {
    if (fittingBranches.size > 0) fittingBranches.clear()
  }
}

function withOtherForms(
  { underlying, normalizeInput }: DataType,
  convert: Convert,
  compileChild: CompileChild,
): Convert {
  if (normalizeInput !== undefined) return (input, depth) => convert(normalizeInput(input), depth)
  if (underlying === undefined) return convert
  const convertUnderlying = compileChild(underlying)
  return (input, depth) => {
    try {
      return convert(input, depth)
    } catch (error) {
      const hasForm = underlying.kind === 'struct' ? isObject(input) : typeof input === 'string'
      if (!hasForm || !(error instanceof ValueError)) throw error
      return new UnderlyingValue(underlying, convertUnderlying(input, depth))
    }
  }
}

function compile(type: DataType, compileChild: CompileChild): Convert {
  switch (type.kind) {
    case 'list':
      return listConverter(compileChild(type.element))
    case 'map': {
      const convert = compileChild(type.value)
      return objectConverter(() => convert)
    }
    case 'struct':
      return structConverter(membersOf(type), compileChild)
    case 'union':
      return unionConverter(type.fields, compileChild)
    case 'json':
      return (input) => strictJsonText(input, true)
    default:
      return (input) => scalarOf(type, input) ?? fail(expectation(type), input)
  }
}

function listConverter(convert: Convert): Convert {
  return (input, depth) => {
    if (!Array.isArray(input)) fail('an array', input)
    return Array.from(input, (element, index) => convertMember(convert, index, element, depth + 1))
  }
}

function objectConverter(converterFor: (name: string) => Convert, isField?: (name: string) => boolean): Convert {
  return (input, depth) => {
    if (!isObject(input)) fail('an object', input)
    const result: Record<string, DataValue> = {}
    for (const [name, value] of fieldsOf(input, isField)) {
      if (!name.isWellFormed()) fail('a key of valid Unicode', name)
      if (value !== undefined) setOwn(result, name, convertMember(converterFor(name), name, value, depth + 1))
    }
    return result
  }
}

function structConverter(fields: readonly DataField[], compileChild: CompileChild): Convert {
  const converters = new Map(fields.map(({ name, type }) => [name, compileChild(type)]))
  const otherNames = new Map<string, string>()
  for (const { name, inputName = name } of fields) if (!converters.has(inputName)) otherNames.set(inputName, name)
  const converterFor = (name: string): Convert => {
    const convert = converters.get(otherNames.get(name) ?? name)
    if (convert !== undefined) return convert
    const nearest = nearestName(name, [...converters.keys()])
    throw new ValueError(`the schema has no such field${nearest === null ? '' : `; did you mean ${nearest}?`}`, [name])
  }
  const convertMembers = objectConverter(converterFor, (name) => converters.has(name))
  if (otherNames.size === 0) return convertMembers
  return (input, depth) => {
    const struct: Record<string, DataValue> = {}
    for (const [given, value] of Object.entries(convertMembers(input, depth) as DataObject)) {
      const name = otherNames.get(given) ?? given
      if (Object.hasOwn(struct, name)) throw new ValueError(`the field ${name} is given twice`, [given])
      setOwn(struct, name, value)
    }
    return struct
  }
}

/** Accepts `{"branch": value}`, and a bare value if only one branch fits it. */
function unionConverter(fields: readonly DataField[], compileChild: CompileChild): Convert {
  const converters = new Map(fields.map(({ name, type }) => [name, compileChild(type)]))
  const expected = `an object that names one of the union's branches: ${[...converters.keys()].join(', ')}`
  const floatNames = fields
    .filter(({ type }) => type.kind === 'float' || type.kind === 'double')
    .map(({ name }) => name)
  const convertUnion: Convert = (input, depth) => {
    const [name, ...otherNames] = isObject(input) ? Object.keys(input) : []
    const named = name !== undefined && otherNames.length === 0 ? converters.get(name) : undefined
    if (named !== undefined) return { [name!]: convertMember(named, name!, (input as DataObject)[name!], depth) }
    const known = fittingBranches.get(convertUnion) ?? new Map<unknown, DataObject[]>()
    const fitting = known.get(input) ?? tryBranches(converters, input, depth)
    if (typeof input === 'object') fittingBranches.set(convertUnion, known.set(input, fitting))
    // Numbers, times and bytes also accept strings, but a string is meant as a string if there is such a branch.
    const asString = typeof input === 'string' ? fitting.find((each) => 'string' in each) : undefined
    // A bigint is rounded only if no branch holds it exactly.
    const exact = typeof input === 'bigint' ? fitting.filter((each) => !floatNames.some((name) => name in each)) : []
    const candidates = exact.length > 0 ? exact : fitting
    return asString ?? (candidates.length === 1 ? candidates[0] : fail(expected, input))
  }
  return convertUnion
}

function tryBranches(converters: ReadonlyMap<string, Convert>, input: unknown, depth: number): DataObject[] {
  return [...converters].flatMap(([branch, convert]) => {
    try {
      return [{ [branch]: convert(input, depth) }]
    } catch (error) {
      if (error instanceof ValueError && !error.reason.startsWith(TOO_DEEP)) return []
      throw error
    }
  })
}

function convertMember(convert: Convert, step: string | number, input: unknown, depth: number): DataValue {
  try {
    return convert(input, depth)
  } catch (error) {
    throw ValueError.within(step, error)
  }
}

/** Returns null if the input does not fit. */
function scalarOf(type: ScalarType, input: unknown): DataValue {
  switch (type.kind) {
    case 'boolean':
      return typeof input === 'boolean' ? input : null
    case 'int32':
      return typeof input === 'string' ? null : int32Of(input)
    case 'int64':
      return int64Of(input)
    case 'float':
    case 'double':
      return floatOf(input, type.kind)
    case 'string':
      return typeof input === 'string' && input.isWellFormed() ? input : null
    case 'binary':
      return bytesOf(input)
    case 'decimal': {
      const unscaled = parseDecimal(numberTextOf(input), type.scale)
      return unscaled !== null && String(unscaled).replace('-', '').length <= type.precision ? unscaled : null
    }
    case 'number':
      return parseDecimal(numberTextOf(input), DECIMAL_DIGITS_MAX) === null ? null : plainDigits(numberTextOf(input))
    case 'date':
      if (input instanceof Date) return int32Of(input.getTime() / MS_PER_DAY)
      return typeof input === 'string' ? parseDate(input) : int32Of(input)
    case 'time':
      return typeof input === 'string' ? parseTime(input, type.digits) : int64Of(input)
    case 'timestamp': {
      // The range is left to the format, because Protobuf's exceeds 64 bits of nanoseconds.
      if (typeof input === 'string') return parseTimestamp(input, type.digits, type.isLocal)
      if (!(input instanceof Date)) return int64Of(input)
      if (type.isLocal || Number.isNaN(input.getTime())) return null
      return rescale(BigInt(input.getTime()), 3, type.digits)
    }
  }
}

function expectation(type: ScalarType): string {
  switch (type.kind) {
    case 'boolean':
      return 'a boolean'
    case 'int32':
      return 'a 32-bit integer'
    case 'int64':
      return 'a 64-bit integer (above 2^53: a bigint or a string)'
    case 'float':
    case 'double':
      return `a number in the range of a ${type.kind}`
    case 'string':
      return 'a string of valid Unicode'
    case 'binary':
      return 'bytes or a base64 string'
    case 'decimal':
      return `a decimal with at most ${type.precision} digits, ${type.scale} of them after the point`
    case 'number':
      return `a number of at most ${DECIMAL_DIGITS_MAX} digits`
    case 'date':
      return 'a date such as 2026-01-31'
    case 'time':
      return `a time such as 23:59:00, with at most ${type.digits} fractional digits`
    case 'timestamp':
      return `a timestamp such as 2026-01-31T23:59:00${type.isLocal ? '' : 'Z'}, with at most ${type.digits} fractional digits`
  }
}

/** Returns the exact text of a number; empty if the input is not one, or is an integer that has already lost digits. */
function numberTextOf(input: unknown): string {
  if (typeof input === 'number') return Math.abs(input) <= Number.MAX_SAFE_INTEGER ? String(input) : ''
  return typeof input === 'string' || typeof input === 'bigint' ? String(input) : (rawNumberText(input) ?? '')
}

function plainDigits(text: string): string {
  const { unscaled, scale } = parseScaled(text)
  return decimalText(unscaled, scale)
}

function int64Of(input: unknown): bigint | null {
  if (Number.isSafeInteger(input)) return BigInt(input as number)
  const integer = typeof input === 'bigint' ? input : parseDecimal(numberTextOf(input), 0)
  return integer !== null && BigInt.asIntN(64, integer) === integer ? integer : null
}

function int32Of(input: unknown): number | null {
  const integer = typeof input === 'number' ? input : Number(int64Of(input) ?? Number.NaN)
  return (integer | 0) === integer ? integer | 0 : null
}

function floatOf(input: unknown, kind: 'float' | 'double'): number | null {
  if (NON_FINITE_NAMES.includes(input) || (typeof input === 'number' && !Number.isFinite(input))) return Number(input)
  const number = Number(
    typeof input === 'number' || typeof input === 'bigint' ? input : (rawNumberText(input) ?? Number.NaN),
  )
  const stored = kind === 'float' ? Math.fround(number) : number
  return Number.isFinite(stored) ? stored : null
}

function bytesOf(input: unknown): Buffer | null {
  if (input instanceof Uint8Array) return bufferOf(input)
  return typeof input === 'string' && input.length % 4 === 0 && BASE64.test(input) ? Buffer.from(input, 'base64') : null
}

function isObject(input: unknown): input is object {
  if (typeof input !== 'object' || input === null || rawNumberText(input) !== null) return false
  return !Array.isArray(input) && !(input instanceof Date) && !(input instanceof Uint8Array)
}

function fail(expected: string, input: unknown): never {
  throw new ValueError(`expected ${expected}, got ${shortText(describeInput(input), 60)}`)
}

function describeInput(input: unknown): string {
  if (typeof input === 'bigint' || typeof input === 'number') return String(input)
  if (isObject(input) && !isPlainObject(input)) return describeObject(input)
  const parts = [input]
  for (let index = 0; index < parts.length; index++) {
    const part = parts[index]
    if (Array.isArray(part) || isObject(part)) parts.push(...Object.values(part).slice(0, QUOTED_PARTS_MAX))
    if (parts.length > QUOTED_PARTS_MAX) return Array.isArray(input) ? 'an array' : 'an object'
  }
  try {
    return strictJsonText(input, true)
  } catch {
    return typeof input === 'object' && input !== null ? describeObject(input) : typeof input
  }
}

/** Adds advice to the error for an input that looks wrapped, and returns any other error unchanged. */
function explainUnionWrapper(type: DataType, input: unknown, error: unknown): unknown {
  if (!(error instanceof ValueError) || !isJsonObject(input) || error.reason.includes(ADVICE)) return error
  const [name, otherName] = Object.keys(input)
  if (name === undefined || otherName !== undefined || !isWrapper(type, name, input[name])) return error
  return new ValueError(`${error.reason}${ADVICE} {${JSON.stringify(shortText(name, 60))}: ...} around it`, error.path)
}

/** Recognizes Avro's JSON encoding of a nullable value, such as `{"string": "w"}`. */
function isWrapper(type: DataType, name: string, member: unknown): boolean {
  switch (type.kind) {
    case 'json':
    case 'union':
      return false
    case 'map':
      return name === 'map' && isJsonObject(member)
    case 'struct':
      return NAMED_TYPE.test(name) && isJsonObject(member) && !type.fields.some((field) => field.name === name)
    default:
      return UNNAMED_TYPE.test(name) || NAMED_TYPE.test(name)
  }
}
