// Starts a broker with the installed CLI, writes and reads a record, and tests a bucket and a table.
// Standard error may contain the broker's JSON log only.
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { resolve } from 'node:path'

const CLI = 'node_modules/stratalog/deploy/bin/stratalog.mjs'
const hasOptionalDependencies = !process.argv.includes('--without-optional')

const listeners = ['--listen', '127.0.0.1:0', '--set', 'peer.listen=127.0.0.1:0']
const settings = [...listeners, '--set', `remote.storage.url=${process.env.BUCKET_URL}`]
const broker = spawn(process.execPath, [CLI, 'broker', '--data', mkdtempSync('data-'), ...settings, '--output', 'json'])
const closed = once(broker, 'close')
let log = ''
broker.stderr.on('data', (text) => (log += text))
try {
  const [ready] = await Promise.race([once(broker.stdout, 'data'), closed.then(() => assert.fail(log))])
  const cli = (args, input = '') => {
    const all = [CLI, ...args, '--bootstrap', JSON.parse(ready).address]
    const { status, stdout, stderr } = spawnSync(process.execPath, all, { input, encoding: 'utf8' })
    assert.equal(status, 0, stderr)
    assert.doesNotMatch(stderr, /error|warning/i)
    return stdout
  }
  cli(['topic', 'create', 'orders'])
  cli(['produce', 'orders'], 'one\n')
  assert.match(cli(['consume', 'orders', '--from', 'earliest', '--count', '1']), /one/)
  const tieredTopic = ['topic', 'create', 'history', '--config', 'remote.storage.enable=true']
  for (const args of [['bucket', 'check', process.env.BUCKET_URL], [...tieredTopic, '--bootstrap', JSON.parse(ready).address]]) {
    const { status, stdout, stderr } = spawnSync(process.execPath, [CLI, ...args], { encoding: 'utf8' })
    assert.equal(status === 0, hasOptionalDependencies, stdout + stderr)
    if (!hasOptionalDependencies) assert.match(stdout + stderr, /@aws-sdk\/client-s3, which is not installed/)
  }
  cli(['topic', 'alter', 'orders', '--set', `table.location=${resolve(mkdtempSync('table-'))}`, '--output', 'json'])
  const writer = [CLI, 'table', 'run', '--once', '--bootstrap', JSON.parse(ready).address]
  const { status, stdout, stderr } = spawnSync(process.execPath, writer, { encoding: 'utf8' })
  assert.equal(status === 0, hasOptionalDependencies, stderr)
  assert.match(stdout + stderr, hasOptionalDependencies ? /with 1 new row/ : /package hyparquet(-writer)?, which is not installed/)
} finally {
  broker.kill()
  await closed
}
const stray = log.split('\n').filter((line) => line !== '' && !line.startsWith('{'))
assert.deepEqual(stray, [])
console.log(`the CLI ran on ${process.version}`)
