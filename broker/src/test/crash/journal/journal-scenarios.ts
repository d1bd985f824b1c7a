/** Sequences of events that the journal's simulation reaches rarely or cannot observe, by the behaviour they show. */
import assert from 'node:assert/strict'
import { toOffset } from '@stratalog/proto'
import { turn } from '@stratalog/test-support/manual-clock'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import type { PartitionLog } from '../../../log/partition-log.ts'
import { keyedBatch } from '../../../testing/batches.ts'
import { FakeFileSystem } from '../../../testing/disk/fake-file-system.ts'
import { readAll } from '../../../testing/log-model.ts'
import { CONFIG, type HostOptions, JOURNAL_PATH, SimulatedHost, TOPICS_DIRECTORY } from './simulated-host.ts'
import { compactAndMerge } from './simulated-replica.ts'

const [A, B] = [`${TOPICS_DIRECTORY}/a-0`, `${TOPICS_DIRECTORY}/b-0`]
const random = seededRandom(1)
const NEVER = new Promise<void>(() => undefined)

async function write(log: PartitionLog, value: string): Promise<void> {
  log.append([keyedBatch({ baseOffset: log.logEndOffset, records: [{ key: null, value }] })])
  await log.flush()
}

/** Fails if the work waits for anything but the fake disk's operations that do not hang. */
async function withoutWaiting(work: Promise<unknown>): Promise<void> {
  let isDone = false
  void work.then(() => {
    isDone = true
  })
  for (let count = 0; count < 100 && !isDone; count++) await turn()
  assert.ok(isDone, 'a write waits for a sync that hangs')
}

async function start(disk: FakeFileSystem, options: Partial<HostOptions> = {}): Promise<SimulatedHost> {
  const host = new SimulatedHost(disk, { random, ...options })
  await host.journal.start()
  return host
}

/** Returns a host whose journal is in use, with two logs of three records each. */
async function startBusy(options: Partial<HostOptions> = {}): Promise<[SimulatedHost, PartitionLog, PartitionLog]> {
  const disk = new FakeFileSystem()
  await disk.makeDirectory(TOPICS_DIRECTORY)
  const host = await start(disk, options)
  const [a, b] = [await host.open(A), await host.open(B)]
  for (const log of [a, b]) for (let count = 0; count < 3; count++) await write(log, 'start').then(turn)
  for (const log of [a, b]) await log.checkpoint()
  return [host, a, b]
}

/** Returns what the log holds after a power loss. */
async function recovered(disk: FakeFileSystem, directory: string): Promise<string> {
  const host = await start(disk.crash({ keep: 'none' }))
  return (await readAll(await host.open(directory))).toString('latin1')
}

function syncsOf(disk: FakeFileSystem): string[] {
  const paths: string[] = []
  disk.onMutation = (_number, operation) => operation.startsWith('datasync') && paths.push(operation.split(' ')[1]!)
  return paths
}

export const JOURNAL_SCENARIOS: Readonly<Record<string, () => Promise<void>>> = {
  async 'small writes of several logs share one sync, and a large one is written once'() {
    const [{ disk }, a, b] = await startBusy()
    const syncs = syncsOf(disk)
    await Promise.all([write(a, 'small'), write(b, 'small')])
    await write(a, 'large'.padEnd(5500))
    assert.deepEqual(syncs, [JOURNAL_PATH, `${A}/00000000000000000000.log`])
  },

  async 'on a saturated disk, neither the segment nor the journal is written on the main thread'() {
    const [{ disk }, a] = await startBusy()
    let pooledCount = 0
    disk.injectLatency = (operation) => {
      if (operation === 'write') pooledCount++
      return null
    }
    await write(a, 'inline')
    assert.equal(pooledCount, 0)
    disk.writesBlock = true
    await write(a, 'pooled')
    assert.equal(pooledCount, 2)
    assert.match(await recovered(disk, A), /inline.*pooled/s)
  },

  async 'a segment is synced long before the ring needs its space'() {
    const [host] = await startBusy({ capacityBytes: 64 * 4096 })
    const log = await host.open(`${TOPICS_DIRECTORY}/c-0`, { checkpointIntervalBytes: 1e6, segmentBytesMax: 1e6 })
    await write(log, 'first')
    const syncs = syncsOf(host.disk)
    for (let count = 0; count < 8; count++) await write(log, 'small'.padEnd(2000)).then(turn)
    assert.equal(syncs.filter((path) => path.endsWith('.log')).length, 2)
  },

  async 'a running broker syncs its segments when its journal is deleted'() {
    const [{ disk, clock }, a] = await startBusy()
    await write(a, 'kept')
    await disk.remove(JOURNAL_PATH)
    await disk.syncDirectory('/data')
    assert.doesNotMatch(String(disk.crash({ keep: 'none' }).contentOf(`${A}/${'0'.repeat(20)}.log`)), /kept/)
    await clock.advance(500)
    await turn()
    assert.match(await recovered(disk, A), /kept/)
  },

  async 'logs beyond the limit on open files sync their own segment'() {
    const [{ disk }, a, b] = await startBusy({ userCountMax: 1 })
    const syncs = syncsOf(disk)
    for (const log of [a, b]) await write(log, 'small')
    assert.deepEqual(syncs, [JOURNAL_PATH, `${B}/00000000000000000000.log`])
  },

  async 'there is no file until it is allowed, nor after a clean stop'() {
    const [refused] = await startBusy({ prepare: async () => false })
    assert.equal(await refused.disk.exists(JOURNAL_PATH), false)
    const [{ disk, journal }, a, b] = await startBusy()
    await write(a, 'last')
    for (const closed of [a, b, journal]) await closed.close()
    assert.equal(await disk.crash({ keep: 'none' }).exists(JOURNAL_PATH), false)
    assert.match(await recovered(disk, A), /last/)
    assert.equal(disk.openFileCount, 0)
  },

  async 'a log of an earlier release gets a token, and a log outside the topics never uses the journal'() {
    const [host] = await startBusy()
    const old = `${TOPICS_DIRECTORY}/old-0`
    await (await host.open(old, {}, { journal: undefined })).close()
    const [upgraded, metadata] = [await host.open(old), await host.open('/data/metadata/log-0')]
    for (const log of [upgraded, metadata]) await write(log, 'first').then(turn)
    const syncs = syncsOf(host.disk)
    for (const log of [upgraded, metadata]) await write(log, 'second')
    assert.deepEqual(syncs, [JOURNAL_PATH, '/data/metadata/log-0/00000000000000000000.log'])
    assert.match(await recovered(host.disk, old), /second/)
  },

  async 'a value leaves the ring within a lap, and an idle journal is deleted'() {
    const [{ disk, clock }, a] = await startBusy()
    await write(a, 'secret')
    assert.ok(disk.contentOf(JOURNAL_PATH).includes('secret'))
    await clock.advance(2500)
    await write(a, 'later')
    await clock.advance(2500)
    assert.ok(!disk.inode(JOURNAL_PATH)!.durable.includes('secret'))
    await clock.advance(5000)
    assert.equal(await disk.exists(JOURNAL_PATH), false)
    assert.match(await recovered(disk, A), /secret.*later/s)
  },

  async 'on a full disk only the logs that lack their entries stay closed, until there is space'() {
    const [first, a] = await startBusy()
    await write(a, 'journaled')
    const disk = first.disk.crash({ keep: 'none' })
    disk.diskFullAfterBytes(0)
    const host = await start(disk)
    assert.equal((await host.open(B)).logEndOffset, 3)
    await assert.rejects(host.open(A), { code: 'LOG_IO_FAILED' })
    disk.diskFullAfterBytes(Number.POSITIVE_INFINITY)
    assert.equal((await host.open(A)).logEndOffset, 4)
    await host.clock.advance(5000)
    assert.equal(await disk.exists(JOURNAL_PATH), false)
  },

  async 'a replay that does not fit leaves the free space to the broker, and one that just fits deletes the journal'() {
    const [first, a, b] = await startBusy({ capacityBytes: 64 * 4096 })
    for (const log of [a, b]) await write(log, 'journaled'.padEnd(4000))
    const startWith = async (freeBytes: number): Promise<SimulatedHost> => {
      const disk = first.disk.crash({ keep: 'none' })
      disk.resizeDisk(1e9)
      disk.diskFullAfterBytes(freeBytes)
      return await start(disk)
    }
    const tight = await startWith(6000)
    await assert.rejects(tight.open(A), { code: 'LOG_IO_FAILED' })
    assert.equal((await tight.disk.space())?.freeBytes, 6000)
    const fitting = await startWith(17_000)
    assert.equal(await fitting.disk.exists(JOURNAL_PATH), false)
    assert.equal((await fitting.open(A)).logEndOffset, 4)
  },

  async 'a log that could not be opened on a full disk writes nothing later'() {
    const [{ disk: first }, a] = await startBusy()
    await write(a, 'large'.padEnd(5500))
    const disk = first.crash({ keep: 'none' })
    await disk.remove(`${A}/log-checkpoint`)
    const host = await start(disk)
    disk.diskFullAfterBytes(0)
    await assert.rejects(host.open(A), { code: 'LOG_DISK_FULL' })
    assert.equal(host.clock.timerCount, 0)
  },

  async 'entries follow a directory whose rename was lost'() {
    const [{ disk }, a] = await startBusy()
    await write(a, 'journaled')
    const crashed = disk.crash({ keep: 'none' })
    await crashed.rename(A, `${A}.retained`)
    await crashed.syncDirectory(TOPICS_DIRECTORY)
    assert.match(await recovered(crashed, `${A}.retained`), /journaled/)
  },

  async 'a volume that is too slow for many syncs gets a journal'() {
    const [{ journal, flusher }, a] = await startBusy({ demandCount: 50 })
    assert.equal(journal.isInUse, false)
    flusher.times!.observe(20)
    await write(a, 'slow').then(turn)
    assert.equal(journal.isInUse, true)
  },

  async 'a short journal is corrupt'() {
    const [{ disk }, a] = await startBusy()
    await write(a, 'journaled')
    const crashed = disk.crash({ keep: 'none' })
    const file = await crashed.open(JOURNAL_PATH)
    await file.truncate(4096)
    await file.close()
    assert.ok((await start(crashed)).isJournalCorrupt)
  },

  async 'a directory that holds no log is not read'() {
    const [{ disk }, a] = await startBusy()
    await write(a, 'journaled')
    const crashed = disk.crash({ keep: 'none' })
    await crashed.makeDirectory(`${TOPICS_DIRECTORY}/lost+found`)
    const readFile = crashed.readFile.bind(crashed)
    crashed.readFile = (path) => (path.includes('lost+found') ? Promise.reject(new Error('EACCES')) : readFile(path))
    await start(crashed)
    assert.equal(await crashed.exists(JOURNAL_PATH), false)
  },

  async 'a write-back error is noticed, and the entries are replayed'() {
    const [{ disk, journal }, a] = await startBusy()
    await write(a, 'journaled')
    disk.failWriteBack((path) => path.endsWith('.log'))
    await journal.close()
    assert.equal(a.state.kind, 'failed')
    assert.match(await recovered(disk, A), /journaled/)
  },

  async 'a write-back error counts for both of two overlapping syncs'() {
    const [{ disk, journal }, a] = await startBusy()
    await write(a, 'journaled')
    const release = disk.holdSyncs()
    const failed = assert.rejects(write(a, 'large'.padEnd(5500)), { code: 'LOG_IO_FAILED' })
    await turn()
    disk.failWriteBack((path) => path.endsWith('.log'))
    const closed = journal.close()
    await turn()
    release()
    await Promise.all([failed, closed])
    assert.match(await recovered(disk, A), /journaled/)
  },

  async 'a write during a checkpoint is journaled, and survives under either checkpoint'() {
    const [host] = await startBusy()
    const log = await host.open(`${TOPICS_DIRECTORY}/c-0`, { checkpointIntervalBytes: 1000 })
    const { disk } = host
    await write(log, 'first'.padEnd(300))
    const writeFileAtomic = disk.writeFileAtomic.bind(disk)
    const written = Promise.withResolvers<[string[], FakeFileSystem]>()
    disk.writeFileAtomic = async (path, bytes) => {
      disk.writeFileAtomic = writeFileAtomic
      const syncs = syncsOf(disk)
      await write(log, 'during')
      const before: [string[], FakeFileSystem] = [[...syncs], disk.crash({ keep: 'none' })]
      await writeFileAtomic(path, bytes)
      written.resolve(before)
    }
    await write(log, 'due'.padEnd(1000))
    const [syncs, before] = await written.promise
    assert.equal(syncs[0], JOURNAL_PATH)
    // Recovery does not verify what precedes the scan start, so that must not depend on the journal.
    assert.ok(before.contentOf(`${log.directory}/00000000000000000000.log`).includes('due'))
    for (const each of [before, disk]) assert.match(await recovered(each, log.directory), /during/)
  },

  async 'a roll waits for no sync of a segment or a directory, and holds up no other log'() {
    const [host, a, b] = await startBusy({ capacityBytes: 64 * 4096 })
    const { disk } = host
    const fill = async (value: string): Promise<void> => {
      const { length } = a.segments
      while (a.segments.length === length) await Promise.all([write(a, value.padEnd(2500)), write(b, value)])
    }
    // The first roll after a recovery must sync.
    await fill('first')
    await a.checkpoint()
    disk.injectLatency = (operation, _bytes, path) => (operation === 'sync' && path !== JOURNAL_PATH ? NEVER : null)
    await withoutWaiting(fill('second').then(() => write(a, 'after the roll')))
    assert.match(await recovered(disk, A), /second.*after the roll/s)
  },

  async 'a log whose write-back fails while the journal is deleted keeps what it has acknowledged'() {
    const [{ disk, journal }, a] = await startBusy({ capacityBytes: 64 * 4096 })
    await write(a, 'acknowledged')
    disk.removeDurably(JOURNAL_PATH)
    disk.failWriteBack(() => true)
    await journal.close()
    assert.match(await recovered(disk, A), /acknowledged/)
  },

  async 'a merge of segments survives a kill before each of its steps'() {
    const [{ disk }, a] = await startBusy()
    for (const key of ['x', 'y', 'z']) {
      a.append([keyedBatch({ baseOffset: a.logEndOffset, records: [{ key, value: `value-${key}` }] })])
      await a.roll()
    }
    const { sizeBytes } = a
    const killed: FakeFileSystem[] = []
    disk.onMutation = () => killed.push(disk.crash({ keep: 'all' }))
    await compactAndMerge(a)
    assert.equal(a.segments.length, 2)
    for (const each of killed) {
      const log = await (await start(each)).open(A)
      assert.match(String(await readAll(log)), /value-x.*value-y.*value-z/s)
      assert.ok(log.sizeBytes <= sizeBytes, 'two segments have the same batches')
    }
  },

  async 'a corrupt last frame is not taken for a torn one'() {
    const [host] = await startBusy()
    const log = await host.open(`${TOPICS_DIRECTORY}/c-0`)
    await write(log, 'first')
    const { sizeBytes } = log
    await write(log, 'journaled')
    const disk = host.disk.kill()
    const segment = await disk.open(`${log.directory}/00000000000000000000.log`)
    await segment.truncate(sizeBytes)
    disk.flipBit(JOURNAL_PATH, disk.contentOf(JOURNAL_PATH).indexOf('journaled'))
    await assert.rejects((await start(disk)).open(log.directory), { code: 'LOG_SEGMENT_CORRUPT' })
  },

  async 'a frame that hangs holds up no log that syncs its own segment'() {
    const [{ disk }, a, b] = await startBusy()
    disk.injectLatency = (_operation, _bytes, path) => (path === JOURNAL_PATH ? NEVER : null)
    void write(a, 'small')
    await turn()
    await withoutWaiting(write(b, 'large'.padEnd(5500)))
    assert.match(await recovered(disk, B), /large/)
  },

  async 'a log whose own sync hangs holds up no other'() {
    const [{ disk }, a, b] = await startBusy()
    disk.injectLatency = (operation, _bytes, path) => (operation === 'sync' && path.startsWith(A) ? NEVER : null)
    void write(a, 'large'.padEnd(5500))
    await withoutWaiting(write(b, 'beside'))
    assert.match(await recovered(disk, B), /beside/)
  },

  async 'no frame begins while another is in flight'() {
    const [host, a, b] = await startBusy()
    const { disk } = host
    const release = disk.holdSyncs()
    const writes = [write(a, 'first')]
    await turn()
    // A log with this policy does not wait for the frame before it writes its segment.
    b.updateConfig({ ...CONFIG, flushPolicy: 'replicated', backgroundSyncDelayMs: 0 })
    writes.push(write(b, 'second'))
    await host.clock.advance(50)
    assert.ok(!disk.contentOf(JOURNAL_PATH).includes('second'))
    release()
    await Promise.all(writes)
    await host.clock.advance(50)
    assert.match(await recovered(disk, B), /second/)
  },

  async 'a torn frame is no corruption, even just after a full ring has been released'() {
    for (let blocks = 0; blocks < 8 * 8; blocks++) {
      const [{ disk, flusher }, a, b] = await startBusy()
      for (let count = blocks % 8; count > 0; count--) await write(a, 'moves the head').then(turn)
      const held = Promise.withResolvers<void>()
      for (const _ of [1, 2]) void flusher.run(() => held.promise)
      for (let count = blocks >> 3; count > 0; count--) await Promise.race([write(a, 'fills the ring'), turn()])
      held.resolve()
      await turn()
      const crashed: FakeFileSystem[] = []
      disk.onMutation = (_number, operation) =>
        operation === `datasync ${JOURNAL_PATH}` && crashed.push(disk.crash({ keep: 'torn', bytes: 0.52 }))
      await write(b, 'two blocks'.padEnd(4500))
      for (const each of crashed) assert.equal((await start(each)).isJournalCorrupt, false)
    }
  },

  async 'a write that a reset has removed is not journaled'() {
    const [host] = await startBusy()
    const log = await host.open(`${TOPICS_DIRECTORY}/c-0`, { flushPolicy: 'replicated' })
    await write(log, 'first')
    await log.sync()
    await write(log, 'removed')
    await log.resetTo(toOffset(10), null)
    await write(log, 'kept')
    await host.clock.advance(20)
    assert.match(await recovered(host.disk, log.directory), /kept/)
  },

  async 'an entry that recovery drops does not overwrite its successor'() {
    const [host, a, b] = await startBusy()
    const { disk } = host
    await write(b, 'keeps the journal')
    disk.shouldFail = (operation) => operation === 'sync'
    await assert.rejects(write(a, 'old'), { code: 'LOG_IO_FAILED' })
    for (const log of [a, b]) await log.close()
    disk.shouldFail = (_operation, path) => path.startsWith(B) && path.endsWith('.log')
    await write(await host.open(A, {}, { dropUnflushed: true }), 'new')
    const restarted = await start(disk.kill())
    assert.match(String(await readAll(await restarted.open(A))), /new/)
  },
}
