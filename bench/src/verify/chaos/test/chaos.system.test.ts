/** A short run of the failure suite for CI: a few faults on real processes. `npm run chaos` runs the full suite. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { renderReport } from '../report.ts'
import { type ChaosOptions, runChaos } from '../run-chaos.ts'

const SHORT = {
  seed: 1,
  brokerCount: 3,
  durationMs: 600_000,
  isFixedOrder: true,
  lossyChance: 0,
  rate: 120,
  healthTimeoutMs: 180_000,
  log: (line: string) => console.log(line),
}

async function run(options: Partial<ChaosOptions> & { readonly faults: readonly string[] }) {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-chaos-'))
  const report = await runChaos({ ...SHORT, faultCount: options.faults.length, ...options, directory })
  console.log(renderReport(report))
  return { report, cleanUp: () => rm(directory, { recursive: true, force: true }) }
}

test('a leader killed, a broker cut off, a bit flipped: nothing is lost', async () => {
  const { report, cleanUp } = await run({ faults: ['kill-leader', 'cut', 'flip-down'], idlePartitionCount: 60 })
  assert.deepEqual(report.problems, [])
  assert.ok(report.verdict.valid)
  assert.equal(report.faults.length, 3)
  assert.ok(report.verdict.totals.ok > 500)
  assert.ok(report.comparedBatches > 0)
  assert.equal(report.idle?.partitionCount, 60)
  await cleanUp()
})

test('the suite detects data loss on a disk that ignores syncs', async () => {
  const { report, cleanUp } = await run({
    brokerCount: 1,
    lossyChance: 1,
    faults: ['lying-power-loss'],
    seed: 2,
    // A broker no longer serves data that it has lost.
    healthTimeoutMs: 5000,
  })
  // Depending on what was lost, either the history checks detect it, or the broker does, which knows that its log was
  // flushed further and stops serving it.
  assert.ok(!report.verdict.valid || report.problems.length > 0)
  await cleanUp()
})
