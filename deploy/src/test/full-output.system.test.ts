/** The command when its standard output and error go to a full disk. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { createClient } from '@stratalog/client'
import { TemporaryDirectory } from '@stratalog/test-support'
import type { BrokerMessage } from '../cli/cluster/broker-messages.ts'

const MAIN = fileURLToPath(new URL('../main.ts', import.meta.url))
const skip = process.platform !== 'linux' && 'needs /dev/full'

test('a broker serves and stops gracefully although its output and log cannot be written', {
  skip,
}, async (t) => {
  using directory = new TemporaryDirectory()
  const args = [
    'broker',
    '--data',
    directory.join('data'),
    '--listen',
    '127.0.0.1:0',
    '--set',
    'peer.listen=127.0.0.1:0',
  ]
  const full = openSync('/dev/full', 'w')
  const broker = spawn(process.execPath, ['--conditions=typescript-source', MAIN, ...args], {
    stdio: ['ignore', full, full, 'ipc'],
  })
  closeSync(full)
  t.after(() => broker.kill('SIGKILL'))
  const ended = once(broker, 'exit')
  const [message] = (await Promise.race([once(broker, 'message'), ended])) as [BrokerMessage]
  assert.equal(message.kind, 'ready')
  const { host, port } = message as Extract<BrokerMessage, { kind: 'ready' }>
  await using client = createClient({ bootstrap: `${host}:${port}`, requestTimeoutMs: 60_000 })
  await client.admin.createTopic({ name: 'written', partitionCount: 1, replicationFactor: 1 })
  broker.kill('SIGTERM')
  assert.deepEqual(await ended, [0, null])
})

test('a result that cannot be written is reported with a one-line error and a hint', { skip }, async () => {
  const full = openSync('/dev/full', 'w')
  const args = ['--conditions=typescript-source', MAIN, 'broker', '--print-config']
  const command = spawn(process.execPath, args, { stdio: ['ignore', full, 'pipe'] })
  closeSync(full)
  let errors = ''
  command.stderr?.on('data', (chunk) => {
    errors += chunk
  })
  const [status] = await once(command, 'close')
  assert.equal(status, 1)
  assert.match(errors, /^error: OUTPUT_FAILED: standard output cannot be written \(ENOSPC\)\nhint: [^\n]+\n$/)
})
