/** A broker does not load the code of tiered storage, schemas or tables unless it uses them. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { requestHttp } from '@stratalog/broker/testing'
import { TemporaryDirectory } from '@stratalog/test-support'
import { DevCluster } from '../index.ts'

// The bundles that `npm test` substitutes would hide the names of the modules.
delete process.env['TEST_BUNDLE']

/** Returns the URLs of the modules that a broker loads until it has stored and served a record. */
async function loadedModules(hasBucket: boolean): Promise<string> {
  using directory = new TemporaryDirectory()
  const path = directory.join('modules')
  const hook = `import { registerHooks } from 'node:module'
    import { appendFileSync } from 'node:fs'
    registerHooks({ load: (url, context, next) => (appendFileSync(${JSON.stringify(path)}, url + '\\n'), next(url, context)) })`
  const settings = hasBucket ? { 'remote.storage.url': pathToFileURL(directory.join('bucket')).href } : {}
  const nodeFlags = () => [`--import=data:text/javascript,${encodeURIComponent(hook)}`]
  await using cluster = await DevCluster.start({
    brokerCount: 1,
    dataDir: directory.join('data'),
    basePort: 0,
    settings,
    nodeFlags,
  })
  const http = (method: string, route: string, body?: unknown) =>
    requestHttp(cluster.bootstrap, route, { method, body })
  await http('POST', '/v1/topics', { name: 'plain', partitionCount: 1 })
  assert.equal((await http('POST', '/v1/topics/plain/value', '\0\0\0\0\x01binary')).status, 200)
  assert.equal((await http('GET', '/v1/topics/plain/search')).status, 200)
  await http('GET', '/metrics')
  assert.deepEqual((await http('GET', '/v1/tables')).json, { tables: [] })
  await http('GET', '/v1/cluster')
  return readFileSync(path, 'utf8')
}

test('only a broker with a bucket loads tiered storage, and neither loads the code of schemas or tables', async () => {
  const tieringModule = /broker\/(src|dist)\/tiering\/|proto\/bucket\/|@aws-sdk/
  const [plain, tiered] = await Promise.all([loadedModules(false), loadedModules(true)])
  assert.match(tiered, tieringModule)
  assert.doesNotMatch(plain, tieringModule)
  assert.doesNotMatch(plain + tiered, /\/iceberg\/|active-tables/)
  assert.doesNotMatch(
    plain + tiered,
    /registry\/(src|dist)\/(formats\/\w+\/|state\/registry-state)|schema-host|schema-thread|\/avsc/,
  )
})
