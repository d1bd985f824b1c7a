/** Finished jobs free the capacity of a queue, whichever jobs or groups are behind. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually, until } from '@stratalog/test-support'
import { createQueue, listQueues, type Queue } from '../../index.ts'
import { range } from '../group/group-world.ts'
import { QueueFixture, takeAndAcknowledge, WITH_TIMEOUT } from './queue-world.ts'

const world = new QueueFixture()

function limit(queue: Pick<Queue<unknown>, 'name'>, count: number): Promise<unknown> {
  return world.client.admin.alterTopicConfig(queue.name, { set: { 'queue.max.records': String(count) } })
}

async function groupsOf(name: string): Promise<string[]> {
  const { groups } = (await listQueues(world.client)).find((each) => each.name === name)!
  return groups.map(({ group }) => group).sort()
}

test('jobs behind one that awaits its retry do not count once they are finished', WITH_TIMEOUT, async () => {
  await using queue = createQueue<number>(world.client, 'bounded')
  await queue.put(-1)
  await limit(queue, 5)
  await (await queue.take()).retry({ delayMs: 3_600_000 })
  for (const value of range(0, 12)) {
    await queue.put(value)
    assert.deepEqual(await takeAndAcknowledge(queue, 1), [value])
  }
  for (const value of range(0, 4)) await queue.put(value)
  await assert.rejects(queue.put(4, { timeoutMs: 500 }), { code: 'QUEUE_FULL' })
})

test('a queue that is nearly full of retrying jobs still passes others', WITH_TIMEOUT, async () => {
  await using queue = createQueue<number>(world.client, 'nearly-full')
  await Promise.all(range(0, 199).map((value) => queue.put(value)))
  await limit(queue, 200)
  await Promise.all(range(0, 199).map(async () => (await queue.take()).retry({ delayMs: 3_600_000 })))
  for (const value of range(0, 4)) {
    await queue.put(value, { timeoutMs: 8000 })
    assert.deepEqual(await takeAndAcknowledge(queue, 1), [value])
  }
})

test('jobs without a binding count against the limit, and dropping them starts no group', WITH_TIMEOUT, async () => {
  await using europe = createQueue<string>(world.client, 'stray', { group: 'europe' })
  await using own = createQueue<string>(world.client, 'stray')
  await europe.setBindings([{ key: 'eu' }])
  await limit(europe, 3)
  const pass = async (): Promise<void> => {
    await europe.put('book', { key: 'eu' })
    assert.deepEqual(await takeAndAcknowledge(europe, 1), ['book'])
  }
  const [first, second] = [await europe.put('a', { key: 'ue' }), await europe.put('b', { key: 'ue' })]
  for (const _ of range(0, 4)) await pass()
  await assert.rejects(own.pause(), { code: 'INVALID_REQUEST', message: /groups with bindings/ })
  await assert.rejects(own.removeJob(second), { code: 'INVALID_REQUEST', message: /only after the earlier/ })
  assert.equal(await own.removeJob(first), true)
  await europe.put('c', { key: 'ue' })
  await pass()
  await europe.put('d', { key: 'ue' })
  await assert.rejects(europe.put('pen', { key: 'eu', timeoutMs: 1000 }), { code: 'QUEUE_FULL' })
  await eventually(() => own.purge())
  await until(async () => (await groupsOf('stray')).length === 1, 'the end of the backlog')
  await pass()
  await europe.put('pen', { key: 'eu' })
  await own.purge()
  await europe.put('e', { key: 'ue' })
  await assert.rejects(own.purge(), { code: 'INVALID_REQUEST', message: /stray still has jobs that match no binding/ })
  assert.deepEqual(await takeAndAcknowledge(europe, 1), ['pen'])
})

test('removing a job without a binding does not take it from a group that receives all', WITH_TIMEOUT, async () => {
  await using europe = createQueue<string>(world.client, 'audited', { group: 'audited-europe' })
  await using audit = createQueue<string>(world.client, 'audited', { group: 'audit' })
  await using own = createQueue<string>(world.client, 'audited')
  await europe.setBindings([{ key: 'eu' }])
  const id = await europe.put('hat', { key: 'us' })
  const held = await audit.take()
  await until(async () => (await groupsOf('audited')).length === 3, 'all groups')
  await assert.rejects(own.removeJob(id), { code: 'INVALID_REQUEST' })
  await held.retry({ delayMs: 0 })
  assert.deepEqual(await takeAndAcknowledge(audit, 1), ['hat'])
})

test('a schedule skips a run only while a group with bindings has not finished the last', WITH_TIMEOUT, async () => {
  await using europe = createQueue<string>(world.client, 'ticks', { group: 'europe' })
  await europe.setBindings([{ key: 'eu' }])
  // It keeps the runs from being deleted.
  await europe.put('stray', { key: 'ue' })
  await europe.put('tick', { key: 'eu', id: 'tick', everyMs: 1000, overlap: 'skip' })
  assert.deepEqual(await takeAndAcknowledge(europe, 1), ['tick'])
  assert.deepEqual(await takeAndAcknowledge(europe, 1), ['tick'])
})

test('routed jobs do not wait for the own group, but one that was skipped does', WITH_TIMEOUT, async () => {
  await using europe = createQueue<string>(world.client, 'routed', { group: 'europe' })
  await europe.setBindings([{ key: 'eu' }])
  await limit(europe, 3)
  const pass = async (): Promise<void> => {
    await europe.put('book', { key: 'eu' })
    assert.deepEqual(await takeAndAcknowledge(europe, 1), ['book'])
  }
  for (const _ of range(0, 8)) await pass()
  assert.deepEqual(await groupsOf('routed'), ['europe'])

  await europe.put('hat', { key: 'us' })
  await pass()
  await europe.setBindings([{ key: 'eu' }, { key: 'us' }])
  for (const _ of range(0, 5)) await pass()
  assert.deepEqual(await groupsOf('routed'), ['europe', 'routed'])

  await using america = createQueue<string>(world.client, 'routed', { group: 'america', bindings: [{ key: 'us' }] })
  assert.deepEqual(await takeAndAcknowledge(america, 1), ['hat'])
  await pass()
  await until(async () => !(await groupsOf('routed')).includes('routed'), 'the end of the backlog')
})

test('with queue.own.group=required, routed jobs wait for the own group', WITH_TIMEOUT, async () => {
  await using europe = createQueue<string>(world.client, 'required', { group: 'europe' })
  await europe.setBindings([{ key: 'eu' }])
  await world.client.admin.alterTopicConfig('required', { set: { 'queue.own.group': 'required' } })
  await limit(europe, 1)
  await europe.put('book', { key: 'eu' })
  await takeAndAcknowledge(europe, 1)
  await assert.rejects(europe.put('pen', { key: 'eu', timeoutMs: 1000 }), { code: 'QUEUE_FULL' })
})
