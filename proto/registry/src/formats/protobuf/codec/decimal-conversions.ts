/** Converts confluent.type.Decimal, in which each value has its own scale. */
import type { DataObject } from '../../../values/data-type.ts'
import { bytesOfInteger, decimalText, integerOfBytes, parseDecimal, rescale } from '../../../values/decimal-text.ts'
import { ValueError } from '../../../values/value-error.ts'
import { entryValues, type Option, optionValue, textOf } from '../schema/model.ts'
import type { Conversion } from './conversion.ts'
import { mismatch } from './scalars.ts'

type DecimalStruct = { value: Buffer; scale: number }

/** These limits bound the time and memory for one value. */
const DIGITS_MAX = 1000
const UNSCALED_BYTES_MAX = 416

const EXACT_STRING: Conversion = {
  type: { kind: 'string' },
  fromStruct: (struct: DecimalStruct) => decimalText(unscaledOf(struct), struct.scale),
  toStruct(value) {
    const text = typeof value === 'string' ? value : ''
    const [, fraction = '', exponent = '0'] = /^[^.eE]*(?:\.(\d+))?(?:[eE]([+-]?\d+))?/.exec(text)!
    const scale = Math.max(0, fraction.length - Number(exponent))
    const unscaled = scale > DIGITS_MAX ? null : parseDecimal(text, scale)
    if (unscaled === null || digitCount(unscaled) > DIGITS_MAX) {
      throw mismatch(`a decimal string of at most ${DIGITS_MAX} digits`, value)
    }
    return structOf(unscaled, scale)
  },
}

/** The type is a decimal if the field's normalized options state its precision and scale, and otherwise a string. */
export function decimalConversion(options: readonly Option[]): Conversion {
  const params = entryValues(optionValue(options, '(confluent.field_meta)'), 'params')
  const [precision, scale] = ['precision', 'scale'].map((name) => {
    const param = params.find((each) => textOf(entryValues(each, 'key')[0]) === name)
    const text = textOf(entryValues(param, 'value')[0]) ?? ''
    return /^\d+$/.test(text) ? Number(text) : Number.NaN
  }) as [number, number]
  if (!(precision >= 1 && precision <= DIGITS_MAX && scale <= precision)) return EXACT_STRING
  const expected = `a decimal with at most ${precision} digits, ${scale} of them after the point`
  return {
    type: { kind: 'decimal', precision, scale },
    fromStruct(struct: DecimalStruct) {
      const written = unscaledOf(struct)
      const unscaled = rescale(written, struct.scale, scale)
      if (unscaled !== null && digitCount(unscaled) <= precision) return unscaled
      throw mismatch(expected, decimalText(written, struct.scale))
    },
    toStruct(value) {
      if (typeof value !== 'bigint') throw mismatch(expected, value)
      if (digitCount(value) > precision) throw mismatch(expected, decimalText(value, scale))
      return structOf(value, scale)
    },
  }
}

function unscaledOf({ value, scale }: DecimalStruct): bigint {
  if (value.length > UNSCALED_BYTES_MAX || Math.abs(scale) > DIGITS_MAX) {
    throw new ValueError(`the decimal has more than ${DIGITS_MAX} digits`)
  }
  return integerOfBytes(value)
}

function structOf(unscaled: bigint, scale: number): DataObject {
  return { value: bytesOfInteger(unscaled), precision: BigInt(digitCount(unscaled)), scale }
}

function digitCount(integer: bigint): number {
  return String(integer < 0n ? -integer : integer).length
}
