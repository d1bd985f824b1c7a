/**
 * A process without free file handles: calls wait, nothing is mistaken for corruption, and work resumes when handles
 * are available.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AdminService, MetadataService, ProduceService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { NodeFileSystem } from '../../storage/node-file-system.ts'
import { FaultyFileSystem } from '../../testing/disk/faulty-file-system.ts'
import { DurabilityFixture } from '../../testing/durability-fixture.ts'

test('when file handles run out, a broker waits, reports it, and resumes automatically', async (t) => {
  const fileSystem = new FaultyFileSystem(new NodeFileSystem())
  const kept = await DurabilityFixture.start(t, { dependencies: { fileSystem } })
  const { client } = kept
  // Records acknowledged from memory would be discarded as corrupt if a missing handle counted as a disk failure.
  const configs = { 'flush.policy': 'replicated' }
  await client.call(AdminService.createTopic, { name: 'relaxed', configs })
  const write = async (): Promise<string | null> => {
    const records = [{ value: Buffer.from('x') }]
    const { acks } = await client.call(ProduceService.produceRecords, { topic: 'relaxed', records, timeoutMs: 500 })
    return acks[0]?.error?.reason ?? null
  }
  assert.equal(await write(), null)
  fileSystem.setFaults({ hasNoHandles: true })
  await client.call(AdminService.createTopic, { name: 'late' })
  // The first record needs a directory.
  const first = client.call(ProduceService.produceRecords, { topic: 'late', records: [{ value: Buffer.from('x') }] })
  const problems = async (): Promise<string> => {
    return (await client.call(MetadataService.describeCluster, {})).problems.join('\n')
  }
  await until(async () => /too few file handles/.test(await problems()), 'a word on the handles')
  const early = await write()
  assert.ok(early === null || early === 'REQUEST_TIMED_OUT', String(early))
  assert.doesNotMatch(await problems(), /damaged|STORAGE_ERROR|relaxed/)
  fileSystem.setFaults({})
  assert.equal((await first).acks[0]?.error ?? null, null)
  await until(async () => (await write()) === null, 'writing')
  await until(async () => (await problems()) === '', 'health')
  await kept.assertHealthy()
})
