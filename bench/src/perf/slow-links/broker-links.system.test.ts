/** Three broker processes with an intercontinental round trip of 200 ms. */
import assert from 'node:assert/strict'
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { measureBrokerLinks } from './broker-links.ts'

const ROUND_TRIP_MS = 200

test('the benchmark delays replication by the round trip, and measures throughput and failover', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-lines-'))
  const { bytesPerSecond, ackMs, failoverMs } = await measureBrokerLinks(ROUND_TRIP_MS, 2, directory)
  assert.ok(ackMs >= ROUND_TRIP_MS, `a record took ${ackMs} ms`)
  assert.ok(failoverMs >= ROUND_TRIP_MS, `the failover took ${failoverMs} ms`)
  assert.ok(bytesPerSecond > 0)
})
