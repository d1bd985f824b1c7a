/**
 * Determines the encoding of an input from `--encoding` or its byte order mark. An input with neither is read as UTF-8,
 * and is rejected if it looks like UTF-16.
 */
import { CommandError, usageError } from '../../diagnostics/command-error.ts'

/** Value of `--encoding`: one of these words or a name that `TextDecoder` knows. */
export type EncodingChoice = 'auto' | 'binary' | string

export interface InputEncoding {
  /** A name that `TextDecoder` knows; `bytes` = lines are not decoded. */
  readonly name: string
  /** Length of the byte order mark, which is not content. */
  readonly markBytes: number
}

interface ByteOrderMark {
  readonly name: string
  readonly bytes: Buffer
}

export const ENCODING_HINT = 'specify its encoding, such as --encoding windows-1252'
export const BINARY_HINT = ', or --encoding binary to store its bytes unchanged'
const UNSUPPORTED_UTF32 = 'utf-32'
/** Longer marks come first, because the UTF-32 mark starts with the UTF-16 mark. */
const BYTE_ORDER_MARKS: readonly ByteOrderMark[] = [
  { name: UNSUPPORTED_UTF32, bytes: Buffer.of(0xff, 0xfe, 0, 0) },
  { name: UNSUPPORTED_UTF32, bytes: Buffer.of(0, 0, 0xfe, 0xff) },
  { name: 'utf-8', bytes: Buffer.of(0xef, 0xbb, 0xbf) },
  { name: 'utf-16le', bytes: Buffer.of(0xff, 0xfe) },
  { name: 'utf-16be', bytes: Buffer.of(0xfe, 0xff) },
]
const SAMPLE_BYTES = 512
export const SAMPLE_BYTES_MIN = 8
/** Input looks like UTF-16 if at least this fraction of its characters has a zero byte, as Latin letters do. */
const LATIN_FRACTION_MIN = 0.9

/** Errors: `USAGE` for an unknown encoding. */
export function checkEncoding(choice: EncodingChoice): EncodingChoice {
  if (choice === 'auto' || choice === 'binary' || choice === 'utf-16') return choice
  try {
    return new TextDecoder(choice).encoding
  } catch {
    throw usageError(
      `--encoding ${JSON.stringify(choice)} is not known`,
      'use auto, binary, or a name such as utf-8, utf-16le, windows-1252, iso-8859-2 or shift_jis',
    )
  }
}

/** Whether `head` may be the beginning of a longer byte order mark. */
export function isPartialByteOrderMark(head: Buffer): boolean {
  return BYTE_ORDER_MARKS.some(({ bytes }) => bytes.length > head.length && bytes.subarray(0, head.length).equals(head))
}

/**
 * Determines the encoding of an input.
 * @param head the first bytes of the input.
 * @param mustBeText whether `--encoding binary` is ruled out, as for JSON.
 * @param source the input's name for error messages.
 * Errors: `INPUT_INVALID` if the byte order mark contradicts the choice, or if the input looks like UTF-16 without one.
 */
export function encodingOf(
  head: Buffer,
  choice: EncodingChoice,
  mustBeText: boolean,
  source: string | null,
): InputEncoding {
  if (choice === 'binary') return { name: 'bytes', markBytes: 0 }
  const input = source ?? 'the input'
  const mark = BYTE_ORDER_MARKS.find(({ bytes }) => head.subarray(0, bytes.length).equals(bytes))
  if (mark?.name === UNSUPPORTED_UTF32) throw invalid(`${input} is UTF-32, which cannot be read`, 'save it as UTF-8')
  const acceptsDetectedMark = choice === 'auto' || (choice === 'utf-16' && mark?.name !== 'utf-8')
  if (mark !== undefined) {
    if (acceptsDetectedMark || mark.name === choice) return { name: mark.name, markBytes: mark.bytes.length }
    throw invalid(`${input} begins with the byte order mark of ${mark.name}, not of ${choice}`, 'omit --encoding')
  }
  if (choice !== 'auto') return { name: choice === 'utf-16' ? 'utf-16le' : choice, markBytes: 0 }
  const unmarked = detectUtf16WithoutMark(head)
  if (unmarked !== null) {
    const bytes = mustBeText ? '' : BINARY_HINT
    throw invalid(`${input} looks like ${unmarked} without a byte order mark`, `add --encoding ${unmarked}${bytes}`)
  }
  return { name: 'utf-8', markBytes: 0 }
}

/** Detects UTF-16 without a byte order mark. In text of Latin letters, every second byte is zero. */
function detectUtf16WithoutMark(head: Buffer): string | null {
  const length = Math.min(SAMPLE_BYTES, head.length & ~1)
  if (length < SAMPLE_BYTES_MIN) return null
  const zeros = [0, 0] as [number, number]
  for (let at = 0; at < length; at++) if (head[at] === 0) zeros[at & 1 ? 1 : 0]++
  const zeroCountMin = (length / 2) * LATIN_FRACTION_MIN
  if (zeros[0] === 0 && zeros[1] >= zeroCountMin) return 'utf-16le'
  return zeros[1] === 0 && zeros[0] >= zeroCountMin ? 'utf-16be' : null
}

function invalid(message: string, hint: string): CommandError {
  return new CommandError('INPUT_INVALID', message, hint)
}
