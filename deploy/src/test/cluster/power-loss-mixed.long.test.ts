/**
 * Power cuts on real file systems during transactions, compaction and rolls. The previous release recovers from the
 * first half of them, and the feature level is raised for the second. Before every other cut, the disks nearly fill up.
 */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { SILENT_LOGGER } from '@stratalog/client'
import { createProducer, type Producer } from '@stratalog/producer'
import { isStratalogError } from '@stratalog/proto'
import { eventually, scaled, TemporaryDirectory, testRandom, until } from '@stratalog/test-support'
import { BrokerProcess } from '../../cli/cluster/broker-process.ts'
import { Cli } from '../compat/cli.ts'
import { buildPreviousRelease, missingPreviousRelease } from '../compat/previous-release.ts'
import { hasJournal } from './journal-load.ts'
import { type FileSystemName, LoopVolume } from './loop-volume.ts'
import { ProcessCluster, type Release } from './process-cluster.ts'

const BROKER_IDS = [1, 2, 3]
const PARTITION_COUNT = 32
const KEY_COUNT = 96
const MIB = 1024 * 1024
/** The brokers reject writes once less than this is free. */
const RESERVE_BYTES = 8 * MIB
const SETTINGS = {
  'topic.defaults.segment.ms': '4000',
  'log.cleaner.backoff.ms': '500',
  'disk.reserve.bytes': String(RESERVE_BYTES),
}
const random = testRandom('power-loss-mixed')

/** Transactions of two records in `transfers`, and increasing values for the keys of the compacted topic `latest`. */
class Load {
  readonly committed: number[] = []
  readonly #aborted = new Set<number>()
  readonly #acknowledged = new Map<string, number>()
  #nextId = 0

  async run(bootstrap: string, during: () => Promise<void>): Promise<void> {
    const producer = createProducer({ bootstrap, logger: SILENT_LOGGER }, { lingerMs: 0, compression: 'none' })
    let isDone = false
    const repeat = async (write: () => Promise<void>): Promise<void> => {
      while (!isDone) await write().catch((error: unknown) => assert.ok(isDone || isStratalogError(error), `${error}`))
    }
    const writers = Promise.all([
      ...Array.from({ length: KEY_COUNT }, (_, key) => repeat(() => this.#update(producer, String(key)))),
      ...Array.from({ length: 4 }, () => repeat(() => this.#transfer(producer))),
    ])
    try {
      await Promise.race([during(), writers])
    } finally {
      isDone = true
      await producer.close({ timeoutMs: 0 }).catch(() => undefined)
    }
  }

  /** Fails while a transaction of the last run is still open. */
  async verify(cli: Cli): Promise<void> {
    const counts = new Map<number, number>()
    for (const id of (await cli.consume('transfers', '%k')).map(Number)) counts.set(id, (counts.get(id) ?? 0) + 1)
    assert.deepEqual(
      this.committed.filter((id) => !counts.has(id)),
      [],
      'lost transactions',
    )
    assert.deepEqual(
      [...counts].filter(([id, count]) => count !== 2 || this.#aborted.has(id)),
      [],
      'partial or aborted',
    )
    const latest = new Map((await cli.consume('latest', '%k %v')).map((line) => line.split(' ', 2) as [string, string]))
    assert.deepEqual(
      [...this.#acknowledged].filter(([key, id]) => !(Number(latest.get(key)) >= id)),
      [],
      'lost values',
    )
  }

  async #update(producer: Producer, key: string): Promise<void> {
    const id = this.#nextId++
    await producer.send({ topic: 'latest', key, value: String(id).padEnd(1000) })
    this.#acknowledged.set(key, id)
  }

  async #transfer(producer: Producer): Promise<void> {
    const id = this.#nextId++
    const abort = new Error('aborted')
    const transaction = producer.transaction(async (tx) => {
      for (const partition of [id % PARTITION_COUNT, (id + 1) % PARTITION_COUNT])
        await tx.send({ topic: 'transfers', partition, key: String(id), value: '' })
      if (id % 5 !== 0) return
      this.#aborted.add(id)
      throw abort
    })
    await transaction.then(
      () => this.committed.push(id),
      (error: unknown) => (error === abort ? undefined : Promise.reject(error)),
    )
  }
}

async function cutRepeatedly(fileSystem: FileSystemName, cutCount: number): Promise<void> {
  using directory = new TemporaryDirectory()
  await using stack = new AsyncDisposableStack()
  const dataDirs = BROKER_IDS.map((id) => directory.join(`broker-${id}`))
  const volumes: LoopVolume[] = []
  for (const dataDir of dataDirs)
    volumes.push(stack.use(await LoopVolume.create(`${dataDir}.img`, dataDir, fileSystem)))
  const cluster = stack.use(await ProcessCluster.plan({ directory: directory.path, settings: SETTINGS }))
  const cli = new Cli(cluster.bootstrap)
  await cluster.deployAll({ release: previous })
  const create = ['topic', 'create', '--partitions', String(PARTITION_COUNT), '--replication-factor', '3']
  await cli.run([...create, 'transfers'])
  await cli.run([...create, 'latest', '--config', 'cleanup.policy=compact'])
  const load = new Load()

  for (let cut = 0; cut < 2 * cutCount; cut++) {
    if (cut <= cutCount) await cluster.deployAll()
    // The previous release has deleted the journal, which must not count as its loss.
    await cli.awaitHealthy()
    if (cut === cutCount) await cli.run(['cluster', 'upgrade'])
    await load.run(cluster.bootstrap, async () => {
      await until(() => dataDirs.every(hasJournal), 'the journals')
      const commitMore = async (count: number): Promise<void> => {
        const target = load.committed.length + count
        await until(() => load.committed.length > target, 'more transactions')
      }
      await commitMore(random.integer(20, 100))
      if (cut % 2 === 1) {
        for (const volume of volumes) await volume.fill(2 * RESERVE_BYTES)
        await commitMore(random.integer(0, 5))
      }
      await LoopVolume.cutPower(volumes, cluster.brokers)
    })
    await Promise.all(volumes.map((volume) => volume.restorePower()))
    await cluster.deployAll({ release: cut < cutCount ? previous : BrokerProcess })
    await Promise.all(volumes.map((volume) => volume.clear()))
    await eventually(() => load.verify(cli))
  }
  const offsets = (await cli.consume('latest', '%o')).map(Number)
  assert.ok(Math.max(...offsets) * PARTITION_COUNT > 2 * offsets.length, 'nothing was compacted')
}

const skip = process.getuid?.() === 0 ? missingPreviousRelease() : 'needs root to mount file systems'
const checkout = new TemporaryDirectory()
let previous: Release
before(async () => {
  if (!skip) previous = await buildPreviousRelease(checkout.join('previous'))
})
after(() => checkout[Symbol.dispose]())

for (const fileSystem of ['ext4', 'xfs'] as const) {
  test(`on ${fileSystem}, transactions and compacted keys survive`, { skip }, () =>
    cutRepeatedly(fileSystem, scaled(1)),
  )
}
