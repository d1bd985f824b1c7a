/** Names that clients choose do not reach the operator's terminal as control characters. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { runCommand } from './run-command.ts'

test('tables, errors and JSON escape control characters in names, and JSON keeps its value', async (t) => {
  const broker = await startTestBroker()
  t.after(() => broker.close())
  const run = (...args: string[]) => runCommand(args, { bootstrap: broker.bootstrap })
  const group = 'billing\u202e'
  await run('topic', 'create', 'orders')
  const created = await run('group', 'seek', group, '--topic', 'orders', '--to', 'earliest', '--yes')
  assert.equal(created.status, 0, created.stderr)

  const commands = [['list'], ['lag'], ['describe', group], ['describe', `${group}-missing`]]
  for (const args of commands) {
    const { stdout, stderr } = await run('group', ...args)
    assert.match(`${stdout}${stderr}`, /billing\\u202e/, args.join(' '))
    assert.doesNotMatch(`${stdout}${stderr}`, /\u202e/, args.join(' '))
  }
  const json = String((await run('group', 'describe', group, '--output', 'json')).stdout)
  assert.doesNotMatch(json, /\u202e/)
  assert.equal(JSON.parse(json).groupId, group)
})
