/** A short run of the scenario `services` for CI: a few processes are killed while they work. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { runServices } from '../services/run-services.ts'
import { renderServiceReport } from '../services/services-report.ts'

test('services killed as soon as they start processing: each order gets its results exactly once', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-services-'))
  try {
    const report = await runServices({
      seed: 1,
      brokerCount: 3,
      serviceCount: 2,
      killCount: 6,
      sessionTimeoutMs: 1000,
      rate: 100,
      directory,
      log: (line) => console.log(line),
    })
    console.log(renderServiceReport(report))
    assert.deepEqual(report.problems, [])
    assert.deepEqual(report.verdict.violations, [])
    assert.equal(report.killCount, 6)
    assert.ok(report.verdict.resultCount > 200)
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
})
