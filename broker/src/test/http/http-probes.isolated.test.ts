/** In a file of its own, because it observes which modules the process has loaded. */
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { test } from 'node:test'
import { requestHttp } from '../../testing/clients/http-request.ts'
import { startTestBroker } from '../../testing/test-broker.ts'

const require = createRequire(import.meta.url)

test('health probes and scrapes do not load Fastify', async () => {
  const isLoaded = (): boolean => require.resolve('fastify') in require.cache
  await using broker = await startTestBroker()
  for (const path of ['/livez', '/readyz', '/readyz/replicas', '/metrics']) {
    assert.equal((await requestHttp(broker.bootstrap, path)).status, 200)
  }
  assert.equal(isLoaded(), false)
  assert.equal((await requestHttp(broker.bootstrap, '/v1/topics')).status, 200)
  assert.equal(isLoaded(), true)
})
