/** Requests to the workers of a queue, with callers and workers at different ones of three broker processes, one of which is killed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createClient, createQueue } from '@stratalog/consumer'
import { TestCluster } from './test-cluster.ts'

test('callers receive their own replies from workers on other brokers, also after a broker was killed', async () => {
  await using cluster = await TestCluster.start()
  const { brokers } = cluster.brokers
  const clients = brokers.map(({ address }) => createClient({ bootstrap: address }))
  const queues = clients.map((client) => createQueue<number>(client, 'doubles'))
  const stop = new AbortController()
  const handler = ({ value }: { readonly value: number }): number => 2 * value
  await queues[0]!.putMany([])
  await cluster.waitUntilHealthy()
  const working = queues.map((queue) => queue.run({ concurrency: 4, signal: stop.signal, handler }))
  const ask = async (places: readonly number[], count: number): Promise<void> => {
    const numbers = Array.from({ length: count }, (_, i) => i)
    const responses = numbers.map((n) => queues[places[n % places.length]!]!.request(n, { timeoutMs: 60_000 }))
    assert.deepEqual(
      await Promise.all(responses),
      numbers.map((n) => 2 * n),
    )
  }
  await ask([0, 1, 2], 60)
  // Callers connected to the killed broker get a connection error; the others wait for a new coordinator.
  const asking = ask([0, 1], 200)
  await brokers[2]!.kill()
  await asking
  stop.abort()
  await Promise.all(working)
  for (const queue of queues) await queue.close()
  for (const client of clients) await client.close()
})
