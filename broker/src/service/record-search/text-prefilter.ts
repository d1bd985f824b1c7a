/**
 * Rules out the records that cannot contain a search's text, by scanning the bytes of a whole batch. Pure.
 *
 * The scan reads UTF-8 as Latin-1, which needs no decoding. Its pattern has every spelling that `recordPredicate` accepts
 * for a part of the text: in any case, and with JSON's escapes.
 */
import type { Term } from '@stratalog/proto/filter-text'
import type { RecordReader } from '@stratalog/proto/records'

const PATTERN_CHARS_MAX = 32
/** The last code point that has a lower case. */
const CASED_MAX = 0x1e943
/** These can result from other bytes: the dot of a lower-case İ, a replacement, and half of a character. */
const UNRELIABLE = /\u0307|\ufffd|\p{Surrogate}/u
/** Bounds the string that is made of a batch, which also keeps it in the young generation. */
const WINDOW_BYTES = 96 * 1024
/** A character has at most two escapes of six bytes. */
const MATCH_BYTES_MAX = 12 * PATTERN_CHARS_MAX

let upperCases: Map<string, string[]> | null = null

export class TextPrefilter {
  readonly #plain: RegExp
  readonly #escaped: RegExp
  #records: RecordReader | null = null
  /** No match begins between the end of the previous record and this position. */
  #clearEnd = 0
  #isMatchAtClearEnd = false
  #window = { start: 0, end: 0, text: '', pattern: /(?:)/g }

  private constructor(characters: readonly string[]) {
    const patternOf = (spell: (character: string) => string[]): RegExp =>
      new RegExp(characters.map((each) => `(?:${casesOf(each).flatMap(spell).join('|')})`).join(''), 'gi')
    this.#plain = patternOf((each) => [bytesPattern(each)])
    this.#escaped = patternOf((each) => [bytesPattern(each), escapePattern(each)])
  }

  /** Returns null unless a term requires some text. */
  static of(terms: readonly Term[]): TextPrefilter | null {
    const parts = terms.flatMap((term) => (term.kind === 'text' ? term.text.toLowerCase().split(UNRELIABLE) : []))
    const longest = parts.reduce((a, b) => (b.length > a.length ? b : a), '')
    return longest === '' ? null : new TextPrefilter([...longest].slice(-PATTERN_CHARS_MAX))
  }

  /** Whether the record that `records` has just returned, or one that was skipped before it, may contain the text. */
  mayMatch(records: RecordReader): boolean {
    const { section, position: end } = records
    if (records !== this.#records) {
      this.#records = records
      this.#window = { ...this.#window, end: 0 }
      this.#skipTo(end)
      return true
    }
    while (this.#clearEnd < end && !this.#isMatchAtClearEnd) this.#scan(section, records.end)
    if (this.#clearEnd >= end) return false
    this.#skipTo(end)
    return true
  }

  #skipTo(position: number): void {
    this.#clearEnd = position
    this.#isMatchAtClearEnd = false
  }

  #scan(section: Buffer, sectionEnd: number): void {
    if (this.#clearEnd >= this.#window.end) {
      const start = this.#clearEnd
      const end = Math.min(start + WINDOW_BYTES, sectionEnd)
      const text = section.toString('latin1', start, Math.min(end + MATCH_BYTES_MAX, sectionEnd))
      this.#window = { start, end, text, pattern: text.includes('\\u') ? this.#escaped : this.#plain }
    }
    const { start, end, text, pattern } = this.#window
    pattern.lastIndex = this.#clearEnd - start
    const match = pattern.exec(text)
    this.#isMatchAtClearEnd = match !== null && start + match.index < end
    this.#clearEnd = this.#isMatchAtClearEnd ? start + match!.index : end
  }
}

/** The characters whose lower case is, or begins with, this one. The pattern's flag covers those of ASCII. */
function casesOf(character: string): string[] {
  if (upperCases === null) {
    upperCases = new Map([['ς', ['Σ']]])
    for (let code = 0x80; code <= CASED_MAX; code++) {
      const upper = String.fromCodePoint(code)
      const [lower] = upper.toLowerCase()
      if (lower !== upper) upperCases.set(lower!, [...(upperCases.get(lower!) ?? []), upper])
    }
  }
  return [character, ...(upperCases.get(character) ?? [])]
}

function bytesPattern(character: string): string {
  const bytes = Buffer.from(character).toString('hex').replace(/../g, '\\x$&')
  return '"\\/'.includes(character) ? `\\\\?${bytes}` : bytes
}

function escapePattern(character: string): string {
  const escapeOf = (text: string): string =>
    text.replace(/./gs, (unit) => `\\\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
  return /[a-z]/.test(character) ? `${escapeOf(character)}|${escapeOf(character.toUpperCase())}` : escapeOf(character)
}
