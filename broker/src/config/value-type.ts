/** The types of setting values: which text is valid, and the normal form in which it is stored. */
import { StratalogError } from '@stratalog/proto'
import type { SettingType } from './described-setting.ts'
import {
  formatDouble,
  INT32_MAX,
  INT32_MIN,
  INT64_MAX,
  INT64_MIN,
  parseBoolean,
  parseDouble,
  parseList,
  parseLong,
  trimValue,
} from './kafka-values.ts'

export interface ValueType {
  readonly kind: 'integer' | 'decimal' | 'choice' | 'boolean' | 'text'
  readonly kafkaType: SettingType
  /** Describes the valid values, such as `an integer from 1 to 10`. */
  readonly allowed: string
  /** The allowed values if `kind` is `choice`; otherwise empty. */
  readonly choices: readonly string[]
  /** Returns the form in which `text` is stored, or null if it is invalid. */
  readonly normalize: (text: string) => string | null
  /** Returns why `text` is invalid, or null. Errors then give this reason and do not quote the value. */
  readonly explain?: ((text: string) => string | null) | undefined
}

/** Kafka's limit for the value of a setting. */
const VALUE_CHARS_MAX = 32_767

/** The only syntax for decimals that release 0.2.0 reads. */
const PLAIN_DECIMAL = /^\d(\.\d{1,9})?$/

function integer(kafkaType: SettingType, min: bigint, max: bigint): ValueType {
  const normalize = (text: string): string | null => {
    const value = parseLong(text)
    return value !== null && value >= min && value <= max ? String(value) : null
  }
  return { kind: 'integer', kafkaType, allowed: `an integer from ${min} to ${max}`, choices: [], normalize }
}

/** Bounds are inclusive. */
export function int32(min: number | bigint = INT32_MIN, max: number | bigint = INT32_MAX): ValueType {
  return integer('int', BigInt(min), BigInt(max))
}

export function int64(min: number | bigint = INT64_MIN): ValueType {
  return integer('long', BigInt(min), INT64_MAX)
}

/** A decimal number in an inclusive range. As in Kafka, NaN is within every range. */
export function decimal(min: number = Number.NEGATIVE_INFINITY, max: number = Number.POSITIVE_INFINITY): ValueType {
  const normalize = (text: string): string | null => {
    const value = parseDouble(text)
    if (value === null || value < min || value > max) return null
    return PLAIN_DECIMAL.test(trimValue(text)) ? trimValue(text) : formatDouble(value)
  }
  const range = `${Number.isFinite(min) ? ` from ${min}` : ''}${Number.isFinite(max) ? ` to ${max}` : ''}`
  return { kind: 'decimal', kafkaType: 'double', allowed: `a number${range}`, choices: [], normalize }
}

export function oneOf(...choices: string[]): ValueType {
  const normalize = (text: string): string | null => choices.find((choice) => choice === trimValue(text)) ?? null
  return { kind: 'choice', kafkaType: 'string', allowed: choices.join(' or '), choices, normalize }
}

/** @param normalizeItems returns null for an invalid list. */
export function listOf(allowed: string, normalizeItems: (items: string[]) => readonly string[] | null): ValueType {
  const normalize = (text: string): string | null =>
    text.length > VALUE_CHARS_MAX ? null : (normalizeItems(parseList(text))?.join(',') ?? null)
  return { kind: 'text', kafkaType: 'list', allowed, choices: [], normalize }
}

/** Narrows `type` to the values whose normal form passes `isAllowed`. `allowed` describes those values. */
export function restricted(type: ValueType, allowed: string, isAllowed: (value: string) => boolean): ValueType {
  const normalize = (text: string): string | null => {
    const value = type.normalize(text)
    return value !== null && isAllowed(value) ? value : null
  }
  return { ...type, allowed, normalize }
}

export const BOOLEAN: ValueType = {
  kind: 'boolean',
  kafkaType: 'boolean',
  allowed: 'true or false',
  choices: [],
  normalize: (text) => parseBoolean(text)?.toString() ?? null,
}

export const ANY_TEXT: ValueType = {
  kind: 'text',
  kafkaType: 'string',
  allowed: `text of up to ${VALUE_CHARS_MAX} characters`,
  choices: [],
  normalize: (text) => (text.length > VALUE_CHARS_MAX ? null : trimValue(text)),
}

export const ANY_LIST: ValueType = listOf(`a list of up to ${VALUE_CHARS_MAX} characters`, (items) => items)

/** The error for a setting whose name or value is invalid. */
export function invalidConfig(key: string, message: string, metadata: Record<string, string> = {}): StratalogError {
  return new StratalogError('INVALID_CONFIG', message, { metadata: { key, ...metadata } })
}
