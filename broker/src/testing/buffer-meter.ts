/** Samples the off-heap memory of live buffers, and records its peak above the initial value. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

const MIB = 1024 * 1024
const SAMPLE_INTERVAL_MS = 100

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

export class BufferMeter implements Disposable {
  readonly #startBytes: number = bufferBytes()
  #peakBytes = 0
  sampleCount = 0
  readonly #timer: NodeJS.Timeout = setInterval(() => {
    this.sampleCount++
    // Garbage collection is expensive, so skip it unless the allocated bytes exceed the peak.
    const mayExceedPeak = process.memoryUsage().arrayBuffers - this.#startBytes > this.#peakBytes
    if (mayExceedPeak) this.#peakBytes = Math.max(this.#peakBytes, bufferBytes() - this.#startBytes)
  }, SAMPLE_INTERVAL_MS)

  get peakMib(): number {
    return Math.round(this.#peakBytes / MIB)
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
  }
}

function bufferBytes(): number {
  // V8 frees unreachable buffers in the background after a collection. The second collection waits until it is done.
  collectGarbage()
  collectGarbage()
  return process.memoryUsage().arrayBuffers
}
