/** Recognizes Avro's JSON encoding of a nullable value, such as `{"string": "w"}`, to explain why it is rejected. */
import { shortText } from '@stratalog/proto'
import { isJsonObject } from '@stratalog/proto/exact-json'
import type { DataType } from './data-type.ts'
import { ValueError } from './value-error.ts'

const UNNAMED_TYPE = /^(?:boolean|int|long|float|double|bytes|string|array)$/
/** The names of records, enums and fixed types usually have a namespace or a capital letter. */
const NAMED_TYPE = /^[A-Z]|\./
const ADVICE = "; if this is Avro's JSON encoding of a nullable value, write the value without the"

/** Adds advice to the error for an input that looks wrapped, and returns any other error unchanged. */
export function explainUnionWrapper(type: DataType, input: unknown, error: unknown): unknown {
  if (!(error instanceof ValueError) || !isJsonObject(input) || error.reason.includes(ADVICE)) return error
  const [name, otherName] = Object.keys(input)
  if (name === undefined || otherName !== undefined || !isWrapper(type, name, input[name])) return error
  return new ValueError(`${error.reason}${ADVICE} {${JSON.stringify(shortText(name, 60))}: ...} around it`, error.path)
}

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
