/** Encodes values as Protobuf payloads, with the fields in the order of their numbers. */

import { bufferOf } from '@stratalog/proto'
import protobuf from 'protobufjs'
import { VALUE_DEPTH_MAX } from '../../../limits.ts'
import { type DataObject, type DataValue, getOwn, UNKNOWN_FIELDS, UnderlyingValue } from '../../../values/data-type.ts'
import { ValueError } from '../../../values/value-error.ts'
import type { Declaration } from '../schema/model.ts'
import type { Conversion } from './conversion.ts'
import type { FieldPlan, MessagePlan } from './message-plan.ts'
import { mismatch, type Scalar } from './scalars.ts'
import { END_GROUP, LENGTH_DELIMITED, nestingError, START_GROUP, tagOf, WireReader } from './wire-reader.ts'

/** A field that is null is absent. Errors: ValueError. */
export function encodeMessage(plan: MessagePlan, value: DataValue): Buffer {
  const writer = protobuf.Writer.create()
  writeFields(writer, plan, value, 0)
  return bufferOf(writer.finish())
}

function writeFields(writer: protobuf.Writer, plan: MessagePlan, value: DataValue, depth: number): void {
  if (depth >= VALUE_DEPTH_MAX) throw nestingError()
  const struct = objectOf(value)
  for (const name of Object.keys(struct)) {
    if (!plan.names.has(name) && name !== UNKNOWN_FIELDS.name)
      throw new ValueError('the schema has no such field', [name])
  }
  let members: Map<Declaration, string> | undefined
  for (const field of plan.fields) {
    const member = getOwn(struct, field.name) ?? null
    try {
      if (member === null) {
        if (field.isRequired) throw new ValueError('the required field is missing')
        continue
      }
      if (field.oneof !== null) {
        members ??= new Map()
        const other = members.get(field.oneof)
        if (other !== undefined) throw new ValueError(`${other} is also set, and both are in oneof ${field.oneof.name}`)
        members.set(field.oneof, field.name)
      }
      if (field.shape === 'list') writeList(writer, field, member, depth + 2)
      else if (field.shape === 'map') writeMap(writer, field, member, depth + 2)
      else if (field.hasPresence || !isZero(field.scalar!, member)) writeValue(writer, field, member, depth + 1)
    } catch (error) {
      throw ValueError.within(field.name, error)
    }
  }
  try {
    writeUnknown(writer, plan, (struct[UNKNOWN_FIELDS.name] as Buffer | null | undefined) ?? null)
  } catch (error) {
    throw ValueError.within(UNKNOWN_FIELDS.name, error)
  }
}

/** Writes the encoded fields that a decoder has kept. */
function writeUnknown(writer: protobuf.Writer, plan: MessagePlan, bytes: Buffer | null): void {
  if (bytes === null) return
  for (const reader = new WireReader(bytes); reader.position < reader.end;) {
    const tag = reader.tag()
    const field = plan.byNumber[tag >>> 3]
    if (field !== undefined) throw new ValueError(`number ${field.number} belongs to the field ${field.name}`)
    reader.skip(tag)
  }
  writer.raw(bytes)
}

/** Input may give the fields of a well-known message, which must then be a valid one. */
function structOf(plan: MessagePlan, conversion: Conversion, value: DataValue): DataValue {
  if (!(value instanceof UnderlyingValue)) return conversion.toStruct(value)
  const given = Object.entries(value.value as DataObject).filter(([, member]) => member !== null)
  const struct = { ...plan.template, ...Object.fromEntries(given) }
  if (!conversion.isUnrepresentable?.(struct)) conversion.fromStruct(struct, true)
  return struct
}

/** The floating-point -0 is not the default, but the integer -0 is. */
function isZero({ zero, type }: Scalar, value: DataValue): boolean {
  if (type.kind === 'binary') return value instanceof Uint8Array && value.length === 0
  return type.kind === 'int32' ? value === 0 : Object.is(value, zero)
}

function writeValue(writer: protobuf.Writer, field: FieldPlan, value: DataValue, depth: number): void {
  const { scalar, conversion, number, wireType } = field
  if (value === null && !conversion?.includesNull) throw new ValueError('a Protobuf list or map cannot contain null')
  if (!field.isPacked) writer.uint32(tagOf(number, wireType))
  if (scalar !== null) {
    scalar.write(writer, value)
    return
  }
  if (wireType !== START_GROUP) writer.fork()
  writeFields(writer, field.message!, conversion === null ? value : structOf(field.message!, conversion, value), depth)
  if (wireType === START_GROUP) writer.uint32(tagOf(number, END_GROUP))
  else writer.ldelim()
}

function writeList(writer: protobuf.Writer, field: FieldPlan, list: DataValue, depth: number): void {
  if (!Array.isArray(list)) throw mismatch('an array', list)
  if (list.length === 0) return
  if (field.isPacked) writer.uint32(tagOf(field.number, LENGTH_DELIMITED)).fork()
  for (let index = 0; index < list.length; index++) {
    try {
      writeValue(writer, field, list[index] ?? null, depth)
    } catch (error) {
      throw ValueError.within(index, error)
    }
  }
  if (field.isPacked) writer.ldelim()
}

function writeMap(writer: protobuf.Writer, field: FieldPlan, map: DataValue, depth: number): void {
  const [keyField, valueField] = field.message!.fields as [FieldPlan, FieldPlan]
  for (const [key, value] of Object.entries(objectOf(map))) {
    try {
      writer.uint32(tagOf(field.number, LENGTH_DELIMITED)).fork()
      writeValue(writer, keyField, keyOf(keyField.scalar!, key), depth)
      writeValue(writer, valueField, value ?? null, depth)
      writer.ldelim()
    } catch (error) {
      throw ValueError.within(key, error)
    }
  }
}

/** Accepts only the spelling that the decoder produces, so that two keys cannot denote the same entry. */
function keyOf({ type }: Scalar, key: string): DataValue {
  if (type.kind === 'string') return key
  if (type.kind === 'boolean') {
    if (key !== 'true' && key !== 'false') throw mismatch('the key true or false', key)
    return key === 'true'
  }
  if (!/^(0|-?[1-9]\d{0,19})$/.test(key)) throw mismatch('an integer as the key', key)
  return type.kind === 'int32' ? Number(key) : BigInt(key)
}

function objectOf(value: DataValue): DataObject {
  if (typeof value !== 'object' || value === null || Symbol.iterator in value) throw mismatch('an object', value)
  return value as DataObject
}
