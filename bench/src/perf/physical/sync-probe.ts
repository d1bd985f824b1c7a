/** Measures synced appends to one file, one at a time, with sizes from 4 KiB to 896 KiB. */
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { LatencyHistogram } from '../load/latency-histogram.ts'
import { nowNs } from '../load/pacer.ts'
import type { Probe, ProbeContext, ProbeSample } from './probe.ts'

const KIBIBYTE = 1024
const MEGABYTE = 1e6
const NS_PER_SECOND = 1e9
/**
 * The benchmark cases; `cell` is a case's name in the results. The largest size is under 1 MiB, because aligned writes
 * of exactly 1 MiB take 6 times as long (ext4, Linux 6.18).
 */
const CASES: readonly { readonly cell: string; readonly bytes: number; readonly count: number }[] = [
  { cell: 'append 4 KiB, fdatasync', bytes: 4 * KIBIBYTE, count: 2000 },
  { cell: 'append 64 KiB, fdatasync', bytes: 64 * KIBIBYTE, count: 2000 },
  { cell: 'append 896 KiB, fdatasync', bytes: 896 * KIBIBYTE, count: 1200 },
]

export const syncProbe: Probe = async (context) => {
  const samples: ProbeSample[] = []
  for (const benchmarkCase of CASES) samples.push(await measureCase(context, benchmarkCase))
  return samples
}

async function measureCase(
  { directory, scale }: ProbeContext,
  { cell, bytes, count }: (typeof CASES)[number],
): Promise<ProbeSample> {
  const histogram = new LatencyHistogram()
  const chunk = Buffer.alloc(bytes, 'x')
  const appendCount = Math.ceil(count * scale)
  await using file = await open(join(directory, 'sync.log'), 'w')
  const startedNs = nowNs()
  for (let i = 0; i < appendCount; i++) {
    const beforeNs = nowNs()
    await file.write(chunk, 0, bytes, i * bytes)
    await file.datasync()
    histogram.record(nowNs() - beforeNs)
  }
  const seconds = (nowNs() - startedNs) / NS_PER_SECOND
  const { p50, p99 } = histogram.summary()
  const figures = {
    operationsPerSecond: appendCount / seconds,
    megabytesPerSecond: (appendCount * bytes) / MEGABYTE / seconds,
  }
  return { cell, figures: { ...figures, p50Microseconds: p50, p99Microseconds: p99 } }
}
