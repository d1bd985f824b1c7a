import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openFetchStream } from '../../testing/clients/fetch-stream.ts'
import { memoryContext } from '../../testing/memory-stream-call.ts'

test('a search whose client has already disconnected reserves no fetch memory', async () => {
  const { call, fetch, budget } = openFetchStream()
  const request = { topic: 'a', filter: '', cursor: null, beforeMs: null, limit: 1 }
  await assert.rejects(fetch.searchRecords(memoryContext(call.connection, AbortSignal.abort()), request))
  assert.equal(budget.usedBytes, 0)
})
