import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { NO_INTENT } from '../metadata/metadata-image.ts'
import { DynamicSettings } from './dynamic-settings.ts'
import { loadConfig } from './load-config.ts'
import { checkedChange, type StoredSettings } from './stored-settings.ts'
import { resolveTopicConfig } from './topic-config.ts'

const stored = (settings: readonly (readonly [number | 'all', Record<string, string>])[]): StoredSettings =>
  new Map(settings.map(([owner, values]) => [owner, new Map(Object.entries(values))]))

test('per-broker settings override cluster-wide ones, and both override the startup configuration', () => {
  const dynamic = new DynamicSettings(loadConfig({ flags: { 'broker.id': 2, 'group.max.size': 10 } }))
  const { settings, topicDefaults } = dynamic
  const levels: string[] = []
  dynamic.onChange((now) => levels.push(now['log.level']))
  let now = stored([])
  dynamic.follow(() => ({ brokerSettings: now, intent: NO_INTENT }))
  assert.equal(settings['group.max.size'], 10)

  now = stored([['all', { 'group.max.size': '20', 'log.level': 'debug', 'topic.defaults.retention.ms': '5000' }]])
  // Readers see the change without a notification.
  assert.equal(settings['group.max.size'], 20)
  assert.equal(topicDefaults.get('retention.ms'), '5000')
  assert.equal(resolveTopicConfig(new Map(), topicDefaults).retentionMs, 5000)

  now = stored([
    ['all', { 'group.max.size': '20' }],
    [2, { 'group.max.size': '30' }],
    [3, { 'group.max.size': '40' }],
  ])
  dynamic.refresh()
  assert.equal(settings['group.max.size'], 30)
  assert.equal(topicDefaults.get('retention.ms'), undefined)
  const size = dynamic.described.find(({ name }) => name === 'group.max.size')!
  assert.deepEqual(
    [size.value, size.source, size.isReadOnly, size.origins.map(({ value, source }) => `${value} ${source}`)],
    ['30', 'dynamic-broker', false, ['30 dynamic-broker', '20 dynamic-default', '10 broker', '1000 default']],
  )
  now = stored([])
  dynamic.refresh()
  assert.deepEqual([settings['group.max.size'], levels.at(-1)], [10, 'info'])
})

test('listeners are notified once per change, even if a reader saw it first', () => {
  const dynamic = new DynamicSettings(loadConfig({}))
  let now = stored([])
  dynamic.follow(() => ({ brokerSettings: now, intent: NO_INTENT }))
  const levels: string[] = []
  dynamic.onChange((settings) => levels.push(settings['log.level']))
  now = stored([['all', { 'log.level': 'debug' }]])
  assert.equal(dynamic.settings['log.level'], 'debug')
  dynamic.refresh()
  dynamic.refresh()
  assert.deepEqual(levels, ['debug'])
})

test('a stored value that this release does not accept is ignored', () => {
  const dynamic = new DynamicSettings(loadConfig({}))
  const values = { 'of.a.later.release': '1', 'group.max.size': 'many', listen: '0.0.0.0:1' }
  dynamic.follow(() => ({ brokerSettings: stored([['all', values]]), intent: NO_INTENT }))
  assert.equal(dynamic.settings['group.max.size'], 1000)
  assert.equal(dynamic.settings.listen, '127.0.0.1:9400')
  assert.equal(dynamic.described.find(({ name }) => name === 'group.max.size')?.source, 'default')
})

test('a change is validated and may use Kafka aliases', () => {
  assert.deepEqual(checkedChange({ set: { 'num.partitions': '6' }, unset: ['log.retention.ms'] }), {
    set: { 'topic.defaults.partition.count': '6' },
    unset: ['topic.defaults.retention.ms'],
  })
  for (const [set, unset, text] of [
    [{ listen: '0.0.0.0:1' }, [], /listen cannot be changed while a broker runs: .* restart the broker/],
    [{ 'group.max.size': '0' }, [], /group\.max\.size = "0" is not allowed: it must be 1 to 100000/],
    [{ 'group.max.sise': '1' }, [], /no setting group\.max\.sise; did you mean group\.max\.size\?/],
    [{ 'num.partitions': '2' }, ['topic.defaults.partition.count'], /changed twice/],
    [{}, ['broker.id'], /cannot be changed/],
  ] as const) {
    const refusal = checkedChange({ set, unset })
    assert.ok(refusal instanceof StratalogError)
    assert.equal(refusal.code, 'INVALID_CONFIG')
    assert.match(refusal.message, text)
  }
})

test('the error for a derived setting of Kafka names the setting to change', () => {
  const refusal = checkedChange({ set: { 'log.retention.hours': '5' }, unset: [] })
  assert.match(String(refusal), /log\.retention\.hours is read-only: it follows log\.retention\.ms/)
})

test('the brokers of a host or a disk divide its rates, also changed ones, and no limit stays none', () => {
  const flags = { 'host.broker.count': 4, 'disk.broker.count': 2, 'replay.bytes.per.second': 0 }
  const dynamic = new DynamicSettings(loadConfig({ flags }))
  const rates = { 'log.scrub.bytes.per.second': '8000000', 'replay.background.bytes.per.second': '8000000' }
  const now = stored([['all', rates]])
  dynamic.follow(() => ({ brokerSettings: now, intent: NO_INTENT }))
  const names = ['log.scrub.bytes.per.second', 'replay.background.bytes.per.second', 'replay.bytes.per.second'] as const
  assert.deepEqual(
    names.map((name) => dynamic.settings[name]),
    [4_000_000, 2_000_000, 0],
  )
})

test('a setting or value with another spelling in the metadata is stored with that spelling', () => {
  const [name, storedName] = ['replay.background.bytes.per.second', 'replay.beside.live.bytes.per.second'] as const
  const set = { [storedName]: '7', 'topic.defaults.queue.order': 'put' }
  const standard = { [name]: '7', 'topic.defaults.queue.order': 'fifo' }
  assert.deepEqual(checkedChange({ set: standard, unset: [] }), { set, unset: [] })
  assert.deepEqual(checkedChange({ set: {}, unset: [name] }), { set: {}, unset: [storedName] })
  assert.ok(checkedChange({ set, unset: [] }) instanceof StratalogError)

  const dynamic = new DynamicSettings(loadConfig())
  const brokerSettings = stored([['all', set]])
  dynamic.follow(() => ({ brokerSettings, intent: NO_INTENT }))
  assert.equal(dynamic.settings[name], 7)
  const namesOfSeven = dynamic.described.filter(({ value }) => value === '7').map((setting) => setting.name)
  assert.deepEqual(namesOfSeven, [name])
})
