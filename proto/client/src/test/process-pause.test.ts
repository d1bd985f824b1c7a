/** Deadlines that pass while the process is paused. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { blockEventLoop, startBrokerThread } from '@stratalog/broker/testing'
import { MetadataService } from '@stratalog/proto'
import { createClient } from '../client.ts'
import { afterPendingIo, startDeadline } from '../deadline.ts'

test('a response that has arrived wins over a deadline that passed during a process pause', async () => {
  await using broker = await startBrokerThread()
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.describeCluster()
  for (const standstillMs of [120, 600]) {
    const response = client.call(MetadataService.describeCluster, {}, { timeoutMs: 100 })
    await blockEventLoop(standstillMs)
    assert.equal((await response).brokers.length, 1)
  }
})

test('a deadline expires on time, a late one after a grace period, and a cancelled one never', async () => {
  const startedMs = performance.now()
  await new Promise<void>((resolve) => startDeadline(20, resolve))
  assert.ok(performance.now() - startedMs >= 19)
  const late = new Promise<number>((resolve) => startDeadline(10, () => resolve(performance.now())))
  await blockEventLoop(300)
  const awakeMs = performance.now()
  const graceMs = (await late) - awakeMs
  assert.ok(graceMs >= 200, `${graceMs} ms`)
  let isOver = false
  startDeadline(0, () => {
    isOver = true
  })()
  await new Promise<void>((resolve) => afterPendingIo(resolve))
  await new Promise<void>((resolve) => startDeadline(5, resolve))
  assert.equal(isOver, false)
})
