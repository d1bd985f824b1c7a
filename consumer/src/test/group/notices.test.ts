/** Warnings about mistakes that would otherwise go unnoticed. */
import assert from 'node:assert/strict'
import { createServer } from 'node:net'
import { test } from 'node:test'
import { createClient, type Logger } from '@stratalog/client'
import { until } from '@stratalog/test-support'
import { createConsumer } from '../../index.ts'
import { GroupWorld } from './group-world.ts'

/** A logger that keeps its lines from `info` up. */
function keptLines(): { readonly lines: string[]; readonly logger: Logger } {
  const lines: string[] = []
  const keep = (_: object, message: string): void => void lines.push(message)
  return { lines, logger: { debug: () => {}, info: keep, warn: keep, error: keep } }
}

test('a missing topic and a pattern that matches none are reported once, and again when resolved', async () => {
  await using world = await GroupWorld.start(1)
  const { lines, logger } = keptLines()
  await using client = createClient({ bootstrap: world.broker.bootstrap, logger })
  await using consumer = createConsumer(client)
  const subscription = await consumer.subscribe({
    group: 'typo',
    topics: ['t', 'ordrs'],
    topicPattern: 'invoices-.*',
    from: 'earliest',
  })
  const count = (word: string): number => lines.filter((line) => line.includes(word)).length
  await until(() => count('ordrs') > 0 && count('invoices-') > 0, 'both are reported')
  await world.client.admin.createTopic({ name: 'ordrs' })
  await world.client.admin.createTopic({ name: 'invoices-2026' })
  await until(() => subscription.assignment.length === 3, 'the new topics are read')
  await until(() => count('exist now') === 1 && count('matches a topic now') === 1, 'both are settled')
  assert.deepEqual([count('ordrs'), count('invoices-')], [1, 1])
})

test('subscribe without a reachable broker names every address and the cause', async () => {
  const ports = await Promise.all([closedPort(), closedPort()])
  const bootstrap = ports.map((port) => `127.0.0.1:${port}`)
  await using consumer = createConsumer({ bootstrap, requestTimeoutMs: 600 })
  await assert.rejects(consumer.subscribe({ group: 'g', topics: ['t'], from: 'earliest' }), (error) => {
    assert.ok(error instanceof Error && 'hint' in error)
    for (const address of bootstrap) assert.ok(error.message.includes(address), error.message)
    assert.match(error.message, /ECONNREFUSED/)
    assert.match(String(error.hint), /bootstrap/)
    return true
  })
})

test('an onRevoked hook that throws is reported, and the member continues', async () => {
  await using world = await GroupWorld.start(1)
  const { lines, logger } = keptLines()
  await using client = createClient({ bootstrap: world.broker.bootstrap, logger })
  const consumer = createConsumer(client)
  const onRevoked = (): never => {
    throw new Error('the cache is gone')
  }
  const subscription = await consumer.subscribe({ group: 'hooks', topics: ['t'], from: 'earliest', onRevoked })
  await until(() => subscription.assignment.length > 0, 'it has partitions')
  await consumer.close()
  assert.deepEqual(
    lines.filter((line) => line.includes('onRevoked')),
    ['onRevoked of group hooks failed: the cache is gone'],
  )
})

async function closedPort(): Promise<number> {
  const server = createServer()
  const port = await new Promise<number>((resolve) => {
    server.listen(0, '127.0.0.1', () => resolve((server.address() as { port: number }).port))
  })
  await new Promise((resolve) => server.close(resolve))
  return port
}
