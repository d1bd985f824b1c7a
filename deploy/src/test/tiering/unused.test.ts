/** A broker without a bucket does not load tiered storage. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { DevCluster } from '../../index.ts'
import { TemporaryDirectory } from '../temporary-directory.ts'

// The bundles that `npm test` substitutes would hide the names of the modules.
delete process.env['TEST_PROGRAMS']

/** Returns the URLs of the modules that a broker loads until it is ready. */
async function loadedModules(hasBucket: boolean): Promise<string> {
  using directory = new TemporaryDirectory()
  const path = directory.join('modules')
  const hook = `import { registerHooks } from 'node:module'
    import { appendFileSync } from 'node:fs'
    registerHooks({ load: (url, context, next) => (appendFileSync(${JSON.stringify(path)}, url + '\\n'), next(url, context)) })`
  const settings = hasBucket ? { 'remote.storage.url': pathToFileURL(directory.join('bucket')).href } : {}
  const nodeFlags = () => [`--import=data:text/javascript,${encodeURIComponent(hook)}`]
  await using _ = await DevCluster.start({
    brokerCount: 1,
    dataDir: directory.join('data'),
    basePort: 0,
    settings,
    nodeFlags,
  })
  return readFileSync(path, 'utf8')
}

test('only a broker with a bucket loads the code of tiered storage', async () => {
  const tieringModule = /broker\/(src|dist)\/tiering\/|proto\/bucket\/|@aws-sdk/
  const [plain, tiered] = await Promise.all([loadedModules(false), loadedModules(true)])
  assert.match(tiered, tieringModule)
  assert.doesNotMatch(plain, tieringModule)
})
