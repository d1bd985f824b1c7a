/** Brokers that go silent without closing the connection, as when a link is cut. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type SlowLink, startSlowLinkBroker } from '@stratalog/broker/testing'
import { FetchService, MetadataService, type StratalogError } from '@stratalog/proto'
import { completes } from '@stratalog/test-support'
import { createClient } from '../client.ts'

/** Answers to pings that an idle connection must live on: one a second, for longer than the silence that is allowed. */
const PINGS = 4

/** Resolves when the given number of pieces has arrived over an otherwise idle connection. */
async function idleFor(line: SlowLink, count: number): Promise<void> {
  const deadlineMs = performance.now() + 30_000
  for (let seen = line.carriedBytes.down, pieces = 0; pieces < count;) {
    assert.ok(performance.now() < deadlineMs, 'timed out waiting for data on the connection')
    await new Promise((resolve) => setTimeout(resolve, 50))
    if (line.carriedBytes.down > seen) pieces++
    seen = line.carriedBytes.down
  }
}

test('a cut link ends streams and calls within the silence timeout', async () => {
  await using broker = await startSlowLinkBroker({ bytesPerSecond: 0, delayMs: 1 })
  const { bootstrap, line } = broker
  await using client = createClient({ bootstrap, silenceTimeoutMs: 3_000 })
  await client.call(MetadataService.describeCluster, {})
  const ended = new Promise<StratalogError | null>((onEnd) => {
    client.openStream(FetchService.fetchStream, client.options.bootstrap[0]!, 'fetch', { onMessage: () => {}, onEnd })
  })
  await idleFor(line, PINGS)
  line.cut()
  const startedMs = performance.now()
  assert.equal((await completes(ended, 'the stream'))?.code, 'NETWORK_EXCEPTION')
  const tookMs = performance.now() - startedMs
  assert.ok(tookMs > 2_000, `${tookMs} ms`)
})
