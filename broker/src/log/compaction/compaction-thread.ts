/**
 * Runs the CPU work of compaction in a worker thread. The broker's main thread does the I/O; the worker hashes,
 * decompresses and compresses.
 *
 * A round is one compaction pass over a partition's log, which is read in chunks. The thread runs one round at a time.
 * It starts with the first round and exits when idle, so a broker without compacted topics has no such thread. Each
 * chunk is copied once, into a buffer that is then transferred to the thread.
 */
import { invariant } from '@stratalog/proto'
import { TaskThread, workerEntry } from '@stratalog/proto/threads'
import {
  ChunkFault,
  type CompactionChunk,
  type CompactionEngine,
  type FilteredChunk,
  type FilterRequest,
  type MappedChunk,
  type RoundStart,
} from './compaction-work.ts'
import type { CompactionReply, CompactionRequest, SentChunk } from './compaction-worker.ts'

/** Time after which an idle thread is terminated. */
const IDLE_MS = 30_000

export class CompactionThread implements CompactionEngine {
  readonly #thread: TaskThread<CompactionRequest, CompactionReply>

  private constructor(entry: URL) {
    this.#thread = new TaskThread(entry, { name: 'compaction' })
  }

  /** Returns null in a bundled program, which lacks the thread's file. */
  static create(): CompactionThread | null {
    const entry = workerEntry(import.meta.url, 'compaction-worker')
    return entry === null ? null : new CompactionThread(entry)
  }

  async begin(start: RoundStart): Promise<void> {
    await this.#request({ kind: 'begin', start }, [])
  }

  async map(chunk: CompactionChunk): Promise<MappedChunk> {
    const sent = toSentChunk(chunk)
    const reply = await this.#request({ kind: 'map', chunk: sent }, [sent.bytes.buffer as ArrayBuffer])
    invariant(reply.kind === 'mapped', () => `a request to map got the reply ${reply.kind}`)
    return reply.mapped
  }

  async filter(request: FilterRequest): Promise<FilteredChunk> {
    const { end, tombstonesEnd, mergeEnd } = request
    const sent = toSentChunk(request)
    const ends = { end, tombstonesEnd, mergeEnd }
    const reply = await this.#request({ kind: 'filter', chunk: sent, ends }, [sent.bytes.buffer as ArrayBuffer])
    invariant(reply.kind === 'filtered', () => `a request to filter got the reply ${reply.kind}`)
    const { bytes, filtered } = reply
    return { ...filtered, bytes: bytes === null ? null : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength) }
  }

  async end(): Promise<void> {
    // The request frees the thread's key map, so it is not needed if no thread is running.
    if (this.#thread.isRunning) await this.#request({ kind: 'end' }, [])
    this.#thread.stopIfIdleFor(IDLE_MS)
  }

  /** Terminates the thread. The next round starts a new one. */
  close(): Promise<void> {
    return this.#thread.stop()
  }

  async #request(request: CompactionRequest, transfer: ArrayBuffer[]): Promise<CompactionReply> {
    const reply = await this.#thread.run(request, { transfer })
    if (reply.kind === 'fault') throw new ChunkFault(reply.offset, reply.at, reply.reason)
    return reply
  }
}

/** Copies the chunk into memory that can be transferred. */
function toSentChunk({ bytes, baseOffset, minEpoch, aborted = [] }: CompactionChunk): SentChunk {
  return { bytes: new Uint8Array(bytes), baseOffset, minEpoch, aborted }
}
