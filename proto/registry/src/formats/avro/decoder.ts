/**
 * Decodes a writer's payloads as values of a reader's schema, which may be the same schema. A mismatch between the two
 * fails only the payloads that contain the mismatched type.
 */
import { shortText } from '@stratalog/proto'
import { type DataValue, scaleOf, setOwn, UnderlyingValue } from '../../values/data-type.ts'
import { parseDecimal, rescale } from '../../values/decimal-text.ts'
import { ValueError } from '../../values/value-error.ts'
import {
  type AvroField,
  type AvroType,
  bareBranch,
  branchName,
  type CollectionType,
  describeType,
  type EnumType,
  isNamed,
  type NamedType,
  type RecordType,
  type UnionType,
} from './avro-type.ts'
import type { Defaults } from './defaults.ts'
import { logicalTypeOf } from './logical-types.ts'
import { kindsMatch, matchingBranches, matchingFields, namesMatch } from './matching.ts'
import { PayloadReader } from './payload-reader.ts'

/** Generated code keeps every field on the stack, which deeply nested wider records would overflow. */
const GENERATED_STEP_COUNT_MAX = 128

type Decode = (input: PayloadReader) => DataValue

interface FieldStep {
  /** The name for the path of an error. */
  readonly name: string
  readonly decode: Decode
  /** The index of the property that receives the value; null if the value is dropped. */
  readonly target: number | null
}

const PRIMITIVE_DECODERS: Partial<Record<AvroType['kind'], Decode>> = {
  null: () => null,
  boolean: (input) => input.boolean(),
  int: (input) => input.int(),
  long: (input) => input.long(),
  float: (input) => input.float(),
  double: (input) => input.double(),
  bytes: (input) => input.bytes(),
  string: (input) => input.string(),
}

/** @param defaults those of the reader's schema. */
export function payloadDecoder(
  reader: AvroType,
  writer: AvroType,
  defaults: Defaults,
): (payload: Buffer, isValidating?: boolean) => DataValue {
  const decode = new DecoderCompiler(defaults).compile(reader, writer)
  const isRaw = writer.kind === 'bytes'
  return (payload, isValidating = false) => {
    const input = new PayloadReader(payload, isRaw, isValidating)
    const value = decode(input)
    input.finish()
    return value
  }
}

/** Decodes one value within a payload. */
export function valueDecoder(type: AvroType, defaults: Defaults): Decode {
  return new DecoderCompiler(defaults).compile(type, type)
}

class DecoderCompiler {
  readonly #defaults: Defaults
  /** By reader, then writer. */
  readonly #named = new Map<NamedType, Map<NamedType, Decode>>()

  constructor(defaults: Defaults) {
    this.#defaults = defaults
  }

  compile(reader: AvroType, writer: AvroType): Decode {
    if (writer.kind === 'union') {
      const branches = writer.branches.map((branch) => this.compile(reader, branch))
      return (input) => branches[input.index(branches.length, 'union')]!(input)
    }
    if (reader.kind === 'union') return this.#branch(reader, writer)
    if (!kindsMatch(reader, writer)) return mismatch(reader, writer)
    if (isNamed(reader)) return this.#namedOnce(reader, writer as NamedType)
    if (reader.kind !== 'array' && reader.kind !== 'map') {
      return withLogicalType(reader, writer, primitiveDecoder(reader, writer))
    }
    const { element } = writer as CollectionType
    const decode = this.compile(reader.element, element)
    return reader.kind === 'array' ? arrayDecoder(decode, isZeroWidth(element)) : mapDecoder(decode)
  }

  #branch(reader: UnionType, writer: AvroType): Decode {
    const [branch] = matchingBranches(reader, writer)
    if (branch === undefined)
      return failing(`the reader's union has no branch for the writer's ${describeType(writer)}`)
    const decode = this.compile(branch, writer)
    if (branch.kind === 'null' || bareBranch(reader)) return decode
    const name = branchName(branch)
    return (input) => ({ [name]: decodeMember(decode, name, input) })
  }

  #namedOnce(reader: NamedType, writer: NamedType): Decode {
    const decoders = this.#named.get(reader) ?? new Map<NamedType, Decode>()
    if (!decoders.has(writer)) this.#named.set(reader, decoders.set(writer, this.#namedDecoder(reader, writer)))
    return decoders.get(writer)!
  }

  #namedDecoder(reader: NamedType, writer: NamedType): Decode {
    if (!namesMatch(reader, writer)) return mismatch(reader, writer)
    if (reader.kind === 'enum') return enumDecoder(reader, writer as EnumType)
    if (reader.kind === 'record') {
      // Compiling on first use supports recursive types, and skips those that no payload contains.
      let decode: Decode | undefined
      return withLogicalType(reader, writer, (input) => {
        decode ??= this.#record(reader, writer as RecordType)
        return decode(input)
      })
    }
    const { size } = reader
    if (writer.kind === 'fixed' && writer.size !== size) {
      return failing(`the reader's fixed size is ${size}, and the writer's is ${writer.size}`)
    }
    return withLogicalType(reader, writer, (input) => input.fixed(size))
  }

  #record(reader: RecordType, writer: RecordType): Decode {
    const targets = new Map<AvroField, number>()
    const defaultSteps: FieldStep[] = []
    const matches = matchingFields(reader, writer)
    reader.fields.forEach((field, target) => {
      const [source] = matches[target]!
      // As in Java Avro, an alias renames the writer's field, so another field of that name takes its default.
      const rival = source && targets.get(source)
      const isRenamed = source !== undefined && source.name !== field.name
      if (source !== undefined && (rival === undefined || isRenamed)) targets.set(source, target)
    })
    const filled = new Set(targets.values())
    reader.fields.forEach((field, target) => {
      if (!filled.has(target)) defaultSteps.push({ name: field.name, decode: () => this.#defaults.of(field), target })
    })
    const steps = writer.fields.map((source): FieldStep => {
      const target = targets.get(source) ?? null
      const { name, type } = target === null ? source : reader.fields[target]!
      return { name, decode: this.compile(type, source.type), target }
    })
    const properties = reader.fields.map(({ name }) => name)
    return recordDecoder(properties, [...steps, ...defaultSteps], zeroWidthCountOf(writer))
  }
}

/** The number of values without bytes that a record counts as. */
export function zeroWidthCountOf({ fields }: RecordType): number {
  return 1 + fields.filter(({ type }) => isZeroWidth(type)).length
}

/** Records are not included, because they count themselves. */
export function isZeroWidth(type: AvroType): boolean {
  return type.kind === 'null' || (type.kind === 'fixed' && type.size === 0)
}

function primitiveDecoder(reader: AvroType, writer: AvroType): Decode {
  if (reader.kind === writer.kind || reader.kind === 'string' || reader.kind === 'bytes') {
    return PRIMITIVE_DECODERS[reader.kind]!
  }
  const decode = PRIMITIVE_DECODERS[writer.kind]!
  if (reader.kind === 'long') return (input) => BigInt(decode(input) as number)
  return reader.kind === 'float' ? (input) => Math.fround(Number(decode(input))) : (input) => Number(decode(input))
}

/** Applies the reader's logical type. If the writer's has another scale or unit, the value is converted exactly. */
function withLogicalType(reader: AvroType, writer: AvroType, decode: Decode): Decode {
  const logical = logicalTypeOf(reader)
  if (logical === undefined) return decode
  const { type, base, fromBase } = logical
  const written = logicalTypeOf(writer)
  const toScale = scaleOf(type)
  const fromScale = written?.type.kind === type.kind ? scaleOf(written.type) : toScale
  if (fromScale === toScale) {
    if (type.kind !== 'decimal') return base.kind === 'int64' ? decode : (input) => fromBase(decode(input) as never)
    return (input) => {
      const value = fromBase(decode(input) as never)
      if (input.isValidating && typeof value !== 'bigint')
        fail(`expected a decimal with at most ${type.precision} digits`)
      return value
    }
  }
  return (input) => {
    const stored = written!.fromBase(decode(input) as never)
    const value =
      stored instanceof UnderlyingValue
        ? parseDecimal(String(stored.value), toScale)
        : rescale(stored as bigint, fromScale, toScale)
    if (value === null || (reader.kind === 'long' && BigInt.asIntN(64, value) !== value)) {
      throw new ValueError(`the value does not fit the reader's ${type.kind} with ${toScale} fractional digits`)
    }
    // Checks the precision of a decimal.
    logical.toBase(value)
    return value
  }
}

function enumDecoder(reader: EnumType, writer: EnumType): Decode {
  const known = new Set(reader.symbols)
  const symbols = writer.symbols.map((symbol) => (known.has(symbol) ? symbol : reader.default))
  return (input) => {
    const index = input.index(symbols.length, 'enum')
    return symbols[index] ?? fail(`the reader's ${describeType(reader)} has no symbol ${writer.symbols[index]}`)
  }
}

function arrayDecoder(decode: Decode, hasZeroWidthItems: boolean): Decode {
  return (input) => {
    input.enter()
    const items: DataValue[] = []
    for (let count = input.blockCount(); count > 0; count = input.blockCount()) {
      if (hasZeroWidthItems) input.countZeroWidth(count)
      for (; count > 0; count--) items.push(decodeMember(decode, items.length, input))
    }
    input.leave()
    return items
  }
}

function mapDecoder(decode: Decode): Decode {
  return (input) => {
    input.enter()
    const entries: Record<string, DataValue> = {}
    for (let count = input.blockCount(); count > 0; count = input.blockCount()) {
      for (; count > 0; count--) {
        const key = input.string()
        setOwn(entries, key, decodeMember(decode, key, input))
      }
    }
    input.leave()
    return entries
  }
}

function mismatch(reader: AvroType, writer: AvroType): Decode {
  return failing(`the reader's ${describeType(reader)} cannot read the writer's ${describeType(writer)}`)
}

function failing(reason: string): Decode {
  return () => fail(reason)
}

function fail(reason: string): never {
  throw new ValueError(shortText(reason, 400))
}

/**
 * Generates the function that decodes a record. An object literal is several times faster than a loop over names.
 * Names appear in the generated code only as JSON string literals, so they cannot inject code.
 * @param steps run in order. Each property is the target of one.
 * @param zeroWidthCount the number of values without bytes that each record counts as.
 */
function recordDecoder(properties: readonly string[], steps: readonly FieldStep[], zeroWidthCount: number): Decode {
  if (steps.length > GENERATED_STEP_COUNT_MAX) return wideRecordDecoder(properties, steps, zeroWidthCount)
  const statements = steps.map(({ target }, index) => {
    const assignment = target === null ? '' : `const value${target} = `
    return `step = ${index}; ${assignment}decoders[${index}](input)`
  })
  // Only a computed key defines an own property named __proto__.
  const members = properties.map(
    (name, index) => `${name === '__proto__' ? '["__proto__"]' : JSON.stringify(name)}: value${index}`,
  )
  const source = `'use strict'
    return function decodeRecord(input) {
      input.enter()
      input.countZeroWidth(${zeroWidthCount})
      let step = 0
      try {
        ${statements.join('\n')}
        input.leave()
        return { ${members.join(', ')} }
      } catch (error) {
        throw locate(step, error)
      }
    }`
  const decoders = steps.map(({ decode }) => decode)
  const locate = (step: number, error: unknown): unknown => ValueError.within(steps[step]?.name ?? '', error)
  return new Function('decoders', 'locate', source)(decoders, locate)
}

function wideRecordDecoder(properties: readonly string[], steps: readonly FieldStep[], zeroWidthCount: number): Decode {
  return (input) => {
    input.enter()
    input.countZeroWidth(zeroWidthCount)
    const values: DataValue[] = []
    for (const { name, decode, target } of steps) {
      const value = decodeMember(decode, name, input)
      if (target !== null) values[target] = value
    }
    input.leave()
    const record: Record<string, DataValue> = {}
    for (const [index, name] of properties.entries()) setOwn(record, name, values[index])
    return record
  }
}

/** Adds the field, key or index to the path of an error. */
function decodeMember(decode: Decode, step: string | number, input: PayloadReader): DataValue {
  try {
    return decode(input)
  } catch (error) {
    throw ValueError.within(step, error)
  }
}
