/** Rewrites bytes in place, because after a failed sync the kernel marks their pages as clean and never stores them. */
import { invariant } from '@stratalog/proto'
import type { FileHandle } from '../storage/file-system.ts'

const CHUNK_BYTES = 1024 * 1024

/** The next sync of the file then covers the bytes from `from` up to `to`. */
export async function rewrite(file: FileHandle, from: number, to: number): Promise<void> {
  const buffer = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, to - from))
  for (let at = from; at < to;) {
    const readBytes = await file.read(buffer.subarray(0, Math.min(buffer.length, to - at)), at)
    invariant(readBytes > 0, 'the rewritten file has become shorter')
    await file.write([buffer.subarray(0, readBytes)], at)
    at += readBytes
  }
}
