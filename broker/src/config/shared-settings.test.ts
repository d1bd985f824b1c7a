import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SharedSettings } from './shared-settings.ts'
import { agreeOn, withOwnSettings } from './shared-settings.ts'

const RETENTION = 'topic.defaults.retention.ms'
const CODEC = 'topic.defaults.compression.type'
const WEEK = '604800000'

function filesWith(name: string, ...values: readonly (string | null)[]): SharedSettings[] {
  return values.map((value) => (value === null ? {} : { [name]: value }))
}

test('the value that keeps most data applies, in any order of the brokers', () => {
  for (const [key, values, expected] of [
    ['retention.ms', ['-1', null, '3000'], '-1'],
    ['retention.ms', ['3000', null], WEEK],
    ['retention.bytes', ['10', '9'], '10'],
    ['flush.policy', ['replicated', null], 'fsync'],
    ['flush.ms', ['5000', '10'], '10'],
    ['cleanup.policy', ['compact,delete', 'compact'], 'compact'],
    ['cleanup.policy', ['compact', null], ''],
    ['replication.factor', ['1', null], '0'],
    ['replication.factor', ['3', null], '3'],
  ] as const) {
    const name = `topic.defaults.${key}`
    for (const ordered of [values, values.toReversed()])
      assert.deepEqual(agreeOn(filesWith(name, ...ordered), null), { [name]: expected })
  }
})

test("a retention gets shorter only when the last member's file has changed, not when a broker joins or leaves", () => {
  const forever = { [RETENTION]: '-1' }
  assert.deepEqual(agreeOn(filesWith(RETENTION, '10', '-1'), forever, [RETENTION]), forever)
  assert.deepEqual(agreeOn(filesWith(RETENTION, '10', '10'), forever, [RETENTION]), { [RETENTION]: '10' })
  assert.deepEqual(agreeOn(filesWith(RETENTION, null, null), forever), forever)
  assert.deepEqual(agreeOn(filesWith(RETENTION, null, null), forever, [RETENTION]), {})
})

test('another default stays until most files name a new value, or none has the old one', () => {
  const zstd = { [CODEC]: 'zstd' }
  assert.deepEqual(agreeOn(filesWith(CODEC, 'zstd', null, null), zstd), zstd)
  assert.deepEqual(agreeOn(filesWith(CODEC, 'lz4', 'zstd', 'zstd'), zstd, [CODEC]), zstd)
  assert.deepEqual(agreeOn(filesWith(CODEC, 'lz4', 'lz4', 'zstd'), zstd, [CODEC]), { [CODEC]: 'lz4' })
  assert.deepEqual(agreeOn(filesWith(CODEC, null, null, null), zstd, [CODEC]), {})
})

test("a broker's own file can lengthen a retention before the cluster knows it, but not shorten it", () => {
  assert.deepEqual(withOwnSettings({}, { [RETENTION]: '-1' }), { [RETENTION]: '-1' })
  assert.deepEqual(withOwnSettings({}, { [RETENTION]: '10' }), { [RETENTION]: WEEK })
})
