/** Reads a range of a history in offset order, with several requests in flight. Brokers use their own cache instead. */
import type { StratalogError } from '@stratalog/proto'
import type { ObjectStore, RequestOptions } from '../store/object-store.ts'
import { isLostObject } from '../store/store-errors.ts'
import { type PageLoader, withLastPageCache } from './history-walk.ts'
import { type History, isPage, type ReadableObject } from './manifest.ts'
import { FORMAT_LIMITS } from './object-builder.ts'
import { openVerifiedObject, RANGE_BYTES_MAX } from './object-pieces.ts'
import { type BlockedObject, blockEndOffset, blockIndexAt, readBlocks, readPage } from './verified-reads.ts'

export interface HistoryReadOptions extends RequestOptions {
  readonly fromOffset: number
  readonly endOffset: number
  /** Bytes to request ahead of those that the caller is processing. At least one request is ahead, whatever its size. */
  readonly prefetchBytes: number
}

export type HistoryPiece =
  /** Whole, verified batches. The first and last of a read may lie outside its range. */
  | { readonly kind: 'batches'; readonly key: string; readonly bytes: Buffer }
  /** Offsets whose object or page is missing or corrupt. The read continues after them. */
  | {
      readonly kind: 'lost'
      readonly key: string
      readonly startOffset: number
      readonly endOffset: number
      readonly error: StratalogError
    }

/** The offsets that one request, or one verified object, provides. */
interface Span {
  readonly key: string
  readonly startOffset: number
  readonly endOffset: number
  readonly bytes: number
  readonly load: (signal: AbortSignal) => Promise<AsyncIterable<Buffer> | Iterable<Buffer>>
  /** Returns one span per block. Absent if the span cannot be divided. */
  readonly divide?: (() => Iterable<Span>) | undefined
}

const BLOCKS_PER_REQUEST_MAX = 4

/** Errors: the store's, except for missing and corrupt objects, which are reported as pieces. */
export async function* readHistory(
  store: ObjectStore,
  history: History,
  options: HistoryReadOptions,
): AsyncGenerator<HistoryPiece, void, undefined> {
  const controller = new AbortController()
  const signal = options.signal === undefined ? controller.signal : AbortSignal.any([options.signal, controller.signal])
  const loadPage = withLastPageCache((page) => readPage(store, page, { signal }))
  const window: { readonly span: Span; readonly loading: ReturnType<Span['load']> }[] = []
  let windowBytes = 0
  try {
    for await (const span of spansOf(store, history, loadPage, options)) {
      while (window.length > 1 && windowBytes - window[0]!.span.bytes + span.bytes > options.prefetchBytes) {
        const oldest = window.shift()!
        windowBytes -= oldest.span.bytes
        yield* piecesOf(oldest.span, oldest.loading, signal)
      }
      const loading = span.load(signal)
      // The error is handled when the span is reached.
      loading.catch(() => undefined)
      window.push({ span, loading })
      windowBytes += span.bytes
    }
    for (let oldest = window.shift(); oldest !== undefined; oldest = window.shift()) {
      yield* piecesOf(oldest.span, oldest.loading, signal)
    }
  } finally {
    controller.abort()
  }
}

async function* piecesOf(
  span: Span,
  loading: ReturnType<Span['load']>,
  signal: AbortSignal,
): AsyncGenerator<HistoryPiece> {
  const { key, startOffset, endOffset } = span
  try {
    for await (const bytes of await loading) yield { kind: 'batches', key, bytes }
  } catch (error) {
    if (!isLostObject(error)) throw error
    // A corrupt block must not hide the intact ones of the same request.
    const blocks = error.code === 'OBJECT_CORRUPT' ? span.divide?.() : undefined
    if (blocks === undefined) yield { kind: 'lost', key, startOffset, endOffset, error }
    else for (const block of blocks) yield* piecesOf(block, block.load(signal), signal)
  }
}

async function* spansOf(
  store: ObjectStore,
  history: History,
  loadPage: PageLoader,
  range: HistoryReadOptions,
): AsyncGenerator<Span> {
  const fromOffset = Math.max(range.fromOffset, history.startOffset)
  for (const entry of history.entries) {
    if (entry.startOffset >= range.endOffset) return
    if (entry.endOffset <= fromOffset) continue
    if (!isPage(entry)) {
      yield* spansOfObject(store, entry, { ...range, fromOffset })
      continue
    }
    const entries = await loadPage(entry).catch((error: unknown) => {
      if (isLostObject(error)) return error
      throw error
    })
    if (entries instanceof Error) yield { ...entry, bytes: 0, load: () => Promise.reject(entries) }
    else yield* spansOf(store, { ...history, entries }, loadPage, range)
  }
}

function* spansOfObject(store: ObjectStore, object: ReadableObject, range: HistoryReadOptions): Generator<Span> {
  const { key, blocks, endOffset } = object
  if (blocks === undefined) {
    const bytes = Math.min(object.bytes, RANGE_BYTES_MAX)
    yield { ...object, bytes, load: (signal) => openVerifiedObject(store, object, { signal }) }
    return
  }
  const blocked = { key, blocks, endOffset }
  const prefetchBlockCount = Math.ceil(range.prefetchBytes / FORMAT_LIMITS.blockBytesMax)
  const blocksPerRequest = Math.max(1, Math.min(prefetchBlockCount, BLOCKS_PER_REQUEST_MAX))
  const endIndex = blockIndexAt(blocked, range.endOffset - 1) + 1
  for (let first = blockIndexAt(blocked, range.fromOffset); first < endIndex; first += blocksPerRequest) {
    yield spanOfBlocks(store, blocked, first, Math.min(first + blocksPerRequest, endIndex))
  }
}

function spanOfBlocks(store: ObjectStore, object: BlockedObject, first: number, end: number): Span {
  const blocks = object.blocks.slice(first, end)
  const divide = (): Span[] => blocks.map((_, index) => spanOfBlocks(store, object, first + index, first + index + 1))
  return {
    key: object.key,
    startOffset: blocks[0]![0],
    endOffset: blockEndOffset(object, end - 1),
    bytes: blocks.reduce((sum, [, bytes]) => sum + bytes, 0),
    load: (signal) => readBlocks(store, object, first, end, { signal }),
    divide: blocks.length > 1 ? divide : undefined,
  }
}
