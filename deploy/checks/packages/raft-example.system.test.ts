/** The key-value store that is the example of raft-ts, as three processes that are killed and restarted. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { freePorts } from '@stratalog/broker/free-ports'
import { until } from '@stratalog/test-support'
import { ROOT } from '../tidy/source-tree.ts'

const MAIN = join(ROOT, 'broker', 'raft-ts', 'example', 'main.ts')
const IDS = [1, 2, 3]
/** Enough writes for two snapshots. */
const KEYS = Array.from({ length: 45 }, (_, index) => `key-${index}`)

const directory = mkdtempSync(join(tmpdir(), 'raft-example-'))
const replicas = new Map<number, ChildProcess>()
let ports: number[]

after(async () => {
  await Promise.all([...replicas.keys()].map(kill))
  rmSync(directory, { recursive: true })
})

function start(id: number): void {
  const args = [MAIN, join(directory, String(id)), String(id), ...ports.map(String)]
  const env = { ...process.env, NODE_OPTIONS: '' }
  replicas.set(id, spawn(process.execPath, args, { env, stdio: ['ignore', 'ignore', 'inherit'] }))
}

async function kill(id: number): Promise<void> {
  const child = replicas.get(id)!
  replicas.delete(id)
  assert.equal(child.exitCode, null, `replica ${id} ended by itself`)
  child.kill('SIGKILL')
  await once(child, 'close')
}

/** Retries until a leader responds. */
async function request(id: number, method: string, key: string, body: string | null = null) {
  let reply = { status: 503, text: '', leaderId: 0 }
  await until(async () => {
    const response = await fetch(`http://127.0.0.1:${ports[id - 1]}/keys/${key}`, { method, body }).catch(() => null)
    if (response === null) return false
    const leaderId = ports.indexOf(Number(new URL(response.url).port)) + 1
    reply = { status: response.status, text: await response.text(), leaderId }
    return reply.status !== 503
  }, `${method} ${key} at replica ${id}`)
  return reply
}

test('acknowledged writes survive a failover, a catch-up from a snapshot and a crash of all replicas', async () => {
  ports = await freePorts(IDS.length)
  for (const id of IDS) start(id)
  const { status, leaderId: first } = await request(1, 'PUT', 'deleted', 'value')
  assert.equal(status, 204)

  await kill(first)
  const [second, third] = IDS.filter((id) => id !== first) as [number, number]
  assert.equal((await request(second, 'GET', 'deleted')).text, 'value')
  assert.equal((await request(second, 'DELETE', 'deleted')).status, 204)
  for (const key of KEYS) assert.equal((await request(second, 'PUT', key, `value of ${key}`)).status, 204)
  const log = readFileSync(join(directory, String(second), 'log.jsonl'), 'utf8')
  assert.doesNotMatch(log, /"deleted"/, 'a snapshot replaces the first entries')

  // The next write needs the first leader, whose missing entries are only in a snapshot.
  start(first)
  await kill(third)
  assert.equal((await request(first, 'PUT', 'last', 'value')).status, 204)

  // Only the first leader has that write, so it wins the election and serves what it has restored.
  await Promise.all([kill(first), kill(second)])
  start(first)
  start(third)
  assert.deepEqual(await request(third, 'GET', 'last'), { status: 200, text: 'value', leaderId: first })
  for (const key of KEYS) assert.equal((await request(first, 'GET', key)).text, `value of ${key}`)
  assert.equal((await request(first, 'GET', 'deleted')).status, 404)
})
