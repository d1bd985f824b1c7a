/** The failure suite's scenario `hosts`, with each fault once. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TEST_SEED, temporaryDirectory } from '@stratalog/test-support'
import { HOST_FAULTS, runHosts } from '../hosts/run-hosts.ts'
import { renderReport } from '../report.ts'

test('three hosts with two processes each lose no record', async (t) => {
  const faults = Object.keys(HOST_FAULTS)
  const report = await runHosts({
    seed: TEST_SEED,
    brokerCount: 6,
    faults,
    faultCount: faults.length,
    isFixedOrder: true,
    durationMs: Number.POSITIVE_INFINITY,
    rate: 400,
    healthTimeoutMs: 180_000,
    directory: temporaryDirectory(t),
    log: (line) => console.log(line),
  })
  console.log(renderReport(report, HOST_FAULTS))
  assert.deepEqual([report.problems, report.verdict.valid, report.faults.length], [[], true, faults.length])
})
