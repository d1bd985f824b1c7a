/** Exiting and restarting a loop in every way: no record is skipped, and no processed record is redelivered. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { until } from '@stratalog/test-support'
import {
  type ConsumerRecord,
  createConsumer,
  type GroupSubscription,
  type IterationOptions,
  type Subscription,
} from '../../index.ts'
import { GroupWorld, range } from './group-world.ts'

type AnySubscription = GroupSubscription | Subscription
/** Sees each record; false = the loop is to be left. */
type Visit = (record: ConsumerRecord) => boolean

const PLACE = { topic: 't', partition: 0 }
/** Topic `t` has two batches: 0..2 and 3..5. */
const COUNT = 6
/** Amid the second one. */
const LEFT_AT = 4
/** The last one of the first. */
const BATCH_LAST = 2

const VIEWS: Record<string, (from: AnySubscription, visit: Visit, options: IterationOptions) => Promise<void>> = {
  async records(subscription, visit, options) {
    for await (const record of subscription.records(options)) if (!visit(record)) break
  },
  async batches(subscription, visit, options) {
    for await (const batch of subscription.batches(options)) for (const record of batch) if (!visit(record)) return
  },
  async partitions(subscription, visit, options) {
    for await (const stream of subscription.partitions(options)) {
      for await (const record of stream) if (!visit(record)) return
    }
  },
  async next(subscription, visit, options) {
    const iterator = subscription.records(options)
    try {
      for (let next = await iterator.next(); !next.done; next = await iterator.next()) if (!visit(next.value)) return
    } finally {
      await iterator.return()
    }
  },
}

/** Reads until the last record, leaving the loop at `leftAt` once; returns the offsets seen. */
async function readLeavingOnce(
  view: keyof typeof VIEWS,
  subscription: AnySubscription,
  leave: (record: ConsumerRecord) => boolean,
  options: IterationOptions = {},
  leftAt = LEFT_AT,
): Promise<number[]> {
  const seen: number[] = []
  let hasLeft = false
  while (seen.at(-1) !== COUNT - 1) {
    const visit: Visit = (record) => {
      seen.push(record.offset)
      if (record.offset === leftAt && !hasLeft) {
        hasLeft = true
        return leave(record)
      }
      if (record.offset < COUNT - 1) return true
      subscription.done(record)
      return false
    }
    await VIEWS[view]!(subscription, visit, options).catch((error: unknown) => {
      if (!(error instanceof RangeError)) throw error
    })
  }
  return seen
}

const fail = (): never => {
  throw new RangeError('the database is down')
}

describe('a loop that exits early', () => {
  let world: GroupWorld
  let groupCount = 0
  before(async () => {
    world = await GroupWorld.start(1)
    await world.write(0, range(0, 3))
    await world.write(0, range(3, COUNT))
  })
  after(() => world[Symbol.asyncDispose]())

  const join = async (): Promise<GroupSubscription> =>
    (await world.join({ group: `g${groupCount++}`, autoCommit: true })).subscription
  const committed = async (group: string): Promise<number | null | undefined> =>
    (await world.client.admin.fetchOffsets(group))[0]?.offset

  const again = { records: [4], next: [4], partitions: [4], batches: [3, 4] }
  for (const [view, repeated] of Object.entries(again)) {
    const all = [...range(0, LEFT_AT + 1), ...repeated, ...range(LEFT_AT + 1, COUNT)]

    it(`over ${view} in a group: its last item is redelivered, unless it is marked as done`, async () => {
      const ways: [string, (subscription: GroupSubscription) => (record: ConsumerRecord) => boolean, number[]][] = [
        ['an error', () => fail, all],
        ['break', () => () => false, all],
        ['done, then break', (subscription) => (record) => subscription.done(record) ?? false, range(0, COUNT)],
        ['done, then an error', (subscription) => (record) => subscription.done(record) ?? fail(), range(0, COUNT)],
        ['a commit, then break', (subscription) => (record) => !subscription.commit(record), range(0, COUNT)],
        [
          'the commit of an offset, then break',
          (subscription) => (record) => !subscription.commit({ ...PLACE, offset: record.offset + 1 }),
          range(0, COUNT),
        ],
      ]
      for (const [way, leave, expected] of ways) {
        const subscription = await join()
        assert.deepEqual(await readLeavingOnce(view, subscription, leave(subscription)), expected, way)
        await subscription.close()
        assert.equal(await committed(subscription.group), COUNT, way)
      }
      const subscription = await join()
      const seen = await readLeavingOnce(view, subscription, () => false, { onLeave: 'done' }, BATCH_LAST)
      assert.deepEqual(seen, range(0, COUNT))
      await subscription.close()
    })

    it(`over ${view} with manual assignment: the next loop continues after it, or starts with it on request`, async () => {
      const ways: [IterationOptions, number, number[]][] = [
        [{}, BATCH_LAST, range(0, COUNT)],
        [{ onLeave: 'done' }, BATCH_LAST, range(0, COUNT)],
        [{ onLeave: 'again' }, LEFT_AT, all],
      ]
      await using consumer = createConsumer(world.client)
      for (const [options, leftAt, expected] of ways) {
        for (const leave of [fail, () => false]) {
          const subscription = await consumer.assign({ topics: ['t'], from: 'earliest', until: 'end' })
          assert.deepEqual(await readLeavingOnce(view, subscription, leave, options, leftAt), expected)
          await subscription.close()
        }
      }
    })
  }

  it('over a Node stream with manual assignment: records that the stream read ahead are redelivered', async () => {
    await using consumer = createConsumer(world.client)
    for (const onLeave of ['done', 'again'] as const) {
      const subscription = await consumer.assign({ topics: ['t'], from: 'earliest', until: 'end' })
      const seen: number[] = []
      for (const last of [1, 4, COUNT]) {
        for await (const record of subscription.readable({ onLeave }) as AsyncIterable<ConsumerRecord>) {
          seen.push(record.offset)
          if (record.offset === last) break
        }
      }
      assert.deepEqual(seen, onLeave === 'done' ? range(0, COUNT) : [0, 1, 1, 2, 3, 4, 4, 5])
      assert.equal(subscription.position(PLACE), COUNT)
    }
  })

  it('while other loops run: one of them receives the record', async () => {
    const subscription = await join()
    const seen: number[] = []
    const left = subscription.records()
    const { value: first } = await left.next()
    const goesOn = (async () => {
      for await (const batch of subscription.batches()) for (const { offset } of batch) seen.push(offset)
    })()
    assert.equal(first?.offset, 0)
    await left.return()
    await until(() => seen.length === COUNT, 'all are read')
    assert.deepEqual(seen, range(0, COUNT))
    await subscription.close()
    await goesOn
    assert.equal(await committed(subscription.group), COUNT)
  })

  it('with a partly processed batch: the rest is redelivered, in any view', async () => {
    for (const view of Object.keys(again)) {
      const subscription = await join()
      const leave: Visit = (record) => {
        if (record.offset !== 1) return true
        subscription.done(record)
        return false
      }
      await VIEWS['batches']!(subscription, leave, {})
      assert.deepEqual(subscription.position(PLACE), 2)
      await subscription.commit()
      assert.equal(await committed(subscription.group), 2)
      const seen = await readLeavingOnce(view, subscription, () => true)
      assert.deepEqual(seen, range(2, COUNT), view)
      await subscription.close()
      assert.equal(await committed(subscription.group), COUNT)
    }
  })

  it('followed by a seek, a commit or a close: each takes effect', async () => {
    const subscription = await join()
    const leaveAt = (last: number) => VIEWS['records']!(subscription, ({ offset }) => offset !== last, {})
    const next = async (): Promise<number | undefined> => {
      const records = subscription.records()
      const { value } = await records.next()
      await records.return()
      return value?.offset
    }
    await leaveAt(1)
    await subscription.seek(PLACE, { offset: 3 })
    assert.equal(await next(), 3)
    await subscription.seek(PLACE, 'earliest')
    await leaveAt(2)
    assert.equal(subscription.position(PLACE), 2)
    const records = subscription.records()
    const { value: record } = await records.next()
    await records.return()
    subscription.pause(PLACE)
    await subscription.commit(record!)
    subscription.resume(PLACE)
    assert.equal(await next(), 3)
    await subscription.close()
    assert.equal(await committed(subscription.group), 3)
  })

  it('followed by a reassignment: the new owner starts at the unfinished record', async () => {
    const subscription = await join()
    await VIEWS['records']!(subscription, ({ offset }) => offset !== 4, {})
    const other = await world.join({ group: subscription.group })
    await subscription.close()
    const { value } = await other.subscription.records().next()
    assert.equal(value?.offset, 4)
  })

  it('in run, because a handler fails: no other handled record is redelivered', async () => {
    const subscription = await join()
    const handled: number[] = []
    let isDown = true
    const handler = async ({ offset }: ConsumerRecord): Promise<void> => {
      if (offset === 1 && isDown) {
        await until(() => handled.length === COUNT - 1, 'the others are handled')
        isDown = false
        fail()
      }
      handled.push(offset)
    }
    await assert.rejects(subscription.run({ handler, concurrency: 2 }), { code: 'HANDLER_FAILED' })
    const running = subscription.run({ handler })
    await until(() => handled.length === COUNT, 'all are handled')
    assert.deepEqual(handled, [0, 2, 3, 4, 5, 1])
    await subscription.close()
    await running
    assert.equal(await committed(subscription.group), COUNT)
  })
})
