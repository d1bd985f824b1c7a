/** A short run of the failure suite's scenario `admin`, with the faults in which the controller knows the least. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { TEST_SEED } from '@stratalog/test-support'
import { ADMIN_FAULTS } from '../admin/admin-faults.ts'
import { ADMIN_BROKER_COUNT, renderAdminReport, runAdmin } from '../admin/run-admin.ts'

test('moves that are cancelled or replaced after their promotion lose no record', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-admin-'))
  const faults = [...Object.keys(ADMIN_FAULTS).filter((name) => name.endsWith('@promoted')), 'random-changes']
  const report = await runAdmin({
    seed: TEST_SEED,
    brokerCount: ADMIN_BROKER_COUNT,
    faults,
    faultCount: faults.length,
    isFixedOrder: true,
    durationMs: Number.POSITIVE_INFINITY,
    rate: 40,
    healthTimeoutMs: 180_000,
    directory,
    log: (line) => console.log(line),
  })
  console.log(renderAdminReport(report))
  assert.deepEqual(report.problems, [])
  assert.ok(report.verdict.valid)
  assert.equal(report.faults.length, faults.length)
  await rm(directory, { recursive: true, force: true })
})
