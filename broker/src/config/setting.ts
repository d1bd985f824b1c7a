/**
 * Defines a setting: its parser, allowed values and description.
 *
 * One schema validates both text values (environment, flags) and typed values (TOML). Errors and the documentation
 * show the same description of the allowed values.
 */
import * as v from '@badrap/valita'

export interface Setting<Value> {
  readonly kind: 'integer' | 'text' | 'choice' | 'boolean'
  /** Describes the allowed values, such as `1 to 65535` or `one of debug, info`. */
  readonly allowed: string
  /** Inclusive range of an integer setting. */
  readonly range?: { readonly min: number; readonly max: number }
  readonly default: Value
  /** Whether the setting is dynamic, that is, changeable at runtime. Code must read a dynamic setting on each use. */
  readonly isChangeable: boolean
  readonly doc: string
  /** Accepts typed values and text. */
  readonly schema: v.Type<Value>
}

/** A setting without its documentation. */
export interface SettingDraft<Value> {
  describe(doc: string): Setting<Value>
  /** Like `describe`, for a dynamic setting. */
  describeDynamic(doc: string): Setting<Value>
}

function draft<Value>(setting: Omit<Setting<Value>, 'doc' | 'isChangeable'>): SettingDraft<Value> {
  return {
    describe: (doc) => ({ ...setting, isChangeable: false, doc }),
    describeDynamic: (doc) => ({ ...setting, isChangeable: true, doc }),
  }
}

interface IntegerRange {
  readonly default: number
  /** Both `min` and `max` are inclusive. */
  readonly min: number
  readonly max?: number
  /** Whether 0 is allowed in addition to the range. */
  readonly orZero?: boolean
}

export function integer({ default: defaultValue, min, max, orZero = false }: IntegerRange): SettingDraft<number> {
  const isInRange = (value: number): boolean => value >= min && value <= (max ?? Number.MAX_SAFE_INTEGER)
  const isAllowed = (value: unknown): value is number =>
    Number.isSafeInteger(value) && ((orZero && value === 0) || isInRange(Number(value)))
  const range = max === undefined ? `${min} or more` : `${min} to ${max}`
  return draft({
    kind: 'integer',
    allowed: orZero ? `0, or ${range}` : range,
    range: { min, max: max ?? Number.MAX_SAFE_INTEGER },
    default: defaultValue,
    schema: v.unknown().map(numberFromText).assert(isAllowed),
  })
}

/** @param options `allowed` describes the pattern in words. */
export function text(options: {
  readonly default: string
  readonly pattern?: Pick<RegExp, 'test'>
  readonly allowed?: string
}): SettingDraft<string> {
  return draft({
    kind: 'text',
    allowed: options.allowed ?? 'any text',
    default: options.default,
    schema: v.string().assert((value) => options.pattern?.test(value) !== false),
  })
}

export function choice<const Value extends string>(
  defaultValue: Value,
  choices: readonly Value[],
): SettingDraft<Value> {
  const schema = v.union(...choices.map((value) => v.literal(value))) as v.Type<Value>
  return draft({ kind: 'choice', allowed: `one of ${choices.join(', ')}`, default: defaultValue, schema })
}

export function boolean(defaultValue: boolean): SettingDraft<boolean> {
  const schema = v.unknown().map(booleanFromText).chain(v.boolean())
  return draft({ kind: 'boolean', allowed: 'true or false', default: defaultValue, schema })
}

function numberFromText(value: unknown): unknown {
  return typeof value === 'string' && /^-?\d+$/.test(value.trim()) ? Number(value) : value
}

function booleanFromText(value: unknown): unknown {
  return value === 'true' ? true : value === 'false' ? false : value
}
