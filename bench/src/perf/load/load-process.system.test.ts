import { equal, ok, rejects } from 'node:assert/strict'
import { mkdtemp, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import type { LoadJob } from './job.ts'
import { runLoad } from './load-process.ts'

async function inDirectory(run: (job: LoadJob) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'bench-load-'))
  try {
    await run({
      kind: 'bare-write',
      address: '',
      topic: '',
      partitionCount: 1,
      directory,
      valueBytes: 1024,
      recordCount: 3000,
    })
  } finally {
    await rm(directory, { recursive: true })
  }
}

test('the plain writer writes all bytes to every replica file', async () => {
  await inDirectory(async (job) => {
    const { records, valueBytes, seconds } = await runLoad({ ...job, copyCount: 3 })
    equal(records, 3000)
    ok(seconds > 0)
    for (const copy of [0, 1, 2]) equal((await stat(join(job.directory, `bare-${copy}.log`))).size, valueBytes)
  })
})

test('the floor load reports one latency for round trips and sync together', async () => {
  await inDirectory(async (job) => {
    const { latencies } = await runLoad({ ...job, kind: 'floor', recordCount: 20, copyCount: 3 })
    equal(latencies['produce']?.count, 20)
    ok(latencies['produce'].p50 > 0)
  })
})

test('runLoad rejects when the load fails or is aborted', async () => {
  await inDirectory(async (job) => {
    await rejects(runLoad({ ...job, directory: join(job.directory, 'missing') }), /bare-write failed/)
    const endless: LoadJob = { ...job, kind: 'timed-consume', address: '127.0.0.1:1' }
    await rejects(runLoad(endless, [], AbortSignal.timeout(100)))
  })
})
