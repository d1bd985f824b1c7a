import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkGroupSetting, checkGroupTiming, shareGroupConfig } from './group-settings.ts'

const RESET = 'share.auto.offset.reset'
const SESSION = 'consumer.session.timeout.ms'
const HEARTBEAT = 'consumer.heartbeat.interval.ms'
const INVALID = { code: 'INVALID_CONFIG' }

test('values are stored as Kafka reports them', () => {
  for (const [name, text, stored] of [
    [SESSION, ' +055000 ', '55000'],
    ['share.renew.acknowledge.enable', 'False', 'false'],
    ['streams.acceptable.recovery.lag', '9223372036854775807', '9223372036854775807'],
    ['streams.rack.aware.assignment.tags', ' a , b ', 'a,b'],
    [RESET, ' earliest ', 'earliest'],
  ] as const) {
    assert.equal(checkGroupSetting(name, text), stored)
  }
})

test('invalid names and values are refused', () => {
  for (const [name, text] of [
    ['toString', '1'],
    [SESSION, '5e4'],
    [SESSION, '2147483648'],
    ['share.delivery.count.limit', '1'],
    ['streams.rack.aware.assignment.tags', 'a,a'],
    ['errors.deadletterqueue.topic.name', '__a'],
    [RESET, 'by_duration:-PT1H'],
    [RESET, 'by_duration:PT'],
  ] as const) {
    assert.throws(() => checkGroupSetting(name, text), INVALID, `${name}=${text}`)
  }
})

test('durations have the syntax of Java', () => {
  const startOf = (text: string) => shareGroupConfig({ [RESET]: `by_duration:${text}` }).start
  assert.deepEqual(['p1dt1h', '+PT1,5S', 'PT1H-59M'].map(startOf), [
    { lastMs: 90_000_000 },
    { lastMs: 1500 },
    { lastMs: 60_000 },
  ])
})

test("a session timeout must be within the broker's limits, and above the heartbeat interval", () => {
  const limits = { sessionTimeoutMs: 45_000, sessionTimeoutMinMs: 1000, sessionTimeoutMaxMs: 60_000 }
  checkGroupTiming({}, { [SESSION]: '60000', [HEARTBEAT]: '50000' }, limits)
  for (const settings of [{ [SESSION]: '999' }, { [SESSION]: '60001' }, { [HEARTBEAT]: '45000' }]) {
    assert.throws(() => checkGroupTiming({}, settings, limits), INVALID)
    // A value that was set under other limits does not block other changes.
    checkGroupTiming(settings, settings, limits)
  }
})
