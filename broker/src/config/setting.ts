/**
 * One setting: parser, allowed values and documentation.
 *
 * A setting comes as text (environment, flags) or typed (TOML); both pass the same schema, and errors show the same
 * sentence of allowed values as the documentation.
 */
import * as v from '@badrap/valita'

export interface Setting<Value> {
  readonly kind: 'integer' | 'text' | 'choice' | 'boolean'
  /** For people: `1 to 65535`, `one of debug, info`. */
  readonly allowed: string
  /** Of an integer, inclusive. */
  readonly range?: { readonly min: number; readonly max: number }
  readonly default: Value
  /** Whether it can be changed while brokers run; who reads it then does so each time. */
  readonly isChangeable: boolean
  readonly doc: string
  /** Accepts typed values and text. */
  readonly schema: v.Type<Value>
}

/** A setting without its documentation. */
export interface SettingDraft<Value> {
  describe(doc: string): Setting<Value>
  /** The same for one that can be changed while brokers run. */
  changeable(doc: string): Setting<Value>
}

function draft<Value>(setting: Omit<Setting<Value>, 'doc' | 'isChangeable'>): SettingDraft<Value> {
  return {
    describe: (doc) => ({ ...setting, isChangeable: false, doc }),
    changeable: (doc) => ({ ...setting, isChangeable: true, doc }),
  }
}

interface IntegerRange {
  readonly default: number
  /** Inclusive, as is `max`. */
  readonly min: number
  readonly max?: number
  /** Whether 0 is allowed, too. */
  readonly orZero?: boolean
}

export function integer({ default: fallback, min, max, orZero = false }: IntegerRange): SettingDraft<number> {
  const isInRange = (value: number): boolean => value >= min && value <= (max ?? Number.MAX_SAFE_INTEGER)
  const isAllowed = (value: unknown): value is number =>
    Number.isSafeInteger(value) && ((orZero && value === 0) || isInRange(Number(value)))
  const range = max === undefined ? `${min} or more` : `${min} to ${max}`
  return draft({
    kind: 'integer',
    allowed: orZero ? `0, or ${range}` : range,
    range: { min, max: max ?? Number.MAX_SAFE_INTEGER },
    default: fallback,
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

export function choice<const Value extends string>(fallback: Value, of: readonly Value[]): SettingDraft<Value> {
  const schema = v.union(...of.map((value) => v.literal(value))) as v.Type<Value>
  return draft({ kind: 'choice', allowed: `one of ${of.join(', ')}`, default: fallback, schema })
}

export function boolean(fallback: boolean): SettingDraft<boolean> {
  const schema = v.unknown().map(booleanFromText).chain(v.boolean())
  return draft({ kind: 'boolean', allowed: 'true or false', default: fallback, schema })
}

function numberFromText(value: unknown): unknown {
  return typeof value === 'string' && /^-?\d+$/.test(value.trim()) ? Number(value) : value
}

function booleanFromText(value: unknown): unknown {
  return value === 'true' ? true : value === 'false' ? false : value
}
