/** The values of removed jobs leave every file of the data directory, within the times of docs/queue-operations.md. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { until } from '@stratalog/test-support'
import { createQueue } from '../../index.ts'
import { QueueFixture, WITH_TIMEOUT } from './queue-world.ts'

const HOUR_MS = 3_600_000
const world = new QueueFixture({ settings: { 'retention.check.ms': 1000 } })

/** It does not compress, so a file contains it verbatim. */
function secret(name: string): string {
  return createHash('sha256').update(name).digest('base64url').slice(0, 16)
}

async function filesWith(values: readonly string[]): Promise<string[]> {
  const { dataDir } = world.broker
  const found: string[] = []
  for (const name of await readdir(dataDir, { recursive: true })) {
    const bytes = await readFile(join(dataDir, name)).catch(() => Buffer.alloc(0))
    if (values.some((value) => bytes.includes(value))) found.push(name)
  }
  return found
}

test('removed dead letters, cancelled jobs and the jobs of a deleted queue are erased', WITH_TIMEOUT, async () => {
  const values = [secret('a'), secret('b'), secret('c'), secret('d'), secret('e')] as const
  const kept = secret('kept')
  await using mail = createQueue<string>(world.client, 'mail')
  await using deleted = createQueue<string>(world.client, 'deleted')
  await mail.put(kept, { delayMs: 1000 * HOUR_MS })
  await mail.put(values[0], { id: 'failed' })
  await deleted.put(values[1])
  await deleted.put(values[2], { delayMs: 1000 * HOUR_MS })
  for (const queue of [mail, deleted]) {
    await (await queue.take()).fail('no such address')
    await until(async () => (await queue.dead.count()) === 1, 'the dead letter')
  }
  await mail.put(values[3], { id: 'replaced', delayMs: 1000 * HOUR_MS })
  await mail.put(values[4], { id: 'replaced', delayMs: 1000 * HOUR_MS })
  assert.notDeepEqual(await filesWith(values), [])

  assert.deepEqual([await mail.dead.removeJob('failed'), await mail.cancel('replaced')], [true, true])
  await deleted.close()
  for (const name of ['deleted', 'deleted.dead']) await world.client.admin.deleteTopic(name, { permanent: true })
  const isEmpty = async (topic: string): Promise<boolean> => {
    const [bounds] = await world.client.admin.listOffsets([{ topic, partition: 0, position: 'latest' }])
    return bounds!.logStartOffset >= bounds!.visibleEnd
  }
  await until(async () => (await isEmpty('mail')) && (await isEmpty('mail.dead')), 'the deletions', 60_000)
  await world.broker.passTime(12 * HOUR_MS)
  await until(async () => (await filesWith(values)).length === 0, 'the erasure', 30_000).catch(() => undefined)
  assert.deepEqual(await filesWith(values), [])
  assert.notDeepEqual(await filesWith([kept]), [])
})
