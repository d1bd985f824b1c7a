/**
 * A real broker whose key-value store is temporarily out of space. It keeps reading and writing records, resumes
 * metadata changes automatically, and has everything acknowledged after a restart.
 *
 * The shortage is simulated by a limit on this process's file size, which only the store's log exceeds.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { AdminService, MetadataService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import pino from 'pino'
import { DurabilityFixture } from '../../testing/durability-fixture.ts'

const execFileAsync = promisify(execFile)

// Its default action is to end the process.
process.on('SIGXFSZ', () => undefined)

function limitFileSize(bytes: number | 'unlimited'): Promise<unknown> {
  return execFileAsync('prlimit', ['--pid', String(process.pid), `--fsize=${bytes}:`])
}

async function storeLogBytes(dataDir: string): Promise<number> {
  const directory = join(dataDir, 'level')
  const logs = (await readdir(directory)).filter((name) => name.endsWith('.log'))
  const sizes = await Promise.all(logs.map(async (name) => (await stat(join(directory, name))).size))
  return Math.max(...sizes)
}

test('writes acknowledged after the store ran out of disk space survive a restart', async (t) => {
  try {
    await limitFileSize('unlimited')
  } catch {
    t.skip('the size of files cannot be limited here')
    return
  }
  const lines: string[] = []
  const logger = pino({ level: 'info' }, { write: (line) => void lines.push(line) })
  const waitForLogLine = (text: string): Promise<void> => until(() => lines.some((line) => line.includes(text)), text)
  const kept = await DurabilityFixture.start(t, { dependencies: { logger } })
  const { client, broker } = kept
  const configs = { 'retention.ms': '86400000' }
  for (let i = 0; i < 20; i++) await client.call(AdminService.createTopic, { name: `before-${i}`, configs })

  await limitFileSize((await storeLogBytes(broker.dataDir)) + 100)
  const refused = client.call(AdminService.createTopic, { name: 'during' }).catch(() => undefined)
  try {
    await waitForLogLine('a write to the store has failed')
    await until(async () => {
      const { problems } = await client.call(MetadataService.describeCluster, {})
      return problems.some((problem) => /writes of votes and metadata are stalled/.test(String(problem)))
    }, 'a problem that operators see')
    await kept.add()
    await kept.assertReadable()
  } finally {
    await limitFileSize('unlimited')
  }
  await waitForLogLine('the store accepts writes again')
  await refused
  for (let i = 0; i < 10; i++) await client.call(AdminService.createTopic, { name: `after-${i}`, configs })
  await kept.assertHealthy()

  await broker.restart()
  await kept.assertHealthy()
  const { topics } = await client.call(MetadataService.describeTopics, {})
  const names = new Set(topics.map((topic) => topic?.name))
  for (let i = 0; i < 10; i++) assert.ok(names.has(`after-${i}`), `after-${i}`)
})
