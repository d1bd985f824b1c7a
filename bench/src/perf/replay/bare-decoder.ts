/**
 * The baseline for replays from files: one loop that reads segment files in large chunks, checks each batch's CRC, and
 * reads each record's key and value. It uses no manifest, index or offset range.
 */
import { closeSync, openSync, readSync } from 'node:fs'
import { decodeBatchSync, iterateBatches, verifyBatchCrc } from '@stratalog/proto/records'

const CHUNK_BYTES = 4 * 1024 * 1024

export interface BareCounts {
  readonly recordCount: number
  /** Bytes of keys and values. */
  readonly contentBytes: number
  readonly fileBytes: number
}

/** Decodes the files synchronously, on the calling thread. Throws on corruption. */
export function decodeBare(paths: readonly string[]): BareCounts {
  const counts = { recordCount: 0, contentBytes: 0, fileBytes: 0 }
  for (const path of paths) {
    const fd = openSync(path, 'r')
    try {
      decodeFile(fd, counts)
    } finally {
      closeSync(fd)
    }
  }
  return counts
}

function decodeFile(fd: number, counts: { recordCount: number; contentBytes: number; fileBytes: number }): void {
  let carriedOverBytes = 0
  let chunk = Buffer.allocUnsafe(CHUNK_BYTES)
  for (;;) {
    const readBytes = readSync(fd, chunk, carriedOverBytes, chunk.length - carriedOverBytes, null)
    if (readBytes === 0) {
      if (carriedOverBytes > 0) throw new Error(`${carriedOverBytes} bytes are not a complete batch`)
      return
    }
    counts.fileBytes += readBytes
    const end = carriedOverBytes + readBytes
    let position = 0
    for (const batch of iterateBatches(chunk, { end, partialTail: 'stop' })) {
      if (!verifyBatchCrc(chunk, batch.position, batch.header.sizeBytes)) throw new Error('the CRC does not match')
      position = batch.position + batch.header.sizeBytes
      if (batch.header.control) continue
      decodeBatchSync(chunk, batch.position).forEach(({ key, value }) => {
        counts.recordCount++
        counts.contentBytes += (key?.length ?? 0) + (value?.length ?? 0)
      })
    }
    carriedOverBytes = end - position
    const next = carriedOverBytes === chunk.length ? Buffer.allocUnsafe(chunk.length * 2) : chunk
    chunk.copy(next, 0, position, end)
    chunk = next
  }
}
