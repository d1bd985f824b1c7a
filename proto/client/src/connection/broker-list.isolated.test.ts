import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { BrokerListRefresher } from './broker-list.ts'

test('the broker list is refreshed soon, again after a failure, then rarely, and never after close', async ({
  mock,
}) => {
  mock.timers.enable({ apis: ['setTimeout'] })
  let requestCount = 0
  const refresh = async (): Promise<void> => {
    requestCount++
    if (requestCount === 1) throw new StratalogError('NETWORK_EXCEPTION')
  }
  const list = new BrokerListRefresher({ refresh, brokers: [] })
  const after = async (ms: number): Promise<number> => {
    mock.timers.tick(ms)
    await new Promise((resolve) => setImmediate(resolve))
    return requestCount
  }
  assert.equal(await after(1000), 0, 'no refresh is needed yet')
  list.startRefreshing('t')
  list.startRefreshing('t')
  assert.equal(await after(1000), 1)
  assert.equal(await after(1000), 2)
  assert.equal(await after(60_000), 2)
  assert.equal(await after(300_000), 3)
  list.close()
  assert.equal(await after(3_600_000), 3)
})

test('a client that has fetched topic metadata needs no initial refresh', async ({ mock }) => {
  mock.timers.enable({ apis: ['setTimeout'] })
  let requestCount = 0
  const refresh = async (): Promise<void> => {
    requestCount++
  }
  const list = new BrokerListRefresher({ refresh, brokers: [{ host: 'h', port: 1, brokerId: 1 }] })
  list.startRefreshing('t')
  for (const [ms, count] of [
    [1000, 0],
    [300_000, 1],
  ] as const) {
    mock.timers.tick(ms)
    await new Promise((resolve) => setImmediate(resolve))
    assert.equal(requestCount, count)
  }
  list.close()
})
