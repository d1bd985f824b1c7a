import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeBrokerSettings } from './broker-settings.ts'
import { loadConfig } from './load-config.ts'

test('settings are described with their values and sources, also under their Kafka names', () => {
  const described = describeBrokerSettings(loadConfig({ flags: { 'topic.defaults.partition.count': 6 } }))
  const settings = new Map(described.map((setting) => [setting.name, setting]))
  for (const name of ['topic.defaults.partition.count', 'num.partitions']) {
    const { value, source, isReadOnly, type } = settings.get(name)!
    assert.deepEqual([value, source, isReadOnly, type], ['6', 'broker', false, 'long'], name)
  }
  const { value, source } = settings.get('auto.create.topics.enable')!
  assert.deepEqual([value, source], ['true', 'default'])
  assert.equal(settings.get('log.dirs')?.value, './data')
  assert.deepEqual(
    described.map(({ name }) => name),
    [...settings.keys()].sort(),
  )
})
