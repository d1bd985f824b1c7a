/** The state of a handler: commits, restores, and what a run refuses. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { avro, createProducer, jsonSerde } from '@stratalog/producer'
import { eventually, until } from '@stratalog/test-support'
import { createConsumer, type StatefulRunOptions, type StatefulSubscribeOptions, watch } from '../../index.ts'
import { range } from '../group/group-world.ts'
import { type StateMember, StateWorld } from './state-world.ts'

type Options = Partial<StatefulSubscribeOptions & StatefulRunOptions<string, number, number, string, number>>

function sum({ consumer, transactions }: StateMember, options: Options = {}): Promise<void> {
  return consumer.run<number, string, number>({
    group: 'g',
    topics: ['in'],
    transactions,
    state: {},
    handler: ({ key, value }, { state }) => state.set(key, (state.get(key) ?? 0) + value!),
    ...options,
  })
}

async function sumAll(world: StateWorld, options: Options = {}): Promise<void> {
  const member = world.member()
  const running = sum(member, options)
  await Promise.race([running, world.untilCommitted()])
  await member.close()
  await running
}

test('the state is written once per key and commit, is restored, and can be watched', async () => {
  await using world = await StateWorld.start({ in: 2 })
  await world.write(
    'in',
    range(0, 3000).map((n) => [`k${n % 3}`, 1]),
  )
  await sumAll(world)
  assert.ok((await world.read('g.state')).length < 100)
  await world.write('in', [['k0', 5]])
  await sumAll(world)
  await using totals = await watch(world.client, 'g.state', { valueSerde: jsonSerde<number>() })
  assert.deepEqual(Object.fromEntries(totals), { k0: 1005, k1: 1000, k2: 1000 })
})

test('the writes and outputs of a failed attempt are discarded, also after a timeout', async () => {
  await using world = await StateWorld.start({ in: 1, out: 1 })
  await world.write('in', [
    ['a', 1],
    ['a', 10],
    ['a', 100],
    ['a', 1000],
    ['b', 2],
  ])
  const late = Promise.withResolvers<unknown>()
  await sumAll(world, {
    timeoutMs: 200,
    onError: { retry: { attempts: 2, initialBackoffMs: 1 }, otherwise: { deadLetter: 'dead' } },
    handler: async ({ key, value }, { state, tx, attempt, signal }) => {
      state.set(key, (state.get(key) ?? 0) + value!)
      await tx.send({ topic: 'out', key, value: state.get(key)! })
      if (value === 100 || (value === 10 && attempt === 1)) throw new Error('no')
      if (value !== 1000 || attempt > 1) return
      await until(() => signal.aborted, 'the timeout')
      late.resolve(await Promise.try(() => state.set(key, -1)).catch((error: Error) => error.message))
    },
  })
  assert.match(String(await late.promise), /after the handler had ended/)
  assert.deepEqual(await world.state(), { a: 1011, b: 2 })
  assert.deepEqual(await world.read('out'), [
    ['a', 1],
    ['a', 11],
    ['a', 1011],
    ['b', 2],
  ])
  assert.deepEqual(await world.read('dead'), [['a', 100]])
})

test('after a failure, the next run of the subscription continues at the failed record', async () => {
  await using world = await StateWorld.start({ in: 1 })
  await world.write('in', [
    ['a', 1],
    ['b', 1],
    ['a', 2],
    ['c', 4],
  ])
  const { consumer, transactions } = world.member()
  const subscription = await consumer.subscribe({ group: 'g', topics: ['in'], from: 'earliest' })
  const run = (bad: number): Promise<void> =>
    subscription.run({
      transactions,
      state: { serde: jsonSerde<number>() },
      handler: ({ key, value }, { state }) => {
        state.set(key, (state.get(key) ?? 0) + value!)
        if (value === bad) throw new Error('no')
        if (key !== 'c') return
        state.delete('b')
        assert.deepEqual(
          [...state],
          [
            ['a', 3],
            ['c', 4],
          ],
        )
      },
    })
  await assert.rejects(run(2), { code: 'HANDLER_FAILED' })
  assert.deepEqual(await world.state(), { a: 1, b: 1 })
  const running = run(0)
  await Promise.race([running, world.untilCommitted()])
  await assert.rejects(subscription.seek({ topic: 'in', partition: 0 }, 'earliest'), /cannot seek/)
  await consumer.close()
  await running
  assert.deepEqual(await world.state(), { a: 3, c: 4 })
})

test('a restore waits for an open transaction that hides committed state', async () => {
  await using world = await StateWorld.start({ in: 1 })
  const first = world.member()
  const running = sum(first)
  await world.write('in', [['a', 1]])
  await world.untilCommitted()
  const blocking = await world.openTransaction('g.state')
  await world.write('in', [['a', 2]])
  await world.untilCommitted()
  await first.close()
  await running
  await world.write('in', [['a', 4]])
  await sumAll(world, { onAssigned: () => void setTimeout(blocking.abort, 300) })
  await eventually(async () => assert.deepEqual(await world.state(), { a: 7 }))
})

test('topics with the same partitioning share state, and others are refused', async () => {
  await using world = await StateWorld.start({ in: 3, refunds: 3, wide: 4 })
  const keys = range(0, 20).map((n) => `k${n}`)
  await world.write(
    'in',
    keys.map((key) => [key, 5]),
  )
  await world.write(
    'refunds',
    keys.map((key) => [key, -2]),
  )
  const topics = ['in', 'refunds']
  await Promise.all([sumAll(world, { topics }), sumAll(world, { topics })])
  assert.deepEqual(await world.state(), Object.fromEntries(keys.map((key) => [key, 3])))
  await assert.rejects(
    sum(world.member(), { group: 'h', topics: ['in', 'wide'] }),
    /in has 3 partitions, but wide has 4/,
  )
  await world.write(
    'refunds',
    keys.map((key) => [key, -2]),
    0,
  )
  await assert.rejects(sum(world.member(), { topics }), { code: 'INVALID_PARTITIONS', message: /default partitioner/ })
})

test('added partitions end a run before a key that has moved is handled', async () => {
  await using world = await StateWorld.start({ in: 2 })
  const records = range(0, 30).map((n) => [`k${n}`, 1] as const)
  const running = sum(world.member())
  await world.write('in', records)
  await world.untilCommitted()
  const refusal = assert.rejects(running, {
    code: 'INVALID_PARTITIONS',
    message: /g.state has 2 partitions, but in has 3/,
  })
  await world.client.admin.addPartitions('in', 3)
  await world.member().transactions.sendBatch(records.map(([key, value]) => ({ topic: 'in', key, value })))
  await refusal
  const written = await world.read('g.state')
  assert.equal(written.filter(([, total]) => total === 1).length, records.length)
})

test('a reset to earlier offsets and a deleted state are refused, and both together start again', async () => {
  await using world = await StateWorld.start({ in: 1 })
  const { admin } = world.client
  const seek = (offset: number) => admin.resetOffsets('g', { to: { offset } })
  await world.write('in', [
    ['a', 1],
    ['a', 2],
  ])
  await sumAll(world)
  await seek(1)
  await assert.rejects(sum(world.member()), { code: 'STATE_MISMATCH', hint: /group seek g --topic in:0 --to 2/ })
  await world.write('in', [
    ['a', 4],
    ['a', 8],
  ])
  await seek(3)
  await sumAll(world)
  assert.deepEqual(await world.state(), { a: 11 })
  await assert.rejects(sum(world.member(), { group: 'other', state: { topic: 'g.state' } }), /belongs to group g/)
  await admin.deleteTopic('g.state')
  await assert.rejects(sum(world.member()), { code: 'STATE_MISMATCH', message: /lacks changes/ })
  await seek(0)
  await sumAll(world)
  assert.deepEqual(await world.state(), { a: 15 })
})

test('state beyond its limit ends the run whatever the error policy, and loses nothing', async () => {
  await using world = await StateWorld.start({ in: 1 })
  await world.write(
    'in',
    range(0, 50).map((n) => [`k${n}`, 1]),
  )
  const options = { state: { bytesMax: 2000 }, onError: 'skip' } as const
  await assert.rejects(sum(world.member(), options), { code: 'STATE_TOO_LARGE' })
  await sumAll(world)
  assert.deepEqual(Object.values(await world.state()), Array(50).fill(1))
  await assert.rejects(sum(world.member(), options), { code: 'STATE_TOO_LARGE' })
})

test('options that cannot work are refused', async () => {
  await using world = await StateWorld.start({ in: 1, plain: 1 })
  const refused: [object, RegExp][] = [
    [{ concurrency: 4 }, /concurrency/],
    [{ transactions: undefined }, /transactions/],
    [{ state: { serde: avro({ schema: 'long' }) } }, /state.serde/],
    [{ state: { topic: 'plain' } }, /retention would delete/],
    [{ topics: undefined, topicPattern: 'i.*' }, /topicPattern/],
    [{ topics: ['absent'] }, /absent/],
    [{ window: { sizeMs: 1000, graceMs: 0, onClose: () => {} } }, /onLate/],
  ]
  for (const [options, message] of refused) await assert.rejects(sum(world.member(), options), message)
})

test('one transaction writes with the serializers of several producers', async () => {
  await using world = await StateWorld.start({ in: 1, out: 1, events: 1 })
  const member = world.member()
  const events = createProducer(member.client, {
    valueSerde: avro<{ n: number }>({ schema: { type: 'record', name: 'E', fields: [{ name: 'n', type: 'int' }] } }),
  })
  await member.transactions.transaction(async (tx) => {
    await tx.via(events).sendBatch([{ topic: 'events', value: { n: 1 } }])
    await tx.send({ topic: 'in', key: 'a', value: 2 })
  })
  const running = sum(member, {
    handler: async ({ key, value }, { tx }) => {
      await tx.via(events).send({ topic: 'events', value: { n: value! } })
      await tx.send({ topic: 'out', key, value })
    },
  })
  await Promise.race([running, world.untilCommitted()])
  const reader = createConsumer(world.client, { valueSerde: avro() })
  const read = await Array.fromAsync(await reader.assign({ topics: ['events'], from: 'earliest', until: 'end' }))
  assert.deepEqual(
    read.map(({ value }) => ({ ...(value as object) })),
    [{ n: 1 }, { n: 2 }],
  )
  assert.deepEqual(await world.read('out'), [['a', 2]])
  await member.close()
  await running
})

test('of two instances of a source one polls, and one that was replaced commits nothing', async () => {
  await using world = await StateWorld.start({ out: 1 })
  const stall = Promise.withResolvers<void>()
  let stalled: StateMember | null = null
  const relay = (member: StateMember): Promise<void> =>
    member.consumer.runSource<number, string, number>({
      group: 'relay',
      transactions: member.transactions,
      intervalMs: 10,
      poll: async ({ state, tx }) => {
        const next = state.get('next') ?? 0
        if (next === 100) return
        await tx.sendBatch(range(next, next + 10).map((value) => ({ topic: 'out', key: 'k', value })))
        state.set('next', next + 10)
        if (next !== 50 || stalled !== null) return
        stalled = member
        await stall.promise
      },
    })
  const members = [world.member(), world.member()]
  const running = members.map(relay)
  await until(() => stalled !== null, 'the stall')
  await stalled!.consumer.close({ timeoutMs: 200 })
  await until(async () => (await world.state('relay.state'))['next'] === 100, 'the end')
  stall.resolve()
  await Promise.all([...members.map((member) => member.close()), ...running])
  assert.deepEqual(
    (await world.read('out')).map(([, value]) => value),
    range(0, 100),
  )
})

test('a state that has fitted into its limit is restored, whatever size each partition once had', async () => {
  await using world = await StateWorld.start({ in: 2 })
  const options: Options = {
    state: { bytesMax: 3000 },
    handler: ({ key, value }, { state }) => (value === 0 ? state.delete(key) : state.set(key, value!)),
  }
  for (const [partition, value] of [
    [1, 1],
    [1, 0],
    [0, 1],
    [0, 2],
  ] as const) {
    await world.write(
      'in',
      range(0, 20).map((n) => [`k${n}`, value]),
      partition,
    )
    await sumAll(world, options)
  }
  assert.equal((await world.read('g.state')).filter(([, value]) => value === 2).length, 20)
})

test('after an input is created again, no seek is advised, and the state can be kept', async () => {
  await using world = await StateWorld.start({ in: 1 })
  await world.write('in', [['a', 1]])
  await sumAll(world)
  await world.client.admin.deleteTopic('in')
  await world.client.admin.createTopic({ name: 'in' })
  await world.member().transactions.sendBatch([2, 4].map((value) => ({ topic: 'in', key: 'a', value })))
  await assert.rejects(sum(world.member()), { code: 'STATE_MISMATCH', hint: /^The input was created again/ })
  await sumAll(world, { state: { onMismatch: 'ignore' } })
  assert.deepEqual(await world.state(), { a: 7 })
})
