/**
 * Fuzzes a parser: runs it on generated inputs, one after another, and separates expected rejections from findings.
 *
 * A finding is any outcome other than a successful parse or the parser's own typed error. Allocating more than
 * {@link BUFFER_BYTES_MAX} for one input is also a finding. Allocations are counted where Buffers are created, because
 * memory that is never written does not appear in the process's memory use. Hangs and a full heap terminate the thread,
 * and are handled in fuzz-thread.ts.
 */
import type { FuzzTarget } from '@stratalog/proto/fuzzing'
import { mutateSample } from './mutate.ts'
import { randomForInput } from './random.ts'

/** Total Buffer memory that one input may allocate. */
export const BUFFER_BYTES_MAX: number = 64 * 1024 * 1024

export interface FuzzFinding {
  readonly target: string
  readonly inputIndex: number
  readonly kind: 'error' | 'memory' | 'hang'
  /** The error with its stack, or a description. */
  readonly text: string
}

export interface FuzzTally {
  readonly inputCount: number
  readonly parsedCount: number
  readonly findings: readonly FuzzFinding[]
}

/** A range of consecutive inputs for the parser named `target`. Each input is derived from the seed and its index. */
export interface FuzzRange {
  readonly seed: number
  readonly target: string
  readonly fromIndex: number
  readonly count: number
}

export function generateInput(
  target: FuzzTarget,
  samples: readonly Buffer[],
  seed: number,
  inputIndex: number,
): Buffer {
  const random = randomForInput(seed, target.name, inputIndex)
  const input = mutateSample(random, samples)
  return target.repair !== undefined && random(2) === 0 ? target.repair(input) : input
}

/** @param onInput called before each input is parsed */
export async function runInputs(
  target: FuzzTarget,
  { seed, fromIndex, count }: FuzzRange,
  onInput: (inputIndex: number) => void,
): Promise<FuzzTally> {
  const samples = await target.samples()
  const memory = trackBufferAllocations()
  const findings: FuzzFinding[] = []
  let parsedCount = 0
  for (let inputIndex = fromIndex; inputIndex < fromIndex + count; inputIndex++) {
    const input = generateInput(target, samples, seed, inputIndex)
    onInput(inputIndex)
    memory.bytes = 0
    try {
      const parsing = target.parse(input)
      if (parsing instanceof Promise) await parsing
      parsedCount++
    } catch (error) {
      if (!target.isRefusal(error))
        findings.push({ target: target.name, inputIndex, kind: 'error', text: textOf(error) })
    }
    if (memory.bytes > BUFFER_BYTES_MAX) {
      const text = `${input.length} bytes of input made it allocate ${memory.bytes}`
      findings.push({ target: target.name, inputIndex, kind: 'memory', text })
    }
  }
  return { inputCount: count, parsedCount, findings }
}

const allocated = { bytes: 0 }
let isCounting = false

/** Counts the bytes of all Buffers that this thread creates from now on. */
function trackBufferAllocations(): { bytes: number } {
  if (isCounting) return allocated
  isCounting = true
  for (const name of ['alloc', 'allocUnsafe', 'allocUnsafeSlow'] as const) {
    const allocate = Buffer[name] as (size: number, ...rest: unknown[]) => Buffer
    Object.defineProperty(Buffer, name, {
      value: (size: number, ...rest: unknown[]) => {
        allocated.bytes += size
        return allocate(size, ...rest)
      },
    })
  }
  return allocated
}

function textOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? String(error)) : `${typeof error} ${String(error)}`
}
