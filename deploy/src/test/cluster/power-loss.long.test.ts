/** The volumes of three broker processes lose power at once under load, on real file systems. */
import assert from 'node:assert/strict'
import { renameSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { SyncDelays } from '@stratalog/broker/testing'
import { createClient, SILENT_LOGGER } from '@stratalog/client'
import { eventually, scaled, TemporaryDirectory, testRandom, until } from '@stratalog/test-support'
import { DevCluster } from '../../cli/cluster/dev-cluster.ts'
import { hasJournal, JournalLoad, PARTITION_COUNT, replayed, TOPIC } from './journal-load.ts'
import { type FileSystemName, LoopVolume } from './loop-volume.ts'

const BROKER_IDS = [1, 2, 3]
const CONTROL_ATTEMPTS_MAX = 5
const SLOW_SYNC_MS = 500
const random = testRandom('power-loss')

/** @param hasSlowDisk whether one disk becomes slow before each cut, so that its leaders run ahead of it. */
async function cutRepeatedly(fileSystem: FileSystemName, cutCount: number, hasSlowDisk: boolean): Promise<number> {
  using directory = new TemporaryDirectory()
  await using stack = new AsyncDisposableStack()
  const delays = hasSlowDisk ? stack.use(await SyncDelays.install()) : null
  const dataDirOf = (brokerId: number): string => directory.join(`broker-${brokerId}`)
  const volumes: LoopVolume[] = []
  for (const id of BROKER_IDS)
    volumes.push(stack.use(await LoopVolume.create(directory.join(`image-${id}`), dataDirOf(id), fileSystem)))
  // Segments are sealed under load.
  const settings = { 'topic.defaults.segment.ms': '8000' }
  const cluster = stack.use(await DevCluster.start({ brokerCount: 3, dataDir: directory.path, basePort: 0, settings }))
  const { bootstrap } = cluster
  const client = stack.use(createClient({ bootstrap, logger: SILENT_LOGGER }))
  await client.admin.createTopic({ name: TOPIC, partitionCount: PARTITION_COUNT, replicationFactor: 3 })
  const load = new JournalLoad()

  const cutUnderLoad = async (): Promise<void> => {
    await load.run(bootstrap, async () => {
      await until(() => BROKER_IDS.map(dataDirOf).every(hasJournal), 'the journals')
      await delays?.set(cluster.broker(random.integer(1, BROKER_IDS.length)).pid, SLOW_SYNC_MS)
      // With a slow disk, the cut comes before, during or after the handover of its leaderships.
      const count = load.acknowledged.length + random.integer(10, hasSlowDisk ? 400 : 50) * PARTITION_COUNT
      await until(() => load.acknowledged.length > count, 'more writes')
      await LoopVolume.cutPower(volumes, cluster.brokers)
    })
    await Promise.all(volumes.map((volume) => volume.restorePower()))
  }

  for (let cut = 0; cut < cutCount; cut++) {
    // Only the last check reads the records of earlier cuts again.
    const [from, earlierCount] = [['--from', new Date().toISOString()], load.acknowledged.length]
    await cutUnderLoad()
    const [first, ...others] = BROKER_IDS.map((id) => 1 + ((id + cut) % 3)) as [number, ...number[]]
    const offline = await replayed({ dataDir: dataDirOf(first) }, from)
    // Without a quorum, the first broker replays its journal but changes no log.
    const firstStarted = cluster.restart(first)
    await until(() => !hasJournal(dataDirOf(first)), 'the replay of the journal')
    assert.deepEqual(await replayed({ dataDir: dataDirOf(first) }, from), offline, `cut ${cut}`)
    await Promise.all([firstStarted, ...others.map((id) => cluster.restart(id))])
    await eventually(async () =>
      assert.deepEqual(load.missingFrom(await replayed({ bootstrap }, from), earlierCount), [], `cut ${cut}`),
    )
  }
  assert.deepEqual(load.missingFrom(await replayed({ bootstrap })), [])

  // The cuts are real: without their journals, the three directories together lack acknowledged records. That does not
  // hold for a cut just after a broker has synced its logs.
  for (let attempt = 1; ; attempt++) {
    await cutUnderLoad()
    const found: string[][] = []
    for (const dataDir of BROKER_IDS.map(dataDirOf)) {
      const [journal, hidden] = [join(dataDir, 'journal'), join(dataDir, 'hidden')]
      renameSync(journal, hidden)
      found.push(await replayed({ dataDir }, ['--skip-corrupt']))
      renameSync(hidden, journal)
    }
    assert.ok(found.flat().length > 0, 'the replays without a journal read nothing')
    if (load.missingFrom(found.flat()).length > 0) break
    assert.ok(attempt < CONTROL_ATTEMPTS_MAX, 'no cut lost a write outside the journal')
    await Promise.all(BROKER_IDS.map((id) => cluster.restart(id)))
  }
  return load.acknowledged.length
}

for (const fileSystem of ['ext4', 'xfs'] as const) {
  for (const hasSlowDisk of [false, true]) {
    const place = hasSlowDisk ? `${fileSystem} with one slow disk` : fileSystem
    test(`on ${place}, every acknowledged record survives, and an offline replay sees it`, async (t) => {
      if (process.getuid?.() !== 0) return t.skip('needs root to mount file systems')
      t.diagnostic(`${scaled(1)} cuts, ${await cutRepeatedly(fileSystem, scaled(1), hasSlowDisk)} acknowledged records`)
    })
  }
}
