/** Converts an option that has no definition to and from an UninterpretedOption, which carries it in a descriptor. */
import { floatLiteral, parseFloatLiteral, parseInteger } from '../schema/literals.ts'
import {
  emptyFile,
  entryValues,
  literalValue,
  type Option,
  type OptionEntry,
  type OptionValue,
  stringValue,
  textOf,
} from '../schema/model.ts'
import { parseOptionValue } from '../schema/parse-options.ts'
import { optionValueText } from '../schema/text-builder.ts'
import { Tokens } from '../schema/tokens.ts'

export const UNINTERPRETED = 'uninterpreted_option'

/** The value must not be a list. */
export function toUninterpreted({ path, value }: Option): Option {
  const names = path.map((part): OptionEntry => {
    const entries: OptionEntry[] = [
      ['name_part', stringValue(part.replace(/[()]/g, ''))],
      ['is_extension', literalValue(String(part.startsWith('(')))],
    ]
    return ['name', { kind: 'message', entries }]
  })
  return { path: [UNINTERPRETED], value: { kind: 'message', entries: [...names, valueEntry(value)] } }
}

function valueEntry(value: OptionValue): OptionEntry {
  if (value.kind === 'string') return ['string_value', value]
  if (value.kind !== 'literal') return ['aggregate_value', stringValue(optionValueText(value).slice(1, -1))]
  const integer = parseInteger(value.text)
  if (integer !== null && integer >= -(2n ** 63n) && integer < 2n ** 64n) {
    return [integer < 0n ? 'negative_int_value' : 'positive_int_value', value]
  }
  const number = parseFloatLiteral(value.text)
  if (number === null) return ['identifier_value', stringValue(value.text)]
  return ['double_value', literalValue(floatLiteral(number))]
}

/** Errors: INVALID_SCHEMA. */
export function fromUninterpreted(message: OptionValue): Option {
  const text = (value: OptionValue, key: string): string | undefined => textOf(entryValues(value, key)[0])
  const path = entryValues(message, 'name').map((part) => {
    const tokens = tokensOf(text(part, 'name_part') ?? '')
    return text(part, 'is_extension') === 'true' ? `(${tokens.typeName()})` : tokens.identifier()
  })
  const [key, value] = (message.kind === 'message' && message.entries.find(([name]) => name !== 'name')) || []
  if (key === 'aggregate_value') return { path, value: parseOptionValue(tokensOf(`{${textOf(value)}\n}`), 1) }
  if (value !== undefined && key !== 'identifier_value') return { path, value }
  return { path, value: parseOptionValue(tokensOf(textOf(value) ?? ''), 1) }
}

function tokensOf(text: string): Tokens {
  return new Tokens(emptyFile(UNINTERPRETED), text)
}
