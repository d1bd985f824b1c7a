/**
 * Zstandard from node:zlib, available since Node 22.15. It is looked up on use, so that other codecs work without it.
 */
import * as zlib from 'node:zlib'
import { StratalogError } from '../../stratalog-error.ts'

type ZstdFunction = 'createZstdCompress' | 'zstdCompress' | 'zstdCompressSync' | 'zstdDecompress' | 'zstdDecompressSync'

/** Empty with the types of Node 20, which lack these functions. */
export type NodeZstd = Pick<typeof zlib, ZstdFunction & keyof typeof zlib>

/**
 * Returns the zstd functions of node:zlib. Errors: UNSUPPORTED_COMPRESSION_TYPE on a Node without zstd.
 *
 * @param from replaces node:zlib in tests.
 */
export function nodeZstd(from: Partial<NodeZstd> = zlib): NodeZstd {
  if (typeof from.zstdCompressSync === 'function') return from as NodeZstd
  throw new StratalogError('UNSUPPORTED_COMPRESSION_TYPE', 'this Node has no zstd', {
    hint: 'Run Node 22.15 or later. Producers can also use gzip, snappy or lz4.',
  })
}
