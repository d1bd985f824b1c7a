import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { createConsumer } from '@stratalog/consumer'
import { completes } from '@stratalog/test-support'
import { ProcessCluster } from './process-cluster.ts'

const SERVICE = fileURLToPath(new URL('./service-process.ts', import.meta.url))

/** The records that the service has reported, by kind. */
class ServiceReports {
  readonly kinds = new Map<string, Set<string>>()
  #rest = ''

  constructor(service: ChildProcess) {
    service.stdout?.setEncoding('utf8').on('data', (chunk: string) => {
      const lines = `${this.#rest}${chunk}`.split('\n')
      this.#rest = lines.pop() ?? ''
      for (const line of lines) {
        const [kind = '', ...words] = line.split(' ')
        this.of(kind).add(words.join(' '))
      }
    })
  }

  of(kind: string): Set<string> {
    const known = this.kinds.get(kind)
    if (known !== undefined) return known
    const values = new Set<string>()
    this.kinds.set(kind, values)
    return values
  }
}

test('a service that receives SIGTERM under load, with one broker of three down, exits without a close timeout and loses nothing', async () => {
  await using cluster = await ProcessCluster.start()
  await cluster.createTopic('in')
  await cluster.createTopic('out')
  const args = ['--conditions=typescript-source', SERVICE, cluster.bootstrap, 'in', 'out']
  const service = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  const reports = new ServiceReports(service)
  const exited = once(service, 'exit')
  await cluster.whileSending('in', async () => {
    await cluster.until(async () => reports.of('acknowledged').size > 100, 'the service does not work')
    await cluster.broker(3).kill()
    service.kill('SIGTERM')
    await completes(exited, 'the shutdown of the service').finally(() => service.kill('SIGKILL'))
  })
  assert.ok(reports.of('closed').size === 1 && reports.of('ended').size === 1, [...reports.kinds.keys()].join())
  for (const value of reports.of('taken')) {
    assert.ok(reports.of('acknowledged').has(value) || reports.of('failed').has(value), `${value} was dropped silently`)
  }
  const read = async (topic: string): Promise<Map<string, { partition: number; offset: number }>> => {
    const found = new Map<string, { partition: number; offset: number }>()
    await using consumer = createConsumer(cluster.client)
    const subscription = await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })
    for await (const { partition, offset, value } of subscription) found.set(String(value), { partition, offset })
    return found
  }
  const written = await read('out')
  for (const value of reports.of('acknowledged'))
    assert.ok(written.has(value), `${value} was acknowledged but is missing`)
  const committed = await cluster.client.admin.fetchOffsets('service')
  const ends = new Map(committed.map(({ partition, offset }) => [partition, offset ?? 0]))
  for (const [value, { partition, offset }] of await read('in')) {
    if (offset < (ends.get(partition) ?? 0)) assert.ok(written.has(value), `${value} was committed and not processed`)
  }
})
