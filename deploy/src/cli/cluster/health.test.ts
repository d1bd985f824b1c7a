/** `cluster health` reports a stalled consumer without marking the cluster unhealthy. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { GroupsClient, startTestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { GroupsService } from '@stratalog/proto'
import { runCommand } from '../../test/run-command.ts'

test('a stuck group is reported with its record, and the status stays 0', async () => {
  await using broker = await startTestBroker()
  const { bootstrap } = broker
  await using client = createClient({ bootstrap })
  await client.admin.createTopic({ name: 'letters', partitionCount: 1 })
  assert.equal((await runCommand(['produce', 'letters'], { bootstrap, input: 'a\nb\nc\n' })).status, 0)
  using groups = new GroupsClient([bootstrap])
  const member = { groupId: 'billing', memberId: 'm1' }
  const joined = await groups.heartbeat({ ...member, subscription: { topics: ['letters'] }, owned: {} })
  const { memberEpoch } = joined
  const [{ topicId } = assert.fail()] = joined.assignment?.partitions ?? []
  const place = { topicId: topicId ?? new Uint8Array(), partition: 0 }
  const offsets = [{ ...place, offset: 1, leaderEpoch: -1, metadata: '' }]
  await groups.call(GroupsService.commitOffsets, { ...member, memberEpoch, offsets })
  await groups.heartbeat({ ...member, memberEpoch, stalls: [{ ...place, offset: 1, forMs: 120_000 }] })
  const health = await runCommand(['cluster', 'health'], { bootstrap })
  assert.equal(health.status, 0, health.stderr)
  assert.match(String(health.stdout), /^healthy: 1 broker up/)
  assert.match(
    String(health.stdout),
    /^warning: Consumer group billing is stuck on letters-0, for at least 2 min.* \(degraded\)$/m,
  )
  assert.match(String(health.stdout), /^ {2}see: stratalog group describe billing$/m)
  const { healthy, problems } = JSON.parse(
    String((await runCommand(['cluster', 'health', '--output', 'json'], { bootstrap })).stdout),
  )
  assert.equal(healthy, true)
  assert.deepEqual(problems[0].place, { topic: 'letters', partition: 0, offset: 1, group: 'billing', memberId: 'm1' })
  const top = await runCommand(['top', '--count', '1'], { bootstrap })
  const [group] = JSON.parse(String(top.stdout)).groups
  assert.deepEqual([group.groupId, group.stuckOn, group.lagRecords > 0], ['billing', 'letters-0@1', true])
})
