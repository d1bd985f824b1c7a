/**
 * Limits the length of error messages. They quote user input and are sent in gRPC trailers, and clients reject trailers
 * larger than 8 KiB.
 *
 * The middle is replaced by a note of its length, because the start of a message says what failed and the end says why.
 */

/** The space reserved for the note that replaces the middle. */
const NOTE_LENGTH_MAX = 45

/**
 * Truncates the text and replaces lone surrogates.
 * @param lengthMax in characters, 60 or more.
 */
export function shortText(text: string, lengthMax: number): string {
  // Lone surrogates cannot be encoded in UTF-8, and decoders in other languages would reject the whole message.
  if (text.length <= lengthMax) return text.toWellFormed()
  const keptLength = Math.max(0, lengthMax - NOTE_LENGTH_MAX)
  const tailLength = keptLength >> 2
  const cutLength = text.length - keptLength
  const head = text.slice(0, keptLength - tailLength)
  return `${head}… (${cutLength} characters omitted) …${text.slice(text.length - tailLength)}`.toWellFormed()
}
