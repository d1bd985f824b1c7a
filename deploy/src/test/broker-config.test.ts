/** `stratalog broker config`: settings that change while a broker runs. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { type CommandResult, runCommand } from './run-command.ts'

let broker: TestBroker

before(async () => {
  broker = await startTestBroker({ settings: { 'group.max.size': 40 } })
})
after(() => broker.close())

function configure(...args: string[]): Promise<CommandResult> {
  return runCommand(['broker', 'config', ...args], { bootstrap: broker.bootstrap })
}

async function succeed(...args: string[]): Promise<string> {
  const { status, stdout, stderr } = await configure(...args)
  assert.equal(status, 0, stderr)
  return stdout.toString()
}

test('settings are shown with their source, changed and reverted', async () => {
  assert.match(await succeed('1', '--changed'), /^group\.max\.size +40 +startup +yes$/m)
  assert.match(await succeed(), /no cluster-wide dynamic settings/)
  assert.match(await succeed('--set', 'group.max.size=50', '--dry-run'), /all brokers can have group\.max\.size=50/)
  assert.equal(broker.broker.config.settings['group.max.size'], 40)

  await succeed('--set', 'group.max.size=50')
  await succeed('1', '--set', 'group.max.size=60', '--set', 'log.retention.ms=5000')
  assert.equal(broker.broker.config.settings['group.max.size'], 60)
  const settings = JSON.parse(await succeed('1', '--changed', '--output', 'json')) as { key: string; source: string }[]
  assert.equal(settings.find(({ key }) => key === 'topic.defaults.retention.ms')?.source, 'broker')
  await succeed('1', '--unset', 'group.max.size')
  assert.match(await succeed('1'), /^group\.max\.size +50 +all brokers/m)
})

test('invalid changes are rejected with the reason', async () => {
  for (const [args, status, text] of [
    [['1', '--set', 'listen=0.0.0.0:1'], 2, /listen cannot be changed while a broker runs/],
    [['1', '--set', 'group.max.size=0'], 2, /it must be 1 to 100000/],
    [['7', '--set', 'group.max.size=5'], 3, /there is no broker 7/],
    [['7'], 3, /there is no broker 7/],
    [['1', '--dry-run'], 2, /nothing to check/],
  ] as const) {
    const refused = await configure(...args)
    assert.equal(refused.status, status, refused.stderr)
    assert.match(refused.stderr, text)
  }
})

test('a topic default for one broker is set with a warning', async () => {
  const { status, stderr } = await configure('1', '--set', 'topic.defaults.retention.ms=7000')
  assert.equal(status, 0)
  assert.match(stderr, /DEFAULT_OF_ONE_BROKER/)
  assert.equal((await configure('--set', 'topic.defaults.retention.ms=7000')).stderr, '')
})
