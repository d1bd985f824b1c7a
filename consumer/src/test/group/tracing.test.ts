/** The events that subscribers of the consumer's tracing channels receive. */
import assert from 'node:assert/strict'
import { AsyncLocalStorage } from 'node:async_hooks'
import { tracingChannel } from 'node:diagnostics_channel'
import { it } from 'node:test'
import { until } from '@stratalog/test-support'
import type { BatchTrace, ProcessTrace } from '../../index.ts'
import { GroupWorld } from './group-world.ts'

it('reports each attempt with record and headers, and runs the handler in the subscriber’s context', async () => {
  await using world = await GroupWorld.start(1)
  const headers = [{ key: 'traceparent', value: '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01' }]
  await world.client.admin.produceRecords({ topic: 't', partition: 0, records: [{ value: 'x', headers }] })
  const channel = tracingChannel<ProcessTrace, unknown>('stratalog:consumer:process')
  const spans = new AsyncLocalStorage<string>()
  const events: string[] = []
  const note = (event: string) => (trace: ProcessTrace) => void events.push(`${event} ${trace.attempt}`)
  const subscribers = { start: note('start'), error: note('error'), asyncEnd: note('asyncEnd') }
  channel.subscribe(subscribers as never)
  channel.start.bindStore(spans, ({ record, group, attempt }) => {
    const parent = record.headers.find(({ key }) => key === 'traceparent')
    return `${group} ${attempt} ${String(parent?.value)}`
  })
  const seen: (string | undefined)[] = []
  try {
    const { subscription } = await world.join()
    const running = subscription.run({
      onError: { retry: { attempts: 2, initialBackoffMs: 1 }, otherwise: { deadLetter: 'dead' } },
      handler: async () => {
        await new Promise((resolve) => setImmediate(resolve))
        seen.push(spans.getStore())
        throw new Error('no')
      },
    })
    await until(() => seen.length === 2, 'it is tried twice')
    await subscription.close()
    await running
  } finally {
    channel.unsubscribe(subscribers as never)
    channel.start.unbindStore(spans)
  }
  const parent = headers[0]!.value
  assert.deepEqual(seen, [`g 1 ${parent}`, `g 2 ${parent}`])
  assert.deepEqual(events, ['start 1', 'error 1', 'asyncEnd 1', 'start 2', 'error 2', 'asyncEnd 2'])
})

it('reports each batch of a loop, until the next one is requested or the loop exits', async () => {
  await using world = await GroupWorld.start(1)
  for (const value of ['a', 'b']) await world.write(0, [value])
  const channel = tracingChannel<BatchTrace, unknown>('stratalog:consumer:batch')
  const events: string[] = []
  const subscribers = {
    start: ({ batch }: BatchTrace) => void events.push(`start ${batch.baseOffset}`),
    asyncEnd: ({ batch, result }: BatchTrace) => void events.push(`${result} ${batch.baseOffset}`),
  }
  channel.subscribe(subscribers as never)
  try {
    const { subscription } = await world.join()
    for await (const batch of subscription.batches()) {
      events.push(`loop ${batch.baseOffset}`)
      if (batch.lastOffset === 1) break
    }
  } finally {
    channel.unsubscribe(subscribers as never)
  }
  const expected = ['start 0', 'loop 0', 'processed 0', 'start 1', 'loop 1', 'left 1']
  assert.deepEqual(events, expected)
})
