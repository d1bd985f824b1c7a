/** Tumbling windows in event time: when they close, and which records are late. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually, until } from '@stratalog/test-support'
import type { WindowOptions } from '../../index.ts'
import { range } from '../group/group-world.ts'
import { START_MS, type StateMember, StateWorld } from './state-world.ts'

const NEVER_MS = 86_400_000

/** Sends each closed window to `out` as `START KEY`, and each late record as `late KEY`. */
function sumWindows(
  { consumer, transactions }: StateMember,
  topics: string[],
  window: Partial<WindowOptions<string, number, number, string, number>>,
): Promise<void> {
  const running = consumer.run<number, string, number>({
    group: 'g',
    topics,
    transactions,
    state: {},
    window: {
      sizeMs: 100,
      graceMs: 10,
      onClose: ({ key, value, start }, { tx }) => tx.send({ topic: 'out', key: `${start - START_MS} ${key}`, value }),
      onLate: ({ key, value }, { tx }) => tx.send({ topic: 'out', key: `late ${key}`, value }),
      ...window,
    },
    handler: ({ key, value }, { state }) => state.set(key, (state.get(key) ?? 0) + value!),
  })
  // The end of a test kills its members.
  running.catch(() => {})
  return running
}

test('a window closes after its grace, leaves the state, and stays closed through a restart', async () => {
  await using world = await StateWorld.start({ in: 1, out: 1 })
  await world.write('in', [
    ['a', 1, 0],
    ['a', 2, 109],
    ['b', 4, 99],
    ['a', 8, 110],
    ['a', 16, 99],
  ])
  const member = world.member()
  const running = sumWindows(member, ['in'], { idleMs: NEVER_MS })
  await world.untilCommitted()
  await Promise.all([member.close(), running])
  assert.deepEqual(await world.state(), { '2020-01-01T00:00:00.100Z/a': 10 })
  await assert.rejects(sumWindows(world.member(), ['in'], { sizeMs: 50 }), /has windows of 100 ms/)
  await world.write('in', [
    ['b', 32, 50],
    ['a', 64, 150],
    ['a', 0, 500],
  ])
  void sumWindows(world.member(), ['in'], { idleMs: NEVER_MS })
  await world.untilCommitted()
  await eventually(async () =>
    assert.deepEqual(await world.read('out'), [
      ['0 a', 1],
      ['0 b', 4],
      ['late a', 16],
      ['late b', 32],
      ['100 a', 74],
    ]),
  )
})

test('an idle source closes its windows, but one with unread records is not idle', async () => {
  await using world = await StateWorld.start({ in: 1, slow: 1, out: 1 })
  const member = world.member()
  void sumWindows(member, ['in', 'slow'], { idleMs: 0 })
  await until(() => member.consumer.subscription !== null, 'the subscription')
  const subscription = member.consumer.subscription!
  subscription.pause({ topic: 'slow' })
  await world.write('slow', [['a', 1, 0]])
  await world.write('in', [
    ['a', 2, 0],
    ['a', 4, 1000],
  ])
  await eventually(async () => assert.equal(Object.keys(await world.state()).length, 2))
  await world.outlastIdleChecks()
  subscription.resume()
  await eventually(async () =>
    assert.deepEqual(await world.read('out'), [
      ['0 a', 3],
      ['1000 a', 4],
    ]),
  )
  assert.deepEqual(await world.state(), {})
})

test('regrouping makes no record late, even if a partition before it stalls through a restart', async () => {
  await using world = await StateWorld.start({ in: 3, regrouped: 1, out: 1 })
  for (const partition of [0, 1, 2])
    await world.write(
      'in',
      range(0, 50).map((n) => ['k', 1, 10 * n]),
      partition,
    )
  const { consumer, transactions } = world.member()
  const regrouping = consumer.run({
    group: 're,group',
    topics: ['in'],
    from: 'earliest',
    transactions,
    onAssigned: (_, control) => control.pause({ topic: 'in', partition: 2 }),
    handler: ({ value, timestamp }, { tx }) => tx.send({ topic: 'regrouped', key: 'all', value, timestamp }),
  })
  const first = world.member()
  const running = sumWindows(first, ['regrouped'], { idleMs: 0 })
  await eventually(async () => assert.deepEqual(Object.values(await world.state()), [20, 20, 20, 20, 20]))
  await Promise.all([first.close(), running])
  void sumWindows(world.member(), ['regrouped'], { idleMs: 0 })
  await world.outlastIdleChecks()
  consumer.subscription!.resume()
  await eventually(async () =>
    assert.deepEqual(
      await world.read('out'),
      range(0, 5).map((n) => [`${100 * n} all`, 30]),
    ),
  )
  await Promise.all([consumer.close(), regrouping])
})

test('an event time in seconds or in the future fails its record, and closes no window', async () => {
  await using world = await StateWorld.start({ in: 1, out: 1 })
  await world.write('in', [
    ['a', START_MS / 1000],
    ['a', Date.now() + 7_200_000],
    ['a', START_MS],
  ])
  const { consumer, transactions } = world.member()
  const errors: string[] = []
  const running = consumer.run({
    group: 'g',
    topics: ['in'],
    transactions,
    state: {},
    window: {
      sizeMs: 100,
      graceMs: 0,
      timestamp: ({ value }) => value!,
      onClose: () => {},
      onLate: () => errors.push('late'),
    },
    onError: (error) => {
      errors.push((error as { code: string }).code)
      return 'skip'
    },
    handler: ({ key }, { state }) => state.set(key, 1),
  })
  await world.untilCommitted()
  await Promise.all([consumer.close(), running])
  assert.deepEqual(errors, ['INVALID_RECORD', 'INVALID_RECORD'])
  assert.deepEqual(await world.state(), { '2020-01-01T00:00:00.000Z/a': 1 })
})

test('a timestamp ahead of the wall clock makes no other record late', async () => {
  await using world = await StateWorld.start({ in: 1, out: 1 })
  const nowMs = Date.now() - START_MS
  await world.write('in', [
    ['a', 1, nowMs + 1_800_000],
    ['b', 2, nowMs],
  ])
  void sumWindows(world.member(), ['in'], { graceMs: 600_000 })
  await eventually(async () => assert.deepEqual(Object.values(await world.state()), [1, 2]))
})

test('windows wait for the open windows of a group before them', async () => {
  await using world = await StateWorld.start({ in: 2, minutes: 1, out: 1 })
  await world.write(
    'in',
    [
      ['busy', 1, 0],
      ['busy', 2, 500],
      ['busy', 0, 900],
    ],
    0,
  )
  await world.write('in', [['quiet', 4, 0]], 1)
  const { consumer, transactions } = world.member()
  const first = consumer.run({
    group: 'first',
    topics: ['in'],
    transactions,
    state: {},
    handler: ({ key, value }, { state }) => state.set(key, (state.get(key) ?? 0) + value!),
    window: {
      sizeMs: 100,
      graceMs: 0,
      idleMs: NEVER_MS,
      onClose: ({ value, start }, { tx }) => tx.send({ topic: 'minutes', key: 'all', value, timestamp: start }),
      onLate: () => {},
    },
  })
  void sumWindows(world.member(), ['minutes'], { idleMs: 0 })
  await eventually(async () => assert.deepEqual(Object.values(await world.state()), [1, 2]))
  await world.outlastIdleChecks()
  await world.write('in', [['quiet', 0, 900]], 1)
  await eventually(async () =>
    assert.deepEqual(await world.read('out'), [
      ['0 all', 5],
      ['500 all', 2],
    ]),
  )
  await Promise.all([consumer.close(), first])
})
