/**
 * Hashes objects in a worker thread. Without the processor's SHA extensions, a full object takes 50 ms. The thread pool
 * of `crypto.subtle` would need a copy, whereas the bytes move to the thread and back.
 */
import { bufferOf, StratalogError } from '@stratalog/proto'
import { TaskThread, workerEntry } from '@stratalog/proto/threads'
import { sha256Of } from '../format/manifest-codec.ts'

const INLINE_BYTES_MAX = 256 * 1024
const IDLE_MS = 60_000

interface Message {
  readonly body: Uint8Array
}

const ENTRY = workerEntry(import.meta.url, 'hash-worker')
const THREAD =
  ENTRY && new TaskThread<Message, Message & { readonly sha256: string }>(ENTRY, { name: 'stratalog-hash', crashError })
let runningCount = 0

/** @param body must not share its ArrayBuffer. Only the returned body may be used afterwards. */
export async function hashInThread(body: Buffer): Promise<{ readonly body: Buffer; readonly sha256: string }> {
  if (THREAD === null || body.length <= INLINE_BYTES_MAX) return { body, sha256: sha256Of(body) }
  runningCount++
  try {
    const result = await THREAD.run({ body }, { transfer: [body.buffer as ArrayBuffer] })
    return { body: bufferOf(result.body), sha256: result.sha256 }
  } finally {
    if (--runningCount === 0) THREAD.stopIfIdleFor(IDLE_MS)
  }
}

/** The round that needs the hash fails, and is retried. */
function crashError(cause: Error): StratalogError {
  return new StratalogError('BUCKET_UNAVAILABLE', `the thread that hashes objects has exited: ${cause.message}`, {
    cause,
  })
}
