/** Parses options, whose values are in the Protobuf text format. */
import { literalValue, NESTING_MAX, type Option, type OptionEntry, type OptionValue } from './model.ts'
import type { Tokens } from './tokens.ts'

/** Reads an `option` statement into `options`, if one is next. */
export function acceptOptionStatement(tokens: Tokens, options: Option[]): boolean {
  if (tokens.peek(1) === '=' || !tokens.accept('option')) return false
  options.push(parseOption(tokens))
  tokens.expect(';')
  return true
}

/** Reads the options in square brackets that may follow a field. */
export function parseOptionList(tokens: Tokens): Option[] {
  const options: Option[] = []
  if (!tokens.accept('[')) return options
  while (!tokens.accept(']')) {
    options.push(parseOption(tokens))
    if (tokens.peek() !== ']') tokens.expect(',')
  }
  return options
}

function parseOption(tokens: Tokens): Option {
  const path: string[] = []
  do {
    const isExtension = tokens.accept('(')
    path.push(isExtension ? `(${tokens.typeName()})` : tokens.identifier())
    if (isExtension) tokens.expect(')')
  } while (tokens.accept('.'))
  tokens.expect('=')
  return { path, value: parseOptionValue(tokens, path.length) }
}

export function parseOptionValue(tokens: Tokens, depth: number): OptionValue {
  if (depth > NESTING_MAX) tokens.fail(`an option is nested more than ${NESTING_MAX} levels deep`)
  if (tokens.isAtString()) return { kind: 'string', bytes: tokens.string() }
  if (tokens.accept('{')) return parseMessageValue(tokens, '}', depth)
  if (tokens.accept('<')) return parseMessageValue(tokens, '>', depth)
  if (tokens.accept('[')) {
    const items: OptionValue[] = []
    while (!tokens.accept(']')) {
      if (tokens.peek() === '[') tokens.unexpected('a list element')
      items.push(parseOptionValue(tokens, depth))
      if (tokens.peek() !== ']') tokens.expect(',')
    }
    return { kind: 'list', items }
  }
  const sign = tokens.acceptAny(['-', '+']) === '-' ? '-' : ''
  const isName = /^[A-Za-z_]/.test(tokens.peek())
  return literalValue(sign + (isName ? tokens.dottedName() : tokens.matching(/^\.?\d/, 'a value')))
}

function parseMessageValue(tokens: Tokens, closer: string, depth: number): OptionValue {
  const entries: OptionEntry[] = []
  while (!tokens.accept(closer)) {
    const key = tokens.accept('[') ? parseExtensionKey(tokens) : tokens.identifier()
    tokens.accept(':')
    entries.push([key, parseOptionValue(tokens, depth + 1)])
    tokens.acceptAny([',', ';'])
  }
  return { kind: 'message', entries }
}

/** Reads the name of an extension, or the type URL of an Any. */
function parseExtensionKey(tokens: Tokens): string {
  let name = tokens.typeName()
  while (tokens.accept('/')) name += `/${tokens.dottedName()}`
  tokens.expect(']')
  return `[${name}]`
}
