/** The chart's check of the feature level. Its requests for the first pod are redirected to a local server. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { startTestBroker } from '@stratalog/broker/testing'
import { KUBERNETES_DIRECTORY } from './chart.ts'

const ROLLBACK = { name: 's', namespace: 'n', newCount: 1, clientOptions: '', imageFiles: {}, waitMs: 0 }
const UPGRADE = { ...ROLLBACK, oldCount: 1, readyCount: 1, restarts: true, claimedIds: [] }

function check(plan: object, address: string): Promise<{ stdout: string; stderr: string }> {
  const redirect = `
    import http from 'node:http'
    import { syncBuiltinESMExports } from 'node:module'
    const { get } = http
    http.get = (url, ...rest) => {
      const { hostname, pathname, search } = new URL(url)
      if (!hostname.startsWith('s-0.')) throw Object.assign(new Error('no such pod'), { code: 'ENOTFOUND' })
      return get('http://${address}' + pathname + search, ...rest)
    }
    syncBuiltinESMExports()`
  const preload = `--import=data:text/javascript,${encodeURIComponent(redirect)}`
  const script = `${KUBERNETES_DIRECTORY}../bin/upgrade-check.mjs`
  return promisify(execFile)(process.execPath, [preload, script, JSON.stringify(plan)])
}

/** @param featureLevel null for a broker that requires authentication. */
async function checkAtLevel(plan: object, featureLevel: number | null): ReturnType<typeof check> {
  await using server = createServer(({ url }, response) => {
    if (url !== '/v1/cluster') response.end(JSON.stringify({ brokerIds: [0] }))
    else if (featureLevel === null) response.writeHead(401).end('{}')
    else response.end(JSON.stringify({ featureLevel }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return await check(plan, `127.0.0.1:${(server.address() as AddressInfo).port}`)
}

test('the level of a new cluster of this release is accepted', async () => {
  await using broker = await startTestBroker()
  assert.deepEqual(await check(UPGRADE, broker.bootstrap), { stdout: 'the upgrade is safe\n', stderr: '' })
})

test('a rolling update is refused below level 6', async () => {
  await assert.rejects(checkAtLevel(UPGRADE, 5), /upgrade is refused: .* level 5.*\n.* -- stratalog cluster upgrade\n/)
})

test('a change to a release that does not support the level is refused', async () => {
  for (const plan of [UPGRADE, ROLLBACK]) await assert.rejects(checkAtLevel(plan, 99), /is refused: .* level 99/)
})

test('a level that cannot be read causes a warning', async () => {
  assert.match((await checkAtLevel(UPGRADE, null)).stderr, /^warning: the feature level was not checked/)
})
