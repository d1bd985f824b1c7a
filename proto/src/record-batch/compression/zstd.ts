/** Zstandard of node:zlib, which Node has since 22.15. It is looked up when used, so that all else runs without it. */
import * as zlib from 'node:zlib'
import { StratalogError } from '../../stratalog-error.ts'

export type NodeZstd = Pick<
  typeof zlib,
  'createZstdCompress' | 'zstdCompress' | 'zstdCompressSync' | 'zstdDecompress' | 'zstdDecompressSync'
>

/** Errors: UNSUPPORTED_COMPRESSION_TYPE on a Node without zstd. @param from for tests. */
export function nodeZstd(from: Partial<NodeZstd> = zlib): NodeZstd {
  if (typeof from.zstdCompressSync === 'function') return from as NodeZstd
  throw new StratalogError('UNSUPPORTED_COMPRESSION_TYPE', 'this Node has no zstd', {
    hint: 'Run Node 22.15 or later. Records that are still to be written can also be compressed with gzip, snappy or lz4.',
  })
}
