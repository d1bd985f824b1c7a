/**
 * Parses the conformance scripts. Each directive has a command line, optional input, a `----` line, and the expected
 * output, which ends at a blank line.
 */

/** An argument: `key`, `key=value` or `key=(v1,v2)`. */
export interface CommandArg {
  readonly key: string
  readonly values: readonly string[]
}

/** One directive of a script. */
export interface Directive {
  readonly line: number
  readonly command: string
  readonly args: readonly CommandArg[]
  readonly input: string
  readonly expected: string
}

/** Reads a whole script. */
export function parseScript(text: string): Directive[] {
  const lines = text.split('\n')
  const directives: Directive[] = []
  let lineIndex = 0
  while (lineIndex < lines.length) {
    let line = lines[lineIndex]!
    if (line.trim() === '' || line.startsWith('#')) {
      lineIndex++
      continue
    }
    const startLineNumber = lineIndex + 1
    while (line.endsWith('\\')) {
      lineIndex++
      line = `${line.slice(0, -1)} ${lines[lineIndex]!.trim()}`
    }
    lineIndex++
    const input: string[] = []
    while (lines[lineIndex] !== '----') {
      input.push(lines[lineIndex]!)
      lineIndex++
    }
    lineIndex++
    const expected: string[] = []
    while (lineIndex < lines.length && lines[lineIndex] !== '') {
      expected.push(lines[lineIndex]!)
      lineIndex++
    }
    const { command, args } = parseCommand(line)
    directives.push({
      line: startLineNumber,
      command,
      args,
      input: input.join('\n').trim(),
      expected: expected.join('\n'),
    })
  }
  return directives
}

/** Splits a command line into the command and its arguments. Whitespace inside parentheses does not split. */
export function parseCommand(line: string): { command: string; args: CommandArg[] } {
  const words: string[] = []
  let word = ''
  let depth = 0
  for (const char of line) {
    if (char === '(') depth++
    if (char === ')') depth--
    if (depth === 0 && /\s/.test(char)) {
      if (word !== '') words.push(word)
      word = ''
    } else {
      word += char
    }
  }
  if (word !== '') words.push(word)
  return { command: words[0] ?? '', args: words.slice(1).map(parseArg) }
}

function parseArg(word: string): CommandArg {
  const equals = word.indexOf('=')
  if (equals < 0) return { key: word, values: [] }
  const value = word.slice(equals + 1)
  const inner = value.startsWith('(') && value.endsWith(')') ? value.slice(1, -1) : null
  const values = inner === null ? [value] : inner.split(/[\s,]+/).filter((item) => item !== '')
  return { key: word.slice(0, equals), values }
}

/** The values of the argument named `key`, or undefined. */
export function argOf(args: readonly CommandArg[], key: string): readonly string[] | undefined {
  return args.find((arg) => arg.key === key)?.values
}
