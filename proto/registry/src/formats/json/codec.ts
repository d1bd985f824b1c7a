/** The codec for JSON Schema payloads, which are passed on as their text. */
import { isUtf8 } from 'node:buffer'
import { shortText } from '@stratalog/proto'
import { hasLongNumber, parseWithBigints } from '@stratalog/proto/exact-json'
import { isPlainJson } from '@stratalog/proto/input-values'
import { VALUE_DEPTH_MAX } from '../../limits.ts'
import { containsType } from '../../values/data-type.ts'
import { ValueError } from '../../values/value-error.ts'
import type { PayloadCodec } from '../format.ts'
import { declaredTypeOf } from './declared-type.ts'
import type { ExactCopies } from './exact-numbers.ts'
import { checkValueDepth } from './json-text.ts'
import { isLogicalType, withLogicalValues } from './logical-values.ts'
import { annotation, type SchemaNode } from './schema-node.ts'
import { Validator } from './validator.ts'

export function jsonCodec(root: SchemaNode, exactSources: ExactCopies): PayloadCodec {
  const title = annotation(root, 'title')
  const declaredType = declaredTypeOf(root)
  let validator: Validator | undefined
  const check: Validator['check'] = (value, text, isParsed) => {
    validator ??= new Validator(root, exactSources)
    validator.check(value, text, isParsed)
  }
  const validate = (payload: Buffer): void => {
    const { value, text } = parsePayload(payload)
    check(value, text)
  }
  return {
    name: typeof title === 'string' ? title : null,
    type: { kind: 'json' },
    declaredType,
    declaredJson: containsType(declaredType, isLogicalType)
      ? (text) => withLogicalValues(declaredType, text)
      : undefined,
    decode: (payload) => parsePayload(payload).text,
    validate,
    decodeNative(payload, validates) {
      const { value, text } = parsePayload(payload)
      if (validates) check(value, text)
      return hasLongNumber(text) ? parseWithBigints(text) : value
    },
    plainText(input) {
      if (!isPlainJson(input, VALUE_DEPTH_MAX)) return null
      const text = JSON.stringify(input)
      check(input, text, false)
      return text
    },
    encode(value) {
      // The value model represents JSON's null as null, not as text.
      const text = value ?? 'null'
      if (typeof text !== 'string' || !text.isWellFormed()) {
        throw new ValueError('expected JSON text in valid Unicode')
      }
      const payload = Buffer.from(text)
      validate(payload)
      return payload
    },
  }
}

/** Counting brackets is much faster than following them. */
function mayBeTooDeep(text: string): boolean {
  let count = 0
  for (const bracket of '{[') {
    for (let at = text.indexOf(bracket); at >= 0 && count <= VALUE_DEPTH_MAX; at = text.indexOf(bracket, at + 1))
      count++
  }
  return count > VALUE_DEPTH_MAX
}

function parsePayload(payload: Buffer): { readonly text: string; readonly value: unknown } {
  if (!isUtf8(payload)) throw new ValueError('the payload is not valid UTF-8')
  const text = payload.toString()
  if (mayBeTooDeep(text)) checkValueDepth(payload)
  try {
    return { text, value: JSON.parse(text) }
  } catch (error) {
    throw new ValueError(`the payload is not valid JSON: ${shortText((error as Error).message, 120)}`)
  }
}
