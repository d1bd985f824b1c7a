import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/client'
import { retryWhileThrottled } from './retry-while-throttled.ts'

const THROTTLED = new StratalogError('THROTTLING_QUOTA_EXCEEDED', undefined, { metadata: { throttleMs: '1' } })

test('a throttled call is repeated until it succeeds', async () => {
  let count = 0
  assert.equal(await retryWhileThrottled(async () => (++count < 3 ? Promise.reject(THROTTLED) : count), undefined), 3)
})

test('other errors and an abort end the retries', async () => {
  const failure = new StratalogError('NETWORK_EXCEPTION')
  await assert.rejects(
    retryWhileThrottled(() => Promise.reject(failure), undefined),
    failure,
  )
  await assert.rejects(
    retryWhileThrottled(() => Promise.reject(THROTTLED), AbortSignal.abort()),
    { code: 'CANCELLED' },
  )
})
