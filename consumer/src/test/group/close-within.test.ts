/**
 * Awaiting `close` from code that it would wait for: it resolves immediately, and the member leaves when that code
 * finishes.
 */
import assert from 'node:assert/strict'
import { after, before, it } from 'node:test'
import { completes, NEVER_MS, until } from '@stratalog/test-support'
import { type Consumer, createConsumer, type GroupSubscription, type SubscribeOptions } from '../../index.ts'
import { GroupWorld, range } from './group-world.ts'

const COUNT = 3

let world: GroupWorld
before(async () => {
  world = await GroupWorld.start(1)
  await world.write(0, range(0, COUNT))
})
after(() => world[Symbol.asyncDispose]())

type Close = () => Promise<unknown>
const WAYS: Record<string, (subscription: GroupSubscription, close: Close) => Promise<void>> = {
  'a handler': (subscription, close) => subscription.run({ handler: async () => void (await close()) }),
  'something that a handler waits for': (subscription, close) =>
    subscription.run({ handler: async () => void (await Promise.all([1].map(async () => await close()))) }),
  'a loop over records': async (subscription, close) => {
    for await (const _ of subscription) await close()
  },
  'a loop over batches, in a function that it waits for': async (subscription, close) => {
    const stop = async (): Promise<void> => {
      await new Promise((resolve) => setImmediate(resolve))
      await close()
    }
    for await (const _ of subscription.batches()) await Promise.all([stop()])
  },
  'a partition stream': async (subscription, close) => {
    for await (const stream of subscription.partitions()) for await (const _ of stream) await close()
  },
}

async function open(group: string, options: Partial<SubscribeOptions> = {}): Promise<[Consumer, GroupSubscription]> {
  const consumer = createConsumer({ bootstrap: world.broker.bootstrap, closeTimeoutMs: NEVER_MS })
  const what = { group, topics: ['t'], from: 'earliest', closeTimeoutMs: NEVER_MS, ...options } as const
  return [consumer, await consumer.subscribe(what)]
}

for (const [way, read] of Object.entries(WAYS)) {
  it(`resolves immediately in ${way}, and commits the current record`, async () => {
    for (const whose of ['consumer', 'subscription'] as const) {
      const group = `${way}, ${whose}`
      const [consumer, subscription] = await open(group)
      const close = (): Promise<void> => (whose === 'consumer' ? consumer.close() : subscription.close())
      await completes(read(subscription, close), 'the read')
      await completes(consumer.close(), 'close')
      const [committed] = await world.client.admin.fetchOffsets(group)
      assert.equal(committed?.offset, way.includes('batches') ? COUNT : 1)
    }
  })
}

it('resolves immediately in onRevoked', async () => {
  let close: Close = () => Promise.resolve()
  const [consumer, subscription] = await open('hook', { onRevoked: async () => void (await close()) })
  close = () => consumer.close()
  await until(() => subscription.assignment.length === 1, 'it has the partition')
  await completes(consumer.close(), 'close')
})

it('of the underlying client also resolves immediately, in a handler and in a loop', async () => {
  for (const way of ['a handler', 'a loop over records']) {
    const [consumer, subscription] = await open(`client, ${way}`)
    await assert.rejects(
      completes(
        WAYS[way]!(subscription, () => consumer.client.close()),
        'the read',
      ),
      { code: 'CLIENT_CLOSED' },
    )
    await completes(consumer.close(), 'close')
    // Without a client nothing could be committed: the record comes again.
    const [committed] = await world.client.admin.fetchOffsets(`client, ${way}`)
    assert.equal(committed?.offset ?? 0, 0)
  }
})

it('waits for a loop that the caller is not part of', async () => {
  const [consumer, subscription] = await open('outside')
  let finish = (): void => {}
  const gate = new Promise<void>((resolve) => {
    finish = resolve
  })
  let isReading = false
  const reading = (async () => {
    for await (const _ of subscription) {
      isReading = true
      await gate
    }
  })()
  await until(() => isReading, 'a record is being processed')
  let isClosed = false
  const closing = consumer.close().then(() => {
    isClosed = true
  })
  await new Promise((resolve) => setTimeout(resolve, 50))
  assert.equal(isClosed, false)
  finish()
  await closing
  await reading
  const [committed] = await world.client.admin.fetchOffsets('outside')
  assert.equal(committed?.offset, 1)
})
