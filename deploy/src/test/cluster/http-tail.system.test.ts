/** A web page tails a topic on three broker processes, and resumes at another broker when its own is killed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { serverEvents } from '@stratalog/broker/testing'
import { ProcessCluster } from './process-cluster.ts'

const TOPIC = 'orders'
const PATH = `/v1/topics/${TOPIC}`

test('each record is delivered once and in order, whichever broker is killed', async () => {
  await using cluster = await ProcessCluster.start()
  await cluster.createTopic(TOPIC)
  await cluster.waitUntilHealthy()
  const { brokers } = cluster
  const seen = new Map<string, string>()
  const lastOffsets = new Map<unknown, number>()
  let id = ''
  let place = 0
  const readUntil = async (count: number): Promise<void> => {
    const untilMs = performance.now() + 60_000
    while (seen.size < count) {
      assert.ok(performance.now() < untilMs, `only ${seen.size} of ${count} records arrived`)
      try {
        for await (const event of serverEvents(brokers[place]!.address, `${PATH}/tail?from=earliest`, {
          'last-event-id': id,
        })) {
          id = event.id
          if (event.data === null) continue
          assert.equal(event.event, 'message', event.data)
          const { partition, offset, value } = JSON.parse(event.data) as Record<string, unknown>
          assert.equal(seen.has(String(value)), false, `${value} was delivered twice`)
          assert.ok((lastOffsets.get(partition) ?? -1) < Number(offset))
          lastOffsets.set(partition, Number(offset))
          seen.set(String(value), `${partition}@${offset}`)
          if (seen.size >= count) return
        }
      } catch (error) {
        if (error instanceof assert.AssertionError) throw error
      }
      place = (place + 1) % brokers.length
    }
  }
  await cluster.send(TOPIC, 500)
  await readUntil(400)
  const reading = readUntil(2_000)
  await cluster.send(TOPIC, 500)
  await Promise.all([brokers[place]!.kill(), cluster.send(TOPIC, 1_000)])
  await reading
  assert.equal(seen.size, 2_000)
  const survivor = brokers[place]!.address
  const lines = (await (await fetch(`http://${survivor}${PATH}/records.ndjson`)).text()).trim().split('\n')
  const places = lines.map((line) => JSON.parse(line) as Record<string, unknown>)
  assert.deepEqual(new Set(places.map(({ partition, offset }) => `${partition}@${offset}`)), new Set(seen.values()))
})
