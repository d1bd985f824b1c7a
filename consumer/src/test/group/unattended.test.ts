/** A member whose application no longer reads counts as stalled after `maxProcessingTimeMs`. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { until } from '@stratalog/test-support'
import type { HandlerStalledEvent } from '../../index.ts'
import { GroupWorld } from './group-world.ts'

const TIMEOUT = { timeout: 120_000 }
const LEAVING = { maxProcessingTimeMs: 200, onStalled: 'leave' } as const

function failAtOne({ offset }: { readonly offset: number }): void {
  if (offset === 1) throw new Error('a bug')
}

test('after run has failed the member leaves, and joins again when the application reads', TIMEOUT, async () => {
  await using world = await GroupWorld.start(1)
  await world.write(0, [0, 1, 2])
  const first = await world.join(LEAVING)
  const stalled = once(first.subscription, 'handlerStalled')
  await assert.rejects(first.subscription.run({ handler: failAtOne }), { code: 'HANDLER_FAILED' })
  const [event] = (await stalled) as [HandlerStalledEvent]
  assert.deepEqual([event.topic, event.partition, event.offset], ['t', 0, 1])

  const second = await world.join()
  assert.equal((await second.subscription.records().next()).value?.offset, 1)
  await second.subscription.close({ timeoutMs: 0 })
  assert.deepEqual(first.owned, [])
  for await (const { offset } of first.subscription) if (offset === 2) break
})

test(
  'by default an unread partition is reported and stays assigned; a paused one is not reported',
  TIMEOUT,
  async () => {
    await using world = await GroupWorld.start(2)
    const { subscription } = await world.join({ maxProcessingTimeMs: 200 })
    const stalled: number[] = []
    subscription.on('handlerStalled', ({ partition }) => stalled.push(partition))
    await until(() => subscription.assignment.length === 2, 'it has its partitions')
    subscription.pause({ topic: 't', partition: 0 })
    await world.write(0, [0])
    await world.write(1, [0])
    await until(() => stalled.length > 0, 'the event')
    assert.equal((await subscription.records().next()).value?.partition, 1)
    assert.deepEqual(stalled, [1])
    assert.equal(subscription.assignment.length, 2)
    await subscription.close({ timeoutMs: 0 })
  },
)

test('a loop over partitions() gets a new stream for one that it has abandoned', TIMEOUT, async () => {
  await using world = await GroupWorld.start(1)
  await world.write(0, [0])
  const { subscription } = await world.join(LEAVING)
  const streams = subscription.partitions()
  await streams.next()
  const { value: second } = await streams.next()
  const offsets: number[] = []
  for await (const { offset } of second!) {
    offsets.push(offset)
    break
  }
  assert.deepEqual(offsets, [0])
})
