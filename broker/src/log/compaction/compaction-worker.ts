/** Entry point of the compaction worker thread, which serves requests from compaction-thread.ts. */
import { serveTasks } from '@stratalog/proto/threads'
import {
  ChunkFault,
  type CompactionChunk,
  type FilteredChunk,
  type FilterRequest,
  InlineCompactionEngine,
  type MappedChunk,
  type RoundStart,
} from './compaction-work.ts'

/** A chunk whose buffer is transferred to the worker. */
export type SentChunk = Omit<CompactionChunk, 'bytes'> & { readonly bytes: Uint8Array }

/** The offsets below which a filter request may change batches, remove tombstones and merge empty batches. */
export type FilterEndOffsets = Omit<FilterRequest, keyof CompactionChunk>

/** Requests are sent one at a time, and each gets one reply. */
export type CompactionRequest =
  | { readonly kind: 'begin'; readonly start: RoundStart }
  | { readonly kind: 'map'; readonly chunk: SentChunk }
  | { readonly kind: 'filter'; readonly chunk: SentChunk; readonly ends: FilterEndOffsets }
  | { readonly kind: 'end' }

/** `fault` reports a corrupt batch in the chunk. */
export type CompactionReply =
  | { readonly kind: 'done' }
  | { readonly kind: 'mapped'; readonly mapped: MappedChunk }
  | { readonly kind: 'filtered'; readonly filtered: Omit<FilteredChunk, 'bytes'>; readonly bytes: Uint8Array | null }
  | { readonly kind: 'fault'; readonly offset: number; readonly at: number; readonly reason: string }

const engine = new InlineCompactionEngine()

function handle(request: CompactionRequest): CompactionReply {
  switch (request.kind) {
    case 'begin':
      engine.begin(request.start)
      return { kind: 'done' }
    case 'map':
      return { kind: 'mapped', mapped: engine.map(fromSentChunk(request.chunk)) }
    case 'filter': {
      const { bytes, ...filtered } = engine.filter({ ...fromSentChunk(request.chunk), ...request.ends })
      return { kind: 'filtered', filtered, bytes }
    }
    case 'end':
      engine.end()
      return { kind: 'done' }
  }
}

function fromSentChunk({ bytes, ...chunk }: SentChunk): CompactionChunk {
  return { ...chunk, bytes: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength) }
}

function replyTo(request: CompactionRequest): CompactionReply {
  try {
    return handle(request)
  } catch (error) {
    if (!(error instanceof ChunkFault)) throw error
    return { kind: 'fault', offset: error.offset, at: error.at, reason: error.reason }
  }
}

serveTasks(replyTo, (reply) => {
  // Large buffers are transferred. Small ones are copied, because they are slices of Node's shared pool.
  const bytes = reply.kind === 'filtered' ? reply.bytes : null
  return bytes !== null && bytes.byteLength === bytes.buffer.byteLength ? [bytes.buffer as ArrayBuffer] : []
})
