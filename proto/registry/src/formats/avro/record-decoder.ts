/** Generates the function that decodes a record. An object literal is several times faster than a loop over names. */
import { type DataValue, setOwn } from '../../values/data-type.ts'
import { ValueError } from '../../values/value-error.ts'
import type { PayloadReader } from './payload-reader.ts'

/** Generated code keeps every field on the stack, which deeply nested wider records would overflow. */
const GENERATED_STEP_COUNT_MAX = 128

export type Decode = (input: PayloadReader) => DataValue

export interface FieldStep {
  /** The name for the path of an error. */
  readonly name: string
  readonly decode: Decode
  /** The index of the property that receives the value; null if the value is dropped. */
  readonly target: number | null
}

/**
 * Names appear in the generated code only as JSON string literals, so they cannot inject code.
 * @param steps run in order. Each property is the target of one.
 * @param zeroWidthCount the number of values without bytes that each record counts as.
 */
export function recordDecoder(
  properties: readonly string[],
  steps: readonly FieldStep[],
  zeroWidthCount: number,
): Decode {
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
export function decodeMember(decode: Decode, step: string | number, input: PayloadReader): DataValue {
  try {
    return decode(input)
  } catch (error) {
    throw ValueError.within(step, error)
  }
}
