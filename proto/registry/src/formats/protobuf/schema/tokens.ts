/** Splits .proto text into tokens, and reads the names, numbers and strings that consist of them. */
import { shortText } from '@stratalog/proto'
import { parseInteger, unescapeBytes } from './literals.ts'
import { errorAt, type ProtoFile } from './model.ts'

const TOKEN = new RegExp(
  [
    /(\s+|\/\/[^\n]*|\/\*[\s\S]*?\*\/)/,
    /[A-Za-z_]\w*/,
    /0[xX][\da-fA-F]+|(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?[fF]?/,
    /"[^"\\\n]*(?:\\[^\n][^"\\\n]*)*"|'[^'\\\n]*(?:\\[^\n][^'\\\n]*)*'/,
    /[{}[\]()<>=;:,.+-]|\/(?!\*)/,
  ]
    .map((part) => part.source)
    .join('|'),
  'y',
)
/** These limits bound the time to resolve a name. */
const NAME_CHARS_MAX = 512
const NAME_PARTS_MAX = 64

/** Every method that reads throws INVALID_SCHEMA if the next token does not fit. */
export class Tokens {
  readonly file: ProtoFile
  readonly #texts: string[] = []
  readonly #lines: number[] = []
  #position = 0

  constructor(file: ProtoFile, text: string) {
    this.file = file
    let line = 1
    for (let offset = 0; offset < text.length; offset = TOKEN.lastIndex) {
      TOKEN.lastIndex = offset
      const [token, ignored] = TOKEN.exec(text) ?? []
      if (token === undefined) throw errorAt(file, line, describeInvalid(text[offset]!))
      if (ignored === undefined) {
        this.#texts.push(token)
        this.#lines.push(line)
      } else {
        for (let at = token.indexOf('\n'); at >= 0; at = token.indexOf('\n', at + 1)) line++
      }
    }
    this.#lines.push(line)
  }

  /** The line of the next token. */
  get line(): number {
    return this.#lines[this.#position]!
  }

  /** Returns an empty string at the end of the text. */
  peek(ahead = 0): string {
    return this.#texts[this.#position + ahead] ?? ''
  }

  /** Consumes the next token if it is the given one. */
  accept(token: string): boolean {
    if (this.peek() !== token) return false
    this.#position++
    return true
  }

  acceptAny<Token extends string>(tokens: readonly Token[]): Token | null {
    return tokens.find((token) => token !== '' && this.accept(token)) ?? null
  }

  expect(token: string): void {
    if (!this.accept(token)) this.unexpected(`"${token}"`)
  }

  matching(pattern: RegExp, expected: string): string {
    if (!pattern.test(this.peek())) this.unexpected(expected)
    return this.#texts[this.#position++]!
  }

  identifier(): string {
    if (this.peek().length > NAME_CHARS_MAX) this.unexpected(`a name of at most ${NAME_CHARS_MAX} characters`)
    return this.matching(/^[A-Za-z_]/, 'a name')
  }

  dottedName(): string {
    const parts = [this.identifier()]
    while (this.accept('.')) parts.push(this.identifier())
    const name = parts.join('.')
    if (parts.length > NAME_PARTS_MAX || name.length > NAME_CHARS_MAX) {
      this.fail(`a name must have at most ${NAME_PARTS_MAX} parts and ${NAME_CHARS_MAX} characters`)
    }
    return name
  }

  typeName(): string {
    return (this.accept('.') ? '.' : '') + this.dottedName()
  }

  integer(what: string, min: number, max: number): number {
    const text = (this.accept('-') ? '-' : '') + this.matching(/^\d/, what)
    const integer = parseInteger(text)
    if (integer === null || integer < min || integer > max) {
      this.fail(`${what} must be an integer from ${min} to ${max}, got ${shortText(text, 40)}`)
    }
    return Number(integer)
  }

  isAtString(): boolean {
    return /^["']/.test(this.peek())
  }

  /** Reads adjacent string literals as one. */
  string(): Buffer {
    const parts: Buffer[] = []
    do {
      const content = this.matching(/^["']/, 'a string').slice(1, -1)
      parts.push(unescapeBytes(content) ?? this.fail('a string has an invalid escape sequence'))
    } while (this.isAtString())
    return Buffer.concat(parts)
  }

  /** Reads the statements between braces. */
  block(readStatement: () => void): void {
    this.expect('{')
    while (!this.accept('}')) {
      if (this.peek() === '') this.unexpected('"}"')
      if (!this.accept(';')) readStatement()
    }
  }

  unexpected(expected: string): never {
    const token = this.peek()
    this.fail(`expected ${expected}, got ${token === '' ? 'the end of the text' : shortText(token, 40)}`)
  }

  fail(reason: string): never {
    throw errorAt(this.file, this.line, reason)
  }
}

function describeInvalid(char: string): string {
  if (char === '/') return 'unterminated comment'
  return char === '"' || char === "'" ? 'unterminated string' : `unexpected character ${JSON.stringify(char)}`
}
