import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkTopicConfig, describeTopicConfig, resolveTopicConfig, TOPIC_CONFIG_KEYS } from './topic-config.ts'

test('every default passes its own check', () => {
  for (const { key, default: value } of TOPIC_CONFIG_KEYS) {
    if (key !== 'internal.segment.bytes') assert.equal(checkTopicConfig(key, value), null, key)
  }
  const config = resolveTopicConfig(new Map(), new Map())
  assert.equal(config.maxMessageBytes, 8 * 1024 * 1024)
  assert.equal(config.flushPolicy, 'fsync')
  assert.equal(Object.keys(config).length, TOPIC_CONFIG_KEYS.filter(({ field }) => field !== null).length)
})

test('a topic config overrides the broker default, which overrides the built-in default', () => {
  const topic = new Map([['retention.ms', '1']])
  const broker = new Map([
    ['retention.ms', '2'],
    ['segment.ms', '3'],
  ])
  const sources = describeTopicConfig(topic, broker).map(({ key, value, source }) => `${key}=${value} ${source}`)
  assert.ok(sources.includes('retention.ms=1 topic'))
  assert.ok(sources.includes('segment.ms=3 broker'))
  assert.ok(sources.includes('retention.bytes=-1 default'))
  assert.deepEqual(
    [resolveTopicConfig(topic, broker).retentionMs, resolveTopicConfig(topic, broker).segmentMaxAgeMs],
    [1, 3],
  )
})

test('the error for an invalid value names the key, the value and the allowed values', () => {
  for (const value of ['', '1.5', '1e3', '0x10', '5 5', '-2', '9'.repeat(19), 'abc']) {
    const error = checkTopicConfig('retention.ms', value)
    assert.equal(error?.code, 'INVALID_CONFIG', value)
    assert.match(error.message, /retention\.ms .* integer from -1/)
  }
})

const resolved = (configs: Record<string, string>) => resolveTopicConfig(new Map(Object.entries(configs)), new Map())

test('the largest long is no limit, and an empty cleanup policy deletes nothing', () => {
  assert.equal(resolved({ 'retention.ms': '9223372036854775807' }).retentionMs, Number.MAX_SAFE_INTEGER)
  const { cleanupPolicy, retentionMs, retentionBytes } = resolved({ 'cleanup.policy': '', 'retention.bytes': '1' })
  assert.deepEqual([cleanupPolicy, retentionMs, retentionBytes], ['delete', -1, -1])
})

test('a limit on unsynced records overrides flush.policy=replicated', () => {
  const policyWith = (key: string, value: string) =>
    resolved({ 'flush.policy': 'replicated', [key]: value }).flushPolicy
  assert.deepEqual(
    [policyWith('flush.messages', '1'), policyWith('flush.ms', '0'), policyWith('flush.ms', '1000')],
    ['fsync', 'fsync', 'replicated'],
  )
})

test('a tiered topic has smaller segments by default, and its local retention does not change the total', () => {
  const tiered = { 'remote.storage.enable': 'true', 'local.retention.ms': '1', 'local.retention.bytes': '1' }
  const changed = {
    remoteStorage: 'true',
    localRetentionMs: 1,
    localRetentionBytes: 1,
    segmentBytesMax: 128 * 1024 ** 2,
  }
  assert.deepEqual(resolved(tiered), { ...resolved({}), ...changed })
})

test('notes report effective values that differ, and configs that have no effect', () => {
  const configs = { 'max.message.bytes': '2147483647', 'index.interval.bytes': '0', preallocate: 'true' }
  const entries = describeTopicConfig(new Map(Object.entries(configs)), new Map())
  assert.deepEqual(
    entries.filter(({ note }) => note !== '').map(({ key, value, note }) => `${key}=${value} ${note}`),
    [
      'index.interval.bytes=0 in effect: 512',
      'max.message.bytes=2147483647 in effect: 62914560',
      'preallocate=true no effect',
    ],
  )
})
