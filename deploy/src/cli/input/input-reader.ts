/** The interface of the input formats of `produce` and `queue put`. */
import type { LineLocation } from './input-record.ts'
import type { EncodingChoice } from './text-encoding.ts'

/** Reads one input. Its location is that of the item it yielded last, and finally that of the end of the input. */
export interface InputReader extends LineLocation {
  /**
   * Yields batches of items for `readInputRecord`: lines, or JSON texts. Each batch must be read before the next is
   * requested. Errors: `INPUT_INVALID` naming the line.
   */
  read(chunks: AsyncIterable<Buffer>): AsyncIterable<Iterable<Buffer>>
}

export interface ReaderOptions {
  /** Name of the file; `null` = standard input. */
  readonly source: string | null
  readonly encoding: EncodingChoice
  /** The caller discards the items up to this line, so they need not be valid. */
  readonly skipLines: number
  readonly itemBytesMax: number
}
