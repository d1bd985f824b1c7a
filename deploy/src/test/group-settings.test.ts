/** The settings of a group in `group describe` and in the HTTP API. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KafkaWireClient, startTestBroker } from '@stratalog/broker/testing'
import { IncrementalAlterConfigs } from '@stratalog/kafka'
import { runCommand } from './run-command.ts'

const GROUP_RESOURCE = 32

test('the descriptions of consumer groups and queue groups show their settings', { timeout: 120_000 }, async () => {
  await using broker = await startTestBroker()
  using kafka = await KafkaWireClient.connect(broker.bootstrap)
  const command = async (...args: string[]): Promise<string> => {
    const { status, stdout, stderr } = await runCommand(args, { bootstrap: broker.bootstrap })
    assert.equal(status, 0, stderr)
    return String(stdout)
  }
  const http = async (path: string, body?: object) => {
    const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
    const response = await fetch(`http://${broker.bootstrap}/v1/${path}`, body === undefined ? {} : post)
    const text = await response.text()
    assert.ok(response.ok, text)
    return JSON.parse(text)
  }
  await command('topic', 'create', 'orders', '--partitions', '1')
  await command('group', 'seek', 'billing', '--topic', 'orders', '--to', 'earliest', '--yes')
  await http('queues/mails', { value: 'hello' })
  await http('queues/mails/take', {})
  assert.equal((await http('groups/billing')).settings, undefined)
  assert.doesNotMatch(await command('group', 'describe', 'billing'), /SETTING/)

  for (const [group, type, name, value] of [
    ['billing', 'consumer', 'consumer.session.timeout.ms', '55000'],
    ['mails', 'queue', 'share.delivery.count.limit', '2'],
  ] as const) {
    const configs = [{ name, value, configOperation: 0 }]
    const resources = [{ resourceType: GROUP_RESOURCE, resourceName: group, configs }]
    assert.equal((await kafka.call(IncrementalAlterConfigs, 1, { resources })).responses[0]!.errorCode, 0)
    const { protocolType, settings } = JSON.parse(await command('group', 'describe', group, '--output', 'json'))
    assert.deepEqual([protocolType, settings], [type, { [name]: value }])
    assert.match(await command('group', 'describe', group), new RegExp(`^SETTING +VALUE\n${name} +${value}$`, 'm'))
    assert.deepEqual((await http(`groups/${group}`)).settings, { [name]: value })
  }
})
