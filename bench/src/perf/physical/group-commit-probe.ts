/**
 * Measures synced 4 KiB appends across 100 files, with three write methods and with 1, 4 and 16 concurrent appends.
 * The results guide the choice of the broker's write method and of its limit on concurrent flushes
 * (`flush.concurrency.max`).
 */
import { constants, writeSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { join } from 'node:path'
import { LatencyHistogram } from '../load/latency-histogram.ts'
import { Meter } from '../load/meter.ts'
import { nowNs } from '../load/pacer.ts'
import type { Probe, ProbeContext, ProbeSample } from './probe.ts'

const FILE_COUNT = 100
const CHUNK = Buffer.alloc(4096, 'x')
const OPERATION_COUNT = 5000
const PARALLELISMS = [1, 4, 16]
const MICROSECONDS_PER_SECOND = 1e6

interface WriteMethod {
  readonly name: string
  readonly flags: number
  readonly append: (file: FileHandle, position: number) => Promise<void>
}

const CREATE_FLAGS = constants.O_CREAT | constants.O_TRUNC | constants.O_WRONLY
const WRITE_METHODS: readonly WriteMethod[] = [
  {
    name: 'writev, fdatasync',
    flags: CREATE_FLAGS,
    append: async (file, position) => {
      await file.writev([CHUNK], position)
      await file.datasync()
    },
  },
  {
    name: 'write with O_DSYNC',
    flags: CREATE_FLAGS | constants.O_DSYNC,
    append: async (file, position) => {
      await file.write(CHUNK, 0, CHUNK.length, position)
    },
  },
  {
    name: 'write on the main thread, fdatasync',
    flags: CREATE_FLAGS,
    append: async (file, position) => {
      writeSync(file.fd, CHUNK, 0, CHUNK.length, position)
      await file.datasync()
    },
  },
]

export const groupCommitProbe: Probe = async (context) => {
  const samples: ProbeSample[] = []
  for (const method of WRITE_METHODS) {
    for (const parallelism of PARALLELISMS) samples.push(await measureMethod(context, method, parallelism))
  }
  return samples
}

async function measureMethod(
  { directory, scale }: ProbeContext,
  method: WriteMethod,
  parallelism: number,
): Promise<ProbeSample> {
  const path = (index: number) => join(directory, `group-${index}.log`)
  const files = await Promise.all(Array.from({ length: FILE_COUNT }, (_, index) => open(path(index), method.flags)))
  const histogram = new LatencyHistogram()
  const count = Math.ceil(OPERATION_COUNT * scale)
  const meter = new Meter()
  let next = 0
  const appendLoop = async (): Promise<void> => {
    while (next < count) {
      const operation = next++
      const beforeNs = nowNs()
      await method.append(files[operation % FILE_COUNT]!, Math.floor(operation / FILE_COUNT) * CHUNK.length)
      histogram.record(nowNs() - beforeNs)
    }
  }
  // There are more files than concurrent appends, so no file gets two appends at once.
  await Promise.all(Array.from({ length: parallelism }, appendLoop))
  const { seconds, cpuSeconds } = meter.read()
  for (const file of files) await file.close()
  const { p50, p99 } = histogram.summary()
  return {
    // `cell` is the name of the benchmark case.
    cell: `100 files, 4 KiB, ${method.name}, ${parallelism} at once`,
    figures: {
      operationsPerSecond: count / seconds,
      p50Microseconds: p50,
      p99Microseconds: p99,
      cpuMicrosecondsPerOperation: (cpuSeconds * MICROSECONDS_PER_SECOND) / count,
    },
  }
}
