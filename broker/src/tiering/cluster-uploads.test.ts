/** How the cluster manifest follows a schema registry that is unused, slow or unavailable. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ClusterManifest, readClusterManifest } from '@stratalog/bucket'
import { MemoryStore } from '@stratalog/bucket/testing'
import { StratalogError } from '@stratalog/proto'
import { RegistryState } from '@stratalog/registry/state'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { EMPTY_IMAGE } from '../metadata/metadata-image.ts'
import { ClusterUploads } from './cluster-uploads.ts'
import type { SharedTiering } from './shared-tiering.ts'
import { TieringProblems } from './tiering-problems.ts'

const TOPIC = {
  name: 't',
  topicId: '0'.repeat(32),
  configs: new Map([['remote.storage.enable', 'true']]),
  partitions: [{ partition: 0, replicas: [1] }],
}

class Fixture {
  readonly clock = new ManualClock()
  readonly bucket = new MemoryStore()
  readonly problems = new TieringProblems(this.clock, { warn: () => undefined } as never)
  readonly link = {
    state: RegistryState.of([{ kind: 'sequence', value: { lastId: 1, recoveryCount: 0 } }]),
    revision: {},
    current: async (): Promise<void> => undefined,
  }
  loadCount = 0
  readonly uploads: ClusterUploads

  constructor(isInUse: boolean) {
    const image = { ...EMPTY_IMAGE, clusterId: 'c', topicsById: new Map([[TOPIC.topicId, TOPIC]]) }
    const load = async (): Promise<object> => {
      this.loadCount++
      return { link: this.link }
    }
    const host = {
      clock: this.clock,
      store: { iterate: () => [] },
      topicDefaults: new Map(),
      image: () => image,
      foundingId: () => null,
      controllerEpoch: () => 1,
      controllerLeadership: () => ({}),
      coordinators: () => ({ allGroupEntries: async () => [], delayedJobPage: async () => ({}) }),
      schemas: () => ({ isInUse, load }),
    }
    const { signal } = new AbortController()
    const options = { bucket: this.bucket, savesUsers: false, deleteDelayMs: 60_000 }
    const shared = { host, options, signal, problems: this.problems, track: (task: Promise<void>) => task }
    this.uploads = new ClusterUploads(shared as unknown as SharedTiering)
    this.clock.every(500, () => this.uploads.tick())
  }

  manifests(): Promise<ClusterManifest[]> {
    const keys = [...this.bucket.objects.keys()].filter((key) => key.endsWith('.json')).sort()
    return Promise.all(keys.map((key) => readClusterManifest(this.bucket, key)))
  }
}

test('a registry that is not in use is not loaded', async () => {
  const fixture = new Fixture(false)
  await fixture.clock.advance(10_000)
  const manifests = await fixture.manifests()
  assert.deepEqual([manifests.length, manifests[0]!.schemas, fixture.loadCount], [1, undefined, 0])
})

test('a registry that does not respond postpones the first manifest only briefly', async () => {
  const fixture = new Fixture(true)
  const response = Promise.withResolvers<void>()
  fixture.link.current = () => response.promise
  await fixture.clock.advance(3000)
  const [first] = await fixture.manifests()
  assert.deepEqual([first!.schemas!.bytes, first!.omissions[0]!.part], [0, 'schemas'])
  response.resolve()
  await fixture.clock.advance(30_000)
  const [, second, ...later] = await fixture.manifests()
  assert.deepEqual([second!.schemas!.bytes > 0, second!.omissions, later], [true, [], []])
})

test('an unavailable registry is reported, fails a sync, and leaves the saved schemas in the manifest', async () => {
  const fixture = new Fixture(true)
  await fixture.clock.advance(3000)
  fixture.link.current = () => Promise.reject(new StratalogError('SCHEMA_REGISTRY_UNAVAILABLE'))
  await assert.rejects(fixture.uploads.sync(), { code: 'SCHEMA_REGISTRY_UNAVAILABLE' })
  const [first, second] = await fixture.manifests()
  assert.deepEqual([second!.schemas, second!.omissions.length], [first!.schemas, 1])
  assert.match(fixture.problems.describe([], null)[0]!.text, /saving the schemas fails/)
})
