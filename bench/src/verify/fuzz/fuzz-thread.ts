/**
 * Runs parsers in a worker thread, so that a hang or a full heap terminates only the thread and not the run.
 *
 * Before the thread parses an input, it writes the input's index to shared memory. If the thread hangs or dies, that
 * index identifies the input that caused it.
 */
import { parentPort, Worker, workerData } from 'node:worker_threads'
import { type FuzzFinding, type FuzzRange, type FuzzTally, runInputs } from './run-inputs.ts'
import { FUZZ_TARGETS } from './targets.ts'

/** An input that takes longer counts as a hang. Parsers need microseconds, but a loaded machine can stall them. */
const INPUT_MS_MAX = 5_000
const POLL_INTERVAL_MS = 500
const HEAP_MB_MAX = 256

export class FuzzThread {
  readonly #currentInputIndex = new Float64Array(new SharedArrayBuffer(8))
  #worker: Worker | null = null

  /** Runs a range of inputs. If an input terminates the thread, a new thread continues with the next one. */
  async run(range: FuzzRange): Promise<FuzzTally> {
    const endIndex = range.fromIndex + range.count
    const tallies: FuzzTally[] = []
    for (let fromIndex = range.fromIndex; fromIndex < endIndex;) {
      const part = await this.#runInWorker({ ...range, fromIndex, count: endIndex - fromIndex })
      tallies.push(part)
      fromIndex += part.inputCount
    }
    return {
      inputCount: range.count,
      parsedCount: tallies.reduce((sum, { parsedCount }) => sum + parsedCount, 0),
      findings: tallies.flatMap(({ findings }) => findings),
    }
  }

  async close(): Promise<void> {
    const worker = this.#worker
    this.#worker = null
    if (worker === null) return
    const ended = new Promise((resolve) => worker.once('exit', resolve))
    worker.postMessage(null)
    await ended
  }

  #runInWorker(range: FuzzRange): Promise<FuzzTally> {
    this.#currentInputIndex[0] = -1
    this.#worker ??= new Worker(new URL(import.meta.url), {
      workerData: this.#currentInputIndex,
      resourceLimits: { maxOldGenerationSizeMb: HEAP_MB_MAX },
    })
    const worker = this.#worker
    return new Promise((resolve, reject) => {
      let lastInputIndex = -1
      let lastProgressMs = performance.now()
      const timer = setInterval(() => {
        const inputIndex = this.#currentInputIndex[0]!
        if (inputIndex !== lastInputIndex) {
          lastInputIndex = inputIndex
          lastProgressMs = performance.now()
        } else if (inputIndex >= 0 && performance.now() - lastProgressMs > INPUT_MS_MAX) {
          reportThreadFailure({ kind: 'hang', text: `not finished after ${INPUT_MS_MAX} ms` })
        }
      }, POLL_INTERVAL_MS)
      const finishRange = (tally: FuzzTally): void => {
        clearInterval(timer)
        worker.off('message', finishRange).off('error', onWorkerError)
        resolve(tally)
      }
      /**
       * Handles a thread failure, and attributes it to the last input that the thread started. The thread's counts are
       * lost, except for the number of inputs.
       */
      const reportThreadFailure = ({ kind, text }: Pick<FuzzFinding, 'kind' | 'text'>): void => {
        const inputIndex = Math.max(range.fromIndex, this.#currentInputIndex[0]!)
        this.#worker = null
        void worker.terminate()
        const findings = [{ target: range.target, inputIndex, kind, text }]
        finishRange({ inputCount: inputIndex + 1 - range.fromIndex, parsedCount: 0, findings })
      }
      const onWorkerError = (error: Error & { code?: string }): void => {
        if (this.#currentInputIndex[0] === -1) {
          // Not caused by an input: creating the samples or loading the code failed.
          clearInterval(timer)
          reject(error)
          return
        }
        const isMemory = error.code === 'ERR_WORKER_OUT_OF_MEMORY'
        reportThreadFailure({
          kind: isMemory ? 'memory' : 'error',
          text: isMemory ? `over ${HEAP_MB_MAX} MB of heap` : String(error.stack),
        })
      }
      worker.on('message', finishRange).on('error', onWorkerError)
      worker.postMessage(range)
    })
  }
}

if (parentPort !== null && workerData instanceof Float64Array) {
  const port = parentPort
  const sharedInputIndex = workerData
  port.on('message', async (range: FuzzRange | null) => {
    if (range === null) {
      for (const { close } of FUZZ_TARGETS) await close?.()
      process.exit()
    }
    const target = FUZZ_TARGETS.find(({ name }) => name === range.target)!
    const tally = await runInputs(target, range, (inputIndex) => {
      sharedInputIndex[0] = inputIndex
    })
    sharedInputIndex[0] = -1
    port.postMessage(tally)
  })
}
