import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryStore } from '../testing/memory-store.ts'
import { type ClusterState, listClusterKeys, readClusterManifest } from './cluster-manifest.ts'
import { ClusterWriter, type WriteFile } from './cluster-writer.ts'

const CLUSTER = { clusterId: 'cluster', foundingId: 'first' }
const DELAY_MS = 1000

class Fixture {
  nowMs = 0
  readonly bucket = new MemoryStore({ nowMs: () => this.nowMs })

  /** The epoch above which a writer has last called an election. */
  skippedEpoch = 0

  writer(epoch: number): ClusterWriter {
    const { signal } = new AbortController()
    const nowMs = (): number => this.nowMs
    const log = {
      confirmLeadership: async () => undefined,
      campaignAbove: (skipped: number) => {
        this.skippedEpoch = skipped
      },
    }
    return new ClusterWriter({
      bucket: this.bucket,
      cluster: CLUSTER,
      epoch,
      deleteDelayMs: DELAY_MS,
      nowMs,
      signal,
      log,
    })
  }

  /** The keys without their directory and leading zeros. */
  names(): string[] {
    return Array.from(this.bucket.objects.keys(), (key) => key.split('/').at(-1)!.replaceAll(/0{9}/g, '')).sort()
  }

  /** The users file of the current manifest. */
  async users(): Promise<string> {
    const { key } = (await listClusterKeys(this.bucket, CLUSTER, {})).findLast(({ isManifest }) => isManifest)!
    return String(await this.bucket.get((await readClusterManifest(this.bucket, key)).access.users.path))
  }
}

function state(users: string, setting = ''): (writeFile: WriteFile) => Promise<ClusterState> {
  return async (writeFile) => ({
    topics: [],
    groups: [],
    access: { users: await writeFile(Buffer.from(users)), acls: [], quotas: [] },
    settings: [{ brokerId: null, settings: { setting } }],
    omissions: [],
  })
}

test('an unchanged state or file is not written again, and old ones stay for the delay', async () => {
  const fixture = new Fixture()
  const writer = fixture.writer(1)
  for (const setting of ['a', 'a', 'b']) await writer.save(state('ann', setting))
  assert.deepEqual(fixture.names(), ['1-0.0.jsonl', '1-0.json', '1-2.json'])
  fixture.nowMs += DELAY_MS
  await writer.save(state('bob'))
  assert.deepEqual(fixture.names(), ['1-0.0.jsonl', '1-2.json', '1-3.0.jsonl', '1-3.json'])
  fixture.nowMs += DELAY_MS
  await writer.save(state('bob', 'c'))
  assert.deepEqual(fixture.names(), ['1-3.0.jsonl', '1-3.json', '1-4.json'])
  assert.equal(await fixture.users(), 'bob')
})

test('a deposed controller reports its successor, and neither replaces nor deletes its state', async () => {
  const fixture = new Fixture()
  const deposed = fixture.writer(1)
  await deposed.save(state('ann'))
  await fixture.writer(2).save(state('ann'))
  fixture.nowMs += 2 * DELAY_MS
  await assert.rejects(deposed.save(state('bob')), { metadata: { conflict: 'superseded' } })
  assert.equal(await fixture.users(), 'ann')
})

test('a state that has changed back is written again after a PUT whose response was lost', async (t) => {
  const fixture = new Fixture()
  const writer = fixture.writer(1)
  await writer.save(state('ann'))
  const put = fixture.bucket.put.bind(fixture.bucket)
  const mock = t.mock.method(fixture.bucket, 'put', async (key: string, body: Buffer) => {
    await put(key, body)
    if (key.endsWith('.json')) throw new Error('no response')
  })
  await assert.rejects(writer.save(state('bob')), /no response/)
  mock.mock.restore()
  await writer.save(state('ann'))
  assert.equal(await fixture.users(), 'ann')
})

test('a lost manifest or file is written again once the writer has verified the directory', async () => {
  const fixture = new Fixture()
  const writer = fixture.writer(1)
  for (const suffix of ['.json', '.jsonl']) {
    await writer.save(state('ann'))
    for (const key of [...fixture.bucket.objects.keys()]) if (key.endsWith(suffix)) fixture.bucket.objects.delete(key)
    await writer.verify()
    await writer.save(state('ann'))
    assert.equal(await fixture.users(), 'ann')
  }
})

test('a controller that was restored from a snapshot writes above the stamps in the bucket', async () => {
  const fixture = new Fixture()
  const lost = fixture.writer(3)
  for (const user of ['ann', 'bob']) await lost.save(state(user))
  await assert.rejects(fixture.writer(2).save(state('eve')), { code: 'NOT_CONTROLLER' })
  assert.deepEqual([fixture.skippedEpoch, await fixture.users()], [3, 'bob'])
  await fixture.writer(3).save(state('eve'))
  assert.equal(await fixture.users(), 'eve')
  await fixture.writer(100_004).save(state('ann'))
  await assert.rejects(fixture.writer(4).save(state('eve')), { metadata: { conflict: 'superseded' } })
})
