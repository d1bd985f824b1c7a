import assert from 'node:assert/strict'
import { test } from 'node:test'
import { suspectSettings } from './check-settings.ts'

const topic = (name: string, replicationFactor: number, configs: Record<string, string> = {}) => ({
  name,
  replicationFactor,
  configs,
})

test('min.insync.replicas is reported only above the replication factor, also where it is inherited', () => {
  const topics = [
    topic('met', 3, { 'min.insync.replicas': '2' }),
    topic('all', 3),
    topic('single', 1),
    topic('five', 5),
  ]
  assert.deepEqual(suspectSettings(topics, new Map()), [])
  const [finding, ...others] = suspectSettings(topics, new Map([['min.insync.replicas', '3']]))
  assert.match(finding!.text, /min\.insync\.replicas exceeds .* 1 topic \(single\)/)
  assert.deepEqual([finding!.state, finding!.command, others], ['warning', 'stratalog topic describe single', []])
})

test('unclean election is reported, and tiered storage is not', () => {
  const configs = { 'unclean.leader.election.enable': 'true', 'remote.storage.enable': 'true' }
  assert.deepEqual(
    suspectSettings([topic('orders', 3, configs)], new Map()).map(({ text }) => text.split(' ')[0]),
    ['unclean.leader.election.enable=true'],
  )
})
