/**
 * Splits one input (a file or standard input) into lines.
 *
 * Lines end at `\n` or `\r\n`, or at `\r` if the input has no `\n`. They are converted to UTF-8, and must be valid. With
 * `--encoding binary`, they end at `\n` and keep their bytes.
 */
import { isUtf8 } from 'node:buffer'
import { invalidLine, type LineLocation } from './input-record.ts'
import { LineSplitter } from './line-splitter.ts'
import {
  BINARY_HINT,
  ENCODING_HINT,
  type EncodingChoice,
  encodingOf,
  type InputEncoding,
  isPartialByteOrderMark,
} from './text-encoding.ts'

export interface InputLinesOptions {
  /** Name of the file; `null` = standard input. */
  readonly source: string | null
  readonly encoding: EncodingChoice
  /** Whether the lines must be text, as JSON must. */
  readonly isText: boolean
  readonly lineBytesMax: number
}

const CARRIAGE_RETURN = 0x0d
const UTF16_NEWLINES: Readonly<Record<string, Buffer>> = {
  'utf-16le': Buffer.of(0x0a, 0),
  'utf-16be': Buffer.of(0, 0x0a),
}

export class InputLines implements LineLocation {
  readonly #options: InputLinesOptions
  /** The first bytes of the input, buffered until the encoding can be detected. */
  #head: Buffer = Buffer.alloc(0)
  #splitter: LineSplitter | null = null
  /** Converts a line to UTF-8; `null` = lines are not changed. */
  #toUtf8: ((line: Buffer) => Buffer) | null = null
  #lineNumber = 0

  constructor(options: InputLinesOptions) {
    this.#options = options
  }

  get source(): string | null {
    return this.#options.source
  }

  /** The 1-based number of the most recently returned line. */
  get lineNumber(): number {
    return this.#lineNumber
  }

  /**
   * Yields the lines that `chunk` completes. They may be views of `chunk`.
   * Errors: `INPUT_INVALID` for a line that is too long or not valid text.
   */
  *push(chunk: Buffer): Generator<Buffer, void, undefined> {
    let bytes = chunk
    if (this.#splitter === null) {
      this.#head = this.#head.length === 0 ? chunk : Buffer.concat([this.#head, chunk])
      if (isPartialByteOrderMark(this.#head)) return
      bytes = this.#detectEncoding()
    }
    yield* this.#lines(bytes)
  }

  /** Ends the input, and yields the last line if it has no trailing newline. Errors: the same as for `push`. */
  *end(): Generator<Buffer, void, undefined> {
    if (this.#splitter === null) yield* this.#lines(this.#detectEncoding())
    const last = this.#splitter?.end() ?? null
    if (last === null) return
    let rest = this.#convert(last)
    if (this.#lineNumber === 0 && this.#toUtf8 !== null) {
      for (let at = rest.indexOf(CARRIAGE_RETURN); at !== -1; at = rest.indexOf(CARRIAGE_RETURN)) {
        this.#lineNumber++
        yield rest.subarray(0, at)
        rest = rest.subarray(at + 1)
      }
    }
    this.#lineNumber++
    yield rest
  }

  *#lines(bytes: Buffer): Generator<Buffer, void, undefined> {
    for (const line of this.#splitter!.push(bytes)) {
      const converted = this.#convert(line)
      this.#lineNumber++
      yield converted
    }
  }

  #convert(line: Buffer): Buffer {
    if (this.#toUtf8 === null) return line
    const text = this.#toUtf8(line)
    return text[text.length - 1] === CARRIAGE_RETURN ? text.subarray(0, -1) : text
  }

  /**
   * Chooses the encoding, and creates the line splitter and the converter for it.
   * @returns the first bytes without the byte order mark.
   */
  #detectEncoding(): Buffer {
    const { encoding: choice, isText, source, lineBytesMax } = this.#options
    const encoding = encodingOf(this.#head, choice, isText, source)
    const tooLong = (): Error =>
      invalidLine(
        this.#nextLocation,
        `is longer than ${lineBytesMax} bytes`,
        'each line is one record: check the line endings',
      )
    this.#splitter = new LineSplitter(lineBytesMax, tooLong, UTF16_NEWLINES[encoding.name])
    this.#toUtf8 = this.#createConverter(encoding)
    return this.#head.subarray(encoding.markBytes)
  }

  get #nextLocation(): LineLocation {
    return { source: this.source, lineNumber: this.#lineNumber + 1 }
  }

  #createConverter({ name }: InputEncoding): ((line: Buffer) => Buffer) | null {
    if (name === 'bytes') return null
    const hint = this.#options.isText ? ENCODING_HINT : ENCODING_HINT + BINARY_HINT
    const invalidEncodingError = (): Error => invalidLine(this.#nextLocation, `is not ${name}`, hint)
    if (name === 'utf-8') {
      return (line) => {
        if (isUtf8(line)) return line
        throw invalidEncodingError()
      }
    }
    const decoder = new TextDecoder(name, { fatal: true, ignoreBOM: true })
    return (line) => {
      try {
        return Buffer.from(decoder.decode(line))
      } catch {
        throw invalidEncodingError()
      }
    }
  }
}
