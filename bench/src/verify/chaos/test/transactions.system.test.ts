/** A short run of the scenario `transactions` for CI: writers and copiers under a few faults. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { runTransactions } from '../transactions/run-transactions.ts'
import { renderTransactionReport } from '../transactions/transactions-report.ts'

test('clients paused and killed as they commit, a coordinator killed: every transaction is atomic', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-transactions-'))
  const faults = ['client-hiccup-at-commit', 'client-kill-at-commit', 'coordinator-and-leader-kill']
  try {
    const report = await runTransactions({
      seed: 1,
      brokerCount: 3,
      writerCount: 1,
      laneCount: 3,
      pauseMs: 100,
      copierCount: 1,
      sessionTimeoutMs: 2000,
      libraries: ['stratalog'],
      committedCountMin: 101,
      durationMs: 120_000,
      faultCount: faults.length,
      faults,
      isFixedOrder: true,
      healthTimeoutMs: 60_000,
      directory,
      log: (line) => console.log(line),
    })
    console.log(renderTransactionReport(report))
    assert.deepEqual(report.problems, [])
    assert.ok(report.verdict.valid)
    assert.equal(report.faults.length, faults.length)
    assert.ok(report.verdict.totals.transactions.ok > 100)
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
})
