/** Runs the soak workload for its whole hour. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { temporaryDirectory } from '@stratalog/test-support'
import { runWorkload } from '../run-workload.ts'
import { readWorkloads } from '../workload/workload.ts'

const LIMIT_MEBIBYTES = 512
const GROWTH_MAX = { soakHeapRatio: 1.15, soakDescriptorRatio: 1.15, soakFileRatio: 1.15, soakRestartRatio: 1.5 }

test('brokers stay within their memory limit, and nothing grows', {
  skip: process.platform !== 'linux' && 'needs /proc',
}, async (t) => {
  const soak = (await readWorkloads()).find(({ name }) => name === 'soak')!
  const options = { scale: 1, only: [], outDirectory: temporaryDirectory(t), brokerSettings: {}, nodeFlags: [] }
  const { samples } = await runWorkload(soak, options)
  assert.equal(samples.length, 5)
  for (const { cell, figures, series } of samples) {
    const text = `${cell}: ${JSON.stringify(figures)}`
    t.diagnostic(text)
    assert.ok(!cell.startsWith('broker') || figures.soakPeakRssMebibytes! <= LIMIT_MEBIBYTES, text)
    assert.ok(figures.soakHeapRatio !== undefined, text)
    // A ratio alone does not show whether a series grows or only varies.
    const details = `${text}\n${JSON.stringify(series)}`
    for (const [name, max] of Object.entries(GROWTH_MAX))
      assert.ok((figures[name as keyof typeof GROWTH_MAX] ?? 1) <= max, details)
  }
})
