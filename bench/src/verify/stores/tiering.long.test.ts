/** Runs the failure scenario of tiered storage on the in-process S3 server. `npm run test:stores` runs it on real ones. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { type S3TestServer, startS3TestServer } from '@stratalog/bucket/testing'
import { TEST_SEED } from '@stratalog/test-support'
import { renderTieringReport, runTiering, type TieringReport } from './run-tiering.ts'
import { STORE_FAULTS } from './store-faults.ts'
import type { FaultyStore } from './store-server.ts'

/** While it is killed, the server executes requests but loses their responses. While it is paused, it holds them. */
function faultyStoreOf(server: S3TestServer, onKill: () => void): FaultyStore {
  let resumed = Promise.withResolvers<void>()
  return {
    name: 'the S3 server',
    urlOf: (prefix) => server.urlOf(prefix),
    start: async () => server.clearFaults(),
    kill: async () => {
      onKill()
      server.inject({ type: 'lost-response' })
    },
    pause: () => {
      resumed = Promise.withResolvers<void>()
      server.inject({ type: 'hold', until: resumed.promise })
    },
    resume: () => {
      server.clearFaults()
      resumed.resolve()
    },
  }
}

async function run(
  t: TestContext,
  { brokerCount, faults }: { readonly brokerCount: number; readonly faults: readonly string[] },
  onKill: (server: S3TestServer) => void = () => undefined,
): Promise<TieringReport> {
  const server = await startS3TestServer()
  t.after(() => server.close())
  const report = await runTiering({
    store: faultyStoreOf(server, () => onKill(server)),
    seed: TEST_SEED,
    brokerCount,
    faults,
    faultCount: faults.length,
    durationMs: Number.POSITIVE_INFINITY,
    isFixedOrder: false,
    healthTimeoutMs: 180_000,
    rate: 120,
    directory: await mkdtemp(join(tmpdir(), 'stratalog-tiering-')),
    log: (line) => console.log(line),
  })
  console.log(renderTieringReport(report))
  return report
}

test('brokers and the store are killed and paused: consumers and the bucket have every acknowledged value', async (t) => {
  const report = await run(t, { brokerCount: 3, faults: Object.keys(STORE_FAULTS) })
  assert.deepEqual(report.problems, [])
  assert.ok(report.valid)
  assert.ok(report.verdict.totals.ok > 500)
  assert.ok(report.bucketVerdict.totals.read >= report.verdict.totals.ok)
  await rm(report.directory, { recursive: true })
})

test('the scenario detects a store that loses objects when it is killed', async (t) => {
  // With this fault, the store is killed only after the brokers have stopped.
  const report = await run(t, { brokerCount: 1, faults: ['pause-store'] }, ({ objects }) => {
    for (const key of objects.keys()) if (/\/beta\/\w+\/0\/.*\.log$/.test(key)) objects.delete(key)
  })
  assert.deepEqual([report.valid, report.verdict.valid, report.bucketVerdict.valid], [false, true, false])
  assert.match(report.problems.join('\n'), /^reading beta-0 from the bucket: OBJECT_NOT_FOUND/)
  await rm(report.directory, { recursive: true })
})
