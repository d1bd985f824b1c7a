import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { BrokerReport } from '../../cluster/cluster-types.ts'
import { DEFAULT_PROFILE } from '../../config/shared-settings.ts'
import { DecisionCluster } from '../../testing/decision-cluster.ts'
import { assertSiteCanServe } from './switch-checks.ts'

/** Brokers 1 and 2 in site A have a partition of 1,000 bytes, whose standby is on broker 3. Broker 4 is empty. */
function check(reportOf: (brokerId: number) => Partial<BrokerReport>): Promise<void> {
  const cluster = new DecisionCluster([])
  for (const id of [1, 2, 3, 4]) cluster.register(id, { site: id <= 2 ? 'A' : 'B' })
  cluster.create('t', 1, 2)
  const statuses = {
    brokerStatuses: async () => cluster.brokerStatuses(reportOf),
    partitionStatuses: async () => cluster.partitionStatuses(1000),
  }
  return assertSiteCanServe({ image: () => cluster.image, cluster: statuses, tiering: null }, 'B')
}

test('a site needs space only for the replicas that it lacks', async () => {
  const withFree = (bytes: number) => (id: number) => ({ disk: { totalBytes: 5000, freeBytes: id === 4 ? bytes : 1 } })
  await check(withFree(1000))
  await assert.rejects(check(withFree(999)), { code: 'INVALID_REQUEST', message: /broker 4 needs .* free/ })
})

test('a shorter retention on a standby broker does not prevent a switch', async () => {
  const forever = { 'topic.defaults.retention.ms': '-1' }
  const reportOf = (id: number) => ({ profile: { ...DEFAULT_PROFILE, settings: id === 4 ? {} : forever } })
  await check(reportOf)
})
