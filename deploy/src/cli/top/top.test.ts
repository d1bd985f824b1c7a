/** Tests `stratalog top` on a real broker without a terminal, and the page that it renders for a terminal. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { runCommand } from '../../test/run-command.ts'
import { renderTop } from './run-top.ts'
import type { Snapshot } from './snapshot.ts'

test('each line has the brokers, the busiest topics, and the groups by their lag', async () => {
  await using broker = await startTestBroker()
  const { bootstrap } = broker
  await using client = createClient({ bootstrap })
  for (const name of ['busy', 'idle']) await client.admin.createTopic({ name, partitionCount: 1 })
  const run = runCommand(['top', '--interval', '1000', '--count', '4'], { bootstrap })
  const ended = run.then(() => true)
  const input = Array.from({ length: 50 }, (_, i) => `${i}\n`).join('')
  while (!(await Promise.race([ended, new Promise<false>((resolve) => setTimeout(resolve, 100, false))]))) {
    await runCommand(['produce', 'busy'], { bootstrap, input })
  }
  const { status, stdout, stderr } = await run
  assert.equal(status, 0, stderr)
  const pages = String(stdout)
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Snapshot)
  assert.equal(pages.length, 4)
  assert.equal(pages[0]!.recordsPerSecond, null, 'the first sample has no rate')
  const busy = pages.find(({ recordsPerSecond }) => Number(recordsPerSecond) > 0)
  assert.ok(busy, String(stdout))
  assert.equal(busy.topics[0]!.topic, 'busy')
  assert.deepEqual(
    busy.brokers.map(({ brokerId, state }) => [brokerId, state]),
    [[1, 'running']],
  )
  assert.equal(busy.brokers[0]!.recordsPerSecond, busy.recordsPerSecond)
})

test('the page names problems, and the record that a group is stuck on', () => {
  const broker = { brokerId: 1, state: 'running', leaderCount: 3, recordsPerSecond: 1234.5, logBytes: 2048 }
  const page = renderTop(
    {
      clusterId: 'c',
      recordsPerSecond: 1234.5,
      problems: ['Broker 2 is unreachable', 'b', 'c', 'd', 'e'],
      brokers: [{ ...broker, diskFreeBytes: 0, diskBytes: 0 }],
      topics: [{ topic: 'orders', partitionCount: 3, recordsPerSecond: null, logBytes: 0 }],
      groups: [
        { groupId: 'g', state: 'stable', memberCount: 1, lagRecords: 12_345, lagMs: 61_000, stuckOn: 'orders-1@7' },
      ],
    },
    new Date(0),
    null,
  )
  assert.match(page, /^00:00:00 UTC {2}cluster c {2}1,23[45] records\/s\nBroker 2 is unreachable\nb\nc\nand 2 more\n/)
  assert.match(page, /^g +stable +1 +12,345 +1 min 1 s +orders-1@7$/m)
})
