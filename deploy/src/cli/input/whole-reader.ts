/** Reads all of an input as one item. Its bytes are kept, unless it must be text or has an `--encoding`. */
import type { InputReader, ReaderOptions } from './input-reader.ts'
import { invalidLine } from './input-record.ts'
import { decodeText } from './text-chunks.ts'

export class WholeReader implements InputReader {
  readonly source: string | null
  readonly label = 'the content'
  readonly lineNumber = 1
  readonly #options: ReaderOptions
  readonly #isText: boolean

  constructor(options: ReaderOptions, isText: boolean) {
    this.source = options.source
    this.#options = options
    this.#isText = isText || !['auto', 'binary'].includes(options.encoding)
  }

  async *read(chunks: AsyncIterable<Buffer>): AsyncGenerator<Iterable<Buffer>, void, undefined> {
    const { encoding, itemBytesMax } = this.#options
    const parts: Buffer[] = []
    let bytes = 0
    for await (const chunk of this.#isText ? decodeText(chunks, encoding, this.source) : chunks) {
      const part = typeof chunk === 'string' ? Buffer.from(chunk) : chunk
      bytes += part.length
      if (bytes > itemBytesMax) throw invalidLine(this, `is longer than ${itemBytesMax} bytes`, 'split the input')
      parts.push(part)
    }
    yield [Buffer.concat(parts)]
  }
}
