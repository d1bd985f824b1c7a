/** A short run of the scenario `groups` for CI: the members and brokers of one group under a few faults. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { renderGroupReport } from '../groups/groups-report.ts'
import { runGroups } from '../groups/run-groups.ts'

test('members killed, paused past their session and restarted, the coordinator killed: nothing is lost or stuck', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-groups-'))
  const faults = ['member-restart', 'member-pause', 'coordinator-and-member-kill']
  const report = await runGroups({
    seed: 1,
    brokerCount: 3,
    memberCount: 3,
    partitionCount: 12,
    recordCount: null,
    rate: 60,
    durationMs: 120_000,
    faultCount: faults.length,
    faults,
    isFixedOrder: true,
    healthTimeoutMs: 60_000,
    sessionTimeoutMs: 2000,
    // Other tests may load the machine; `npm run chaos` measures how fast a group settles.
    settleTargetMs: 30_000,
    input: null,
    directory,
    log: (line) => console.log(line),
  })
  console.log(renderGroupReport(report))
  assert.deepEqual(report.problems, [])
  assert.deepEqual(report.verdict.violations, [])
  assert.ok(report.verdict.writtenCount > 500)
  assert.deepEqual(Object.keys(report.verdict.faults).sort(), [...faults].sort())
  assert.ok(report.verdict.groupEpochs > 0)
  await rm(directory, { recursive: true, force: true })
})
