/** Real brokers with or without a fixed `cluster.id`, some of which lose their data directories. */
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { MetadataService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import type { BrokerDependencies } from '../broker.ts'
import type { PeerNetwork } from '../peer/peer-network.ts'
import { reservePorts } from '../runtime/free-ports.ts'
import { WireClient } from '../testing/clients/wire-client.ts'
import { CuttablePeerNetwork } from '../testing/network/cuttable-peer-network.ts'
import { startTestBroker, type TestBroker } from '../testing/test-broker.ts'

const FOUNDED_TWICE = /cluster production was founded twice/

/** Controllers 1 to 3, and broker 4. */
class Hosts implements AsyncDisposable {
  readonly #root: string
  readonly #peerPorts: readonly number[]
  readonly #clusterId: string
  readonly #running = new Map<number, TestBroker>()

  private constructor(root: string, peerPorts: readonly number[], clusterId: string) {
    this.#root = root
    this.#peerPorts = peerPorts
    this.#clusterId = clusterId
  }

  /** @param clusterId empty for a generated id. */
  static async create(clusterId = 'production'): Promise<Hosts> {
    const root = await mkdtemp(join(tmpdir(), 'stratalog-founding-'))
    return new Hosts(root, (await reservePorts(4)).ports, clusterId)
  }

  directoryOf(id: number): string {
    return join(this.#root, String(id))
  }

  async start(id: number, dependencies: BrokerDependencies = {}): Promise<TestBroker> {
    const address = (each: number): string => `127.0.0.1:${this.#peerPorts[each - 1]}`
    const settings = {
      'cluster.id': this.#clusterId,
      'broker.id': id,
      'peer.listen': address(id),
      controllers: [1, 2, 3].map((each) => `${each}@${address(each)}`).join(','),
    }
    const broker = await startTestBroker({ settings, dependencies, dataDir: this.directoryOf(id) })
    this.#running.set(id, broker)
    return broker
  }

  async startAll(...ids: number[]): Promise<void> {
    const starts = ids.map((id) => this.start(id))
    // A broker that starts after a failure would not be stopped.
    await Promise.allSettled(starts)
    await Promise.all(starts)
  }

  async stop(...ids: number[]): Promise<void> {
    await Promise.all(ids.map((id) => this.#running.get(id)?.close({ timeoutMs: 0 })))
  }

  async wipe(...ids: number[]): Promise<void> {
    await this.stop(...ids)
    for (const id of ids) await rm(this.directoryOf(id), { recursive: true })
  }

  /** Leaves the data directory as a release before 0.3.0 wrote it. */
  async removeFoundingId(id: number): Promise<void> {
    const path = join(this.directoryOf(id), 'meta.properties')
    const text = await readFile(path, 'utf8')
    assert.match(text, /^founding\.id=[0-9a-f]{32}$/m)
    await writeFile(path, text.replace(/^founding\.id=.*\n/m, ''))
  }

  async describe(id: number) {
    using client = new WireClient(this.#running.get(id)!.bootstrap)
    return await client.call(MetadataService.describeCluster, {})
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop(...this.#running.keys())
    await rm(this.#root, { recursive: true, force: true })
  }
}

test('brokers of the original cluster, running or not, reject a re-founded one and keep their data', async () => {
  await using hosts = await Hosts.create()
  const failures: unknown[] = []
  let isCut = false
  let network: CuttablePeerNetwork | undefined
  const starting = hosts.start(4, {
    onFatal: (error) => failures.push(error),
    aroundNetwork: (inner) => {
      network = new CuttablePeerNetwork(inner, () => isCut)
      return network
    },
  })
  await hosts.startAll(1, 2, 3)
  await (await starting).broker.createTopics([{ name: 'kept' }])
  const { foundingId: first } = await hosts.describe(1)
  isCut = true
  network!.reportPeerChanges()
  await hosts.stop(1, 2, 3)
  await hosts.wipe(2, 3)
  await hosts.removeFoundingId(1)
  const metadataLog = join(hosts.directoryOf(1), 'metadata', '__cluster_metadata-0', `${'0'.repeat(20)}.log`)
  const before = await readFile(metadataLog)

  await hosts.startAll(2, 3)
  const second = await hosts.describe(2)
  assert.equal(second.clusterId, 'production')
  assert.notEqual(second.foundingId, first)
  await assert.rejects(hosts.start(1), { code: 'REGISTRATION_REFUSED', message: FOUNDED_TWICE })
  assert.deepEqual(await readFile(metadataLog), before)
  assert.ok((await readFile(join(hosts.directoryOf(1), 'meta.properties'), 'utf8')).includes(first))
  const { brokers, causes } = await hosts.describe(2)
  assert.equal(brokers.length, 2)
  assert.match(JSON.stringify(causes), /broker 1 belongs to another cluster.*founded twice/)

  isCut = false
  network!.reportPeerChanges()
  await until(() => failures.length > 0, 'the running broker stops')
  assert.match(String(failures[0]), /controllers 2, 3 were replaced: .*cluster production was founded twice/)
  await hosts.stop(4)

  await hosts.wipe(1)
  await hosts.start(1)
  assert.equal((await hosts.describe(1)).foundingId, second.foundingId)
  await assert.rejects(hosts.start(4), { code: 'REGISTRATION_REFUSED', message: FOUNDED_TWICE })
})

test('without cluster.id, health names a refused broker of the first cluster until it joins empty', async () => {
  await using hosts = await Hosts.create('')
  await hosts.startAll(1, 2, 3, 4)
  await hosts.stop(1, 2, 3, 4)
  await hosts.wipe(1, 2)
  await hosts.startAll(1, 2)
  const causesAt = async (id: number): Promise<string> => JSON.stringify((await hosts.describe(id)).causes)

  // The new cluster never dials broker 4, which is not a controller.
  for (const id of [3, 4]) {
    await assert.rejects(hosts.start(id), {
      code: 'REGISTRATION_REFUSED',
      exitStatus: 78,
      message: new RegExp(`^broker ${id} cannot join because it belongs to another cluster: INCONSISTENT_CLUSTER_ID`),
      hint: /^Do not delete the data directory.*"The cluster was bootstrapped twice" in docs\/runbook\.md/,
    })
    for (const at of [1, 2]) assert.match(await causesAt(at), new RegExp(`broker ${id} belongs to another cluster`))
    await hosts.wipe(id)
    await hosts.start(id)
    await until(async () => !(await causesAt(1)).includes('another cluster'), 'the report is cleared')
  }
})

test('a broker that starts before the cluster is founded waits, and then joins', async () => {
  await using hosts = await Hosts.create()
  // Two controllers elect a leader, which then waits for the third one.
  const sentTypes = new Set<string>()
  const aroundNetwork = (network: PeerNetwork): PeerNetwork => {
    const send = network.send.bind(network)
    network.send = (message) => {
      sentTypes.add(message.type)
      send(message)
    }
    return network
  }
  const starting = Promise.all([1, 2].map((id) => hosts.start(id, { aroundNetwork })))
  await until(() => sentTypes.has('append-accepted'), 'the controllers elect a leader')
  await hosts.start(4).finally(() => starting)
  assert.equal((await hosts.describe(4)).brokers.length, 3)
})

test('one wiped controller rejoins its cluster; two do not found a new one while the third is up', async () => {
  await using hosts = await Hosts.create()
  await hosts.startAll(1, 2, 3)
  const { foundingId } = await hosts.describe(1)
  assert.match(foundingId, /^[0-9a-f]{32}$/)
  await hosts.stop(2)
  await hosts.removeFoundingId(2)
  await hosts.start(2)
  await hosts.wipe(3)
  await hosts.start(3)
  for (const id of [2, 3]) assert.equal((await hosts.describe(id)).foundingId, foundingId)

  await hosts.wipe(2, 3)
  const cancel = new AbortController()
  const starts = [2, 3].map((id) => hosts.start(id, { signal: cancel.signal }))
  await assert.rejects(Promise.race(starts), { code: 'REGISTRATION_REFUSED', message: /QUORUM_WOULD_BE_LOST/ })
  cancel.abort()
  for (const { status } of await Promise.allSettled(starts)) assert.equal(status, 'rejected')
})
