/**
 * Decompresses LZ4 frames in WebAssembly (lz4-expand.wat). The frame is copied into the WebAssembly memory.
 *
 * This is faster than the native package, which also copies its output and must check the bounds of every copy. The
 * WebAssembly sandbox makes those checks unnecessary.
 * Memory: 8 MiB per decompressing thread. Only the part that the thread's largest frame needed is resident.
 */
import { LZ4_EXPAND_WASM } from '../../generated/lz4-expand.ts'
import { memoize } from '../native-module.ts'
import type { Lz4Frame } from './lz4-frame.ts'

/** The exports of lz4-expand.wat. */
interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer }
  /**
   * Decompresses the block in `[at, end)` to the address `to`. Matches may refer back as far as `history`, and the
   * output may extend to `limit`. Returns the end of the output, or -1 on failure.
   */
  expand(at: number, end: number, to: number, history: number, limit: number): number
}

/** Undefined when Node runs with `--jitless`. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object
  readonly Instance: new (module: object) => { readonly exports: Exports }
}

/** The WebAssembly code may access up to this many bytes past the end of a range that it copies. */
const OVERRUN_BYTES = 64

export class WasmLz4 {
  readonly #expand: Exports['expand']
  readonly #memory: Buffer

  constructor() {
    const { exports } = new WebAssembly.Instance(new WebAssembly.Module(Buffer.from(LZ4_EXPAND_WASM, 'base64')))
    this.#expand = exports.expand
    this.#memory = Buffer.from(exports.memory.buffer)
  }

  /**
   * Decompresses a frame into memory that the next call overwrites. Returns null if the frame does not fit the memory,
   * has a malformed block or exceeds `maxBytes`.
   */
  decompress(input: Buffer, frame: Lz4Frame, maxBytes: number): Buffer | null {
    const memory = this.#memory
    const outputStart = input.length
    const outputLimit = outputStart + Math.min(frame.outputBytesMax, maxBytes)
    if (outputLimit + OVERRUN_BYTES > memory.length) return null
    memory.set(input)
    let to = outputStart
    for (const { start, end, compressed, sizeMax } of frame.blocks) {
      const limit = Math.min(outputLimit, to + sizeMax)
      if (compressed) to = this.#expand(start, end, to, frame.linked ? outputStart : to, limit)
      else to = end - start > limit - to ? -1 : to + input.copy(memory, to, start, end)
      if (to === -1) return null
    }
    return memory.subarray(outputStart, to)
  }
}

/**
 * Returns this thread's decompressor. Returns null if WebAssembly or vector instructions are unavailable, or if there
 * is not enough address space for the WebAssembly memory (`ulimit -v`).
 */
export const wasmLz4: () => WasmLz4 | null = memoize(() => {
  try {
    return new WasmLz4()
  } catch {
    return null
  }
})
