/** Parsers for the values of options and arguments. An invalid value throws Commander's `InvalidArgumentError`. */
import { parseDuration } from '@stratalog/proto'
import { InvalidArgumentError } from 'commander'

export const BROKER_ID_MAX = 65_535
export const brokerIdArgument: (text: string) => number = integerArgument(0, BROKER_ID_MAX)

/** Returns a parser for an integer from `min` to `max`, both inclusive. */
export function integerArgument(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text)
    if (!/^-?\d+$/.test(text) || !Number.isSafeInteger(value) || value < min || value > max) {
      throw new InvalidArgumentError(`It must be an integer from ${min} to ${max}.`)
    }
    return value
  }
}

/** Parses a duration into ms. */
export function durationArgument(text: string): number {
  const durationMs = parseDuration(text)
  if (durationMs === null) throw new InvalidArgumentError('It must be a duration such as 500ms, 90s, 15m, 2h or 1d.')
  return durationMs
}

export function positiveNumberArgument(text: string): number {
  const value = Number(text)
  if (!/^\d+(\.\d+)?$/.test(text) || value <= 0) throw new InvalidArgumentError('It must be a number above 0.')
  return value
}

/** Parses a size of at least 1 byte, such as `65536`, `64MiB`, `1.5g` or `10MB`. */
export function byteCountArgument(text: string): number {
  const [, amount = '', prefix = '', suffix = ''] = /^(\d+(?:\.\d+)?)\s*(?:([kmgt])(i?b)?|b)?$/i.exec(text) ?? []
  const base = suffix.toLowerCase() === 'b' ? 1000 : 1024
  const bytes = Math.round(Number(amount) * base ** '-kmgt'.indexOf(prefix.toLowerCase() || '-'))
  if (amount === '' || !Number.isSafeInteger(bytes) || bytes < 1) {
    throw new InvalidArgumentError('It must be a number of bytes above 0, such as 65536, 64MiB or 1.5g.')
  }
  return bytes
}

export function integerListArgument(min: number, max: number): (text: string, previous?: number[]) => number[] {
  const parse = integerArgument(min, max)
  return (text, previous = []) => [...previous, parse(text)]
}

/** Parses `key=value`. The value may be empty or contain `=`. A key cannot have two different values. */
export function pairArgument(text: string, previous: Record<string, string> = {}): Record<string, string> {
  const at = text.indexOf('=')
  if (at < 1) throw new InvalidArgumentError('It must be key=value.')
  const [key, value] = [text.slice(0, at), text.slice(at + 1)]
  if (Object.hasOwn(previous, key) && previous[key] !== value) {
    throw new InvalidArgumentError(`${key} is given more than once, but takes only one value.`)
  }
  return { ...previous, [key]: value }
}

/** Collects the values of a repeatable option. */
export function listArgument(text: string, previous: string[] = []): string[] {
  return [...previous, text]
}

/** Returns a parser for a repeatable option whose values must be among `choices`. */
export function choiceListArgument<Choice extends string>(
  choices: readonly Choice[],
): (text: string, previous?: Choice[]) => Choice[] {
  return (text, previous = []) => {
    const choice = choices.find((each) => each === text)
    if (choice === undefined) throw new InvalidArgumentError(`It must be one of ${choices.join(', ')}.`)
    return [...previous, choice]
  }
}

/** Parses broker ids that are separated by commas. */
export function brokerListArgument(text: string): number[] {
  if (!/^[\d\s,-]+$/.test(text)) throw new InvalidArgumentError('It must be a list of broker ids, such as 2,3.')
  const ids = text.split(',').map((id) => integerArgument(0, 0xffff)(id.trim()))
  if (new Set(ids).size !== ids.length) throw new InvalidArgumentError('Broker ids must be unique.')
  return ids
}
