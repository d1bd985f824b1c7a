/**
 * Runs the CPU work of compaction in a worker thread. The broker's main thread does the I/O; the worker hashes,
 * decompresses and compresses.
 *
 * A round is one compaction pass over a partition's log, which is read in chunks. The thread runs one round at a time.
 * It starts with the first round and exits when idle, so a broker without compacted topics has no such thread. Each
 * chunk is copied once, into a buffer that is then transferred to the thread.
 */
import { existsSync } from 'node:fs'
import { Worker } from 'node:worker_threads'
import { invariant, type Resolvers, withResolvers } from '@stratalog/proto'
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
  /** False in a bundled program, which lacks the thread's file. */
  static get isAvailable(): boolean {
    return workerEntry() !== null
  }

  #worker: Worker | null = null
  #pending: Resolvers<CompactionReply> | null = null
  #idleTimer: NodeJS.Timeout | undefined

  async begin(start: RoundStart): Promise<void> {
    clearTimeout(this.#idleTimer)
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
    if (this.#worker !== null) await this.#request({ kind: 'end' }, [])
    this.#idleTimer = setTimeout(() => void this.close(), IDLE_MS)
    this.#idleTimer.unref()
  }

  /** Terminates the thread. The next round starts a new one. */
  async close(): Promise<void> {
    clearTimeout(this.#idleTimer)
    const worker = this.#worker
    this.#worker = null
    await worker?.terminate()
  }

  async #request(request: CompactionRequest, transfer: ArrayBuffer[]): Promise<CompactionReply> {
    invariant(this.#pending === null, 'the compaction thread already has a request in flight')
    this.#worker ??= this.#start()
    const worker = this.#worker
    worker.ref()
    try {
      this.#pending = withResolvers()
      worker.postMessage(request, transfer)
      const reply = await this.#pending.promise
      if (reply.kind === 'fault') throw new ChunkFault(reply.offset, reply.at, reply.reason)
      if (reply.kind === 'failed') throw new Error(`compaction: ${reply.message}`)
      return reply
    } finally {
      this.#pending = null
      worker.unref()
    }
  }

  #start(): Worker {
    const entry = workerEntry()
    invariant(entry !== null, 'the entry file of the compaction thread is missing')
    const worker = new Worker(entry, { name: 'compaction' })
    worker.on('message', (reply: CompactionReply) => this.#pending?.resolve(reply))
    worker.on('error', (error) => this.#onWorkerExit(worker, error))
    worker.on('exit', (code) =>
      this.#onWorkerExit(worker, new Error(`the compaction thread has exited with code ${code}`)),
    )
    return worker
  }

  #onWorkerExit(worker: Worker, error: Error): void {
    if (this.#worker === worker) this.#worker = null
    this.#pending?.reject(error)
  }
}

function workerEntry(): URL | null {
  // Code that is bundled as CommonJS has no URL.
  const moduleUrl: string | undefined = import.meta.url
  if (moduleUrl === undefined) return null
  // `.ts` from source, `.js` when compiled.
  const extension = moduleUrl.slice(-3)
  const entry = new URL(`./compaction-worker${extension}`, moduleUrl)
  return existsSync(entry) ? entry : null
}

/** Copies the chunk into memory that can be transferred. */
function toSentChunk({ bytes, baseOffset, minEpoch, aborted = [] }: CompactionChunk): SentChunk {
  return { bytes: new Uint8Array(bytes), baseOffset, minEpoch, aborted }
}
