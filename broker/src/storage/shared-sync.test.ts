import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportsAllSyncErrors } from './shared-sync.ts'

test('syncfs is trusted from Linux 5.17, which reports journal errors', () => {
  for (const release of ['5.17.0', '5.17-rc3', '6.1.0-18-amd64', '10.0.1']) {
    assert.equal(reportsAllSyncErrors(release), true, release)
  }
  for (const release of ['4.19.0', '5.8.0', '5.15.0-105-generic', '5.16.20', 'unknown', '']) {
    assert.equal(reportsAllSyncErrors(release), false, release)
  }
})
