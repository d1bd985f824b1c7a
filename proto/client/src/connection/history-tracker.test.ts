import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { stratalog } from '@stratalog/proto'
import type { Notices } from '../notices.ts'
import type { BrokerAddress } from './address.ts'
import { HistoryTracker } from './history-tracker.ts'

type History = stratalog.v1.History

const [OLD, PROMOTED] = [1, 2].map((port) => ({ host: 'site', port })) as [BrokerAddress, BrokerAddress]

function historyOf(changes: Partial<History> = {}): History {
  return { foundingId: 'f', recoveryCount: 0, hasSites: true, isCutOff: false, ...changes } as History
}

/** @param reports what each broker responds, by port. */
function setUp(reports: Record<number, History> = {}) {
  const events: string[] = []
  const tracker = new HistoryTracker({
    bootstrap: [OLD, PROMOTED],
    brokers: () => [],
    describe: async ({ port }) => reports[port] ?? null,
    onReplaced: ({ port }) => events.push(`replaced ${port}`),
    notices: { report: ({ code }) => void events.push(code) } as Notices,
  })
  tracker.onChange((change) => events.push(change))
  return { tracker, events, [Symbol.dispose]: () => tracker.close() }
}

test('a site that is cut off is not used once another bootstrap address reports a promotion', async () => {
  const cutOff = historyOf({ isCutOff: true })
  using client = setUp({ 1: cutOff, 2: historyOf({ recoveryCount: 1 }) })
  assert.match(String(await client.tracker.check(OLD, cutOff)), /site:1 has missed a promotion/)
  assert.deepEqual(client.events.slice(0, 3), ['CLUSTER_REPLACED', 'newer', 'replaced 1'])
  assert.equal(await client.tracker.check(OLD, historyOf({ recoveryCount: 1 })), null, 'it has rejoined')
})

test('another cluster is adopted when a call meets it, but not when a survey does', async () => {
  const other = historyOf({ foundingId: 'other' })
  using client = setUp({ 2: other })
  assert.equal(await client.tracker.check(OLD, historyOf({ isCutOff: true })), null)
  assert.deepEqual(client.events, [])
  assert.equal(await client.tracker.check(OLD, other), null)
  assert.deepEqual(client.events, ['CLUSTER_REPLACED', 'other'])
})

test('a broker that was restored to a state before its recovery counts as another cluster', async () => {
  using client = setUp()
  await client.tracker.check(OLD, historyOf({ recoveryCount: 1 }))
  assert.equal(await client.tracker.check(OLD, historyOf()), null)
  assert.deepEqual(client.events, ['CLUSTER_REPLACED', 'other'])
})

test('a client stays with its cluster while another of its brokers responds', async () => {
  using client = setUp({ 2: historyOf() })
  await client.tracker.check(PROMOTED, historyOf())
  assert.match(String(await client.tracker.check(OLD, historyOf({ foundingId: 'other' }))), /another cluster/)
  assert.deepEqual([client.tracker.errorOf(PROMOTED), client.events], [null, ['CLUSTER_REPLACED']])
})
