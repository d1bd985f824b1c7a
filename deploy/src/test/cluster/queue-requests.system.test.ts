/** Requests to the workers of a queue, with callers and workers at different ones of three broker processes, one of which is killed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseAddress } from '@stratalog/client'
import { createClient, createQueue } from '@stratalog/consumer'
import { QueuesService } from '@stratalog/proto'
import { ProcessCluster } from './process-cluster.ts'

const QUEUE = 'doubles'
const TIMEOUT_MS = 60_000

const double = (value: number): number => 2 * value
const numbersBelow = (count: number): number[] => Array.from({ length: count }, (_, n) => n)

test('callers receive their own replies from workers on other brokers, also after a broker was killed', async () => {
  await using cluster = await ProcessCluster.start()
  const { brokers } = cluster
  await using resources = new AsyncDisposableStack()
  const clients = brokers.map(({ address }) => resources.use(createClient({ bootstrap: address })))
  const queues = clients.map((client) => resources.use(createQueue<number>(client, QUEUE)))
  await queues[0]!.putMany([])
  await cluster.waitUntilHealthy()
  const stop = new AbortController()
  const handler = ({ value }: { readonly value: number }): number => double(value)
  const working = queues.map((queue) => queue.run({ concurrency: 4, signal: stop.signal, handler }))

  const responses = numbersBelow(60).map((n) => queues[n % queues.length]!.request(n, { timeoutMs: TIMEOUT_MS }))
  assert.deepEqual(await Promise.all(responses), numbersBelow(60).map(double))

  // `request` uses whichever broker responded last, and fails if that one is killed. These calls name their broker.
  const requestVia = async (index: number, n: number): Promise<number> => {
    const { value } = await clients[index]!.call(
      QueuesService.requestJob,
      { queue: QUEUE, value: Buffer.from(String(n)), timeoutMs: TIMEOUT_MS },
      { broker: parseAddress(brokers[index]!.address, 'broker'), timeoutMs: 2 * TIMEOUT_MS },
    )
    return Number(Buffer.from(value ?? []).toString())
  }
  const [survived] = await Promise.all([
    Promise.all(numbersBelow(200).map((n) => requestVia(n % 2, n))),
    brokers[2]!.kill(),
  ])
  assert.deepEqual(survived, numbersBelow(200).map(double))
  stop.abort()
  await Promise.all(working)
})
