import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ineffectiveSettings } from './check-settings.ts'

const topic = (name: string, replicationFactor: number, configs: Record<string, string> = {}) => ({
  name,
  replicationFactor,
  configs,
})

test('min.insync.replicas is reported only above a majority, also where it is inherited', () => {
  const topics = [
    topic('met', 3, { 'min.insync.replicas': '2' }),
    topic('all', 3),
    topic('single', 1),
    topic('five', 5),
  ]
  assert.deepEqual(ineffectiveSettings(topics, new Map()), [])
  const [finding, ...others] = ineffectiveSettings(topics, new Map([['min.insync.replicas', '3']]))
  assert.match(finding!.text, /min\.insync\.replicas above a majority .* 2 topics \(all, single\)/)
  assert.deepEqual([finding!.state, finding!.command, others], ['warning', 'stratalog topic describe all', []])
})

test('unclean election is reported, and tiered storage is not', () => {
  const configs = { 'unclean.leader.election.enable': 'true', 'remote.storage.enable': 'true' }
  assert.deepEqual(
    ineffectiveSettings([topic('orders', 3, configs)], new Map()).map(({ text }) => text.split(' ')[0]),
    ['unclean.leader.election.enable=true'],
  )
})
