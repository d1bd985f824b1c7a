/** Normalizes options by serializing and reading them, which removes every difference in spelling. */
import { ValueError } from '../../../values/value-error.ts'
import {
  defaultJsonName,
  errorAt,
  type Field,
  fullName,
  type Option,
  type OptionsKind,
  type OptionValue,
  optionValue,
  textOf,
} from '../schema/model.ts'
import type { OptionNormalizer } from '../schema/print-text.ts'
import { decodeOptions } from './decode-options.ts'
import { encodeOptions, type OptionContext } from './encode-options.ts'
import { canonicalScalar } from './option-values.ts'

export function optionNormalizer(context: OptionContext): OptionNormalizer {
  const options = (written: readonly Option[], kind: OptionsKind, scope: string): Option[] => {
    if (written.length === 0) return []
    return decodeOptions(context, encodeOptions(context, written, kind, scope), kind).sort(byName)
  }
  const fieldOptions = (field: Field): Option[] => {
    const result = options(trueOptions(field), 'Field', fullName(field))
    const defaultValue = canonicalDefault(context, field) ?? optionValue(field.options, 'default')
    if (defaultValue !== undefined) result.push({ path: ['default'], value: defaultValue })
    const jsonName = optionValue(field.options, 'json_name')
    if (jsonName !== undefined && textOf(jsonName) !== defaultJsonName(field.name)) {
      result.push({ path: ['json_name'], value: jsonName })
    }
    return result.sort(byName)
  }
  return { options, fieldOptions }
}

/** The options of a field without `default` and `json_name`, which a descriptor stores in the field itself. */
export function trueOptions(field: Field): Option[] {
  return field.options.filter(({ path }) => path.length > 1 || (path[0] !== 'default' && path[0] !== 'json_name'))
}

/** Returns undefined if the field has no valid default. Errors: INVALID_SCHEMA if the context is strict. */
export function canonicalDefault(context: OptionContext, field: Field): OptionValue | undefined {
  const value = optionValue(field.options, 'default')
  try {
    return value === undefined ? undefined : canonicalScalar(field, value)
  } catch (error) {
    if (!(error instanceof ValueError)) throw error
    if (context.isStrict) throw errorAt(field.file, field.line, `default of ${fullName(field)}: ${error.message}`)
    return undefined
  }
}

function byName(a: Option, b: Option): number {
  const [left, right] = [a, b].map(({ path }) => path.join('.').replace(/[()]/g, '')) as [string, string]
  return left < right ? -1 : Number(left > right)
}
