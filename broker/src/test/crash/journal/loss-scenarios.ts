/** Which losses of the journal are reported, and which events must not look like one. */
import assert from 'node:assert/strict'
import { toOffset } from '@stratalog/proto'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import { JournalFile } from '../../../log/journal/journal-file.ts'
import { JournalMarker } from '../../../log/journal/journal-marker.ts'
import { verifySegment } from '../../../log/segment-verify.ts'
import { StoreCheckpointFile } from '../../../storage/store-checkpoint.ts'
import { keyedBatch } from '../../../testing/batches.ts'
import type { FakeFileSystem } from '../../../testing/disk/fake-file-system.ts'
import { diskWith, LOG, start } from './roll-scenarios.ts'
import { JOURNAL_PATH, SimulatedHost } from './simulated-host.ts'

const CHECKPOINT = `${LOG}/log-checkpoint`
const SEGMENT = `${LOG}/00000000000000000000.log`

/** Records a start of the broker. Release 0.5.0 does only this. */
async function recordRun(disk: FakeFileSystem, run: string): Promise<void> {
  const checkpoint = new StoreCheckpointFile(disk, '/data/store-checkpoint')
  await checkpoint.replace({ sequence: 0, runs: [...((await checkpoint.read())?.runs ?? []), run] })
  await checkpoint.close()
}

async function beginRun(disk: FakeFileSystem, run: string): Promise<void> {
  await new JournalMarker(disk, '/data').extendTo(run)
  await recordRun(disk, run)
}

/** Returns a disk on which only the journal has offset 2 of the log. */
async function afterPowerLoss(): Promise<FakeFileSystem> {
  const disk = await diskWith([[2, 0]])
  await recordRun(disk, 'a0')
  await beginRun(disk, 'a1')
  return disk
}

/** Whether a loss is reported. Tools and a starting broker must agree. */
async function isLossReported(crashed: FakeFileSystem): Promise<boolean> {
  const disk = crashed.kill()
  const { problems } = await verifySegment(LOG, { fileSystem: disk })
  await beginRun(disk, 'ff')
  const { isJournalCorrupt } = await start(disk)
  assert.equal(
    problems.some(({ path }) => path === JOURNAL_PATH),
    isJournalCorrupt,
  )
  return isJournalCorrupt
}

/** Returns the disks that a kill or a power loss at any step of `change` may leave. */
async function crashesDuring(disk: FakeFileSystem, change: () => Promise<unknown>): Promise<FakeFileSystem[]> {
  const crashed: FakeFileSystem[] = []
  const crash = (): void => {
    crashed.push(disk.kill(), disk.crash({ keep: 'none' }))
    for (let seed = 0; seed < 8; seed++) crashed.push(disk.crash({ keep: 'random', seed }))
  }
  disk.onMutation = crash
  await change()
  crash()
  return crashed
}

export const LOSS_SCENARIOS: Readonly<Record<string, () => Promise<void>>> = {
  async 'a missing journal is reported until a start has recorded the loss'() {
    const disk = await diskWith([])
    const file = new JournalFile(disk, '/data')
    await recordRun(disk, 'a0')
    await file.create('01'.repeat(8), 8192, new AbortController().signal)
    await disk.remove(JOURNAL_PATH)
    await disk.syncDirectory('/data')
    for (const crashed of await crashesDuring(disk, () => beginRun(disk, 'a1')))
      assert.ok(await isLossReported(crashed))
    await start(disk)
    assert.equal(await isLossReported(disk), false)
  },

  async 'another journal is a loss, and so is a ring of zeros'() {
    const created = async (idByte: string): Promise<FakeFileSystem> => {
      const disk = await diskWith([])
      await recordRun(disk, 'a0')
      await new JournalFile(disk, '/data').create(idByte.repeat(8), 8192, new AbortController().signal)
      await beginRun(disk, 'a1')
      return disk
    }
    const disk = await created('01')
    assert.equal(await isLossReported(disk), false)
    const zeroed = Buffer.from(disk.contentOf(JOURNAL_PATH)).fill(0, 4096)
    for (const content of [(await created('02')).contentOf(JOURNAL_PATH), zeroed]) {
      await disk.writeFileAtomic(JOURNAL_PATH, content)
      assert.ok(await isLossReported(disk))
    }
  },

  async 'the journal is kept while the directory of a written log is absent'() {
    const disk = await afterPowerLoss()
    await disk.rename(LOG, '/data/unmounted')
    const { journal } = new SimulatedHost(disk, { random: seededRandom(3), writtenLog: LOG })
    await journal.start()
    await journal.close()
    await disk.rename('/data/unmounted', LOG)
    assert.equal((await (await start(disk)).open(LOG)).logEndOffset, 3)
    assert.equal(await disk.exists(JOURNAL_PATH), false)
  },

  async 'a crash while the journal is created or deleted is no loss'() {
    const disk = await afterPowerLoss()
    const crashes = await crashesDuring(disk, async () => {
      await start(disk)
      await new JournalFile(disk, '/data').create('01'.repeat(8), 8192, new AbortController().signal)
    })
    for (const crashed of crashes) assert.equal(await isLossReported(crashed), false)
  },

  async 'a journal that release 0.5.0 has replayed and deleted is no loss'() {
    const disk = await afterPowerLoss()
    await recordRun(disk, 'b0')
    await disk.remove(JOURNAL_PATH)
    assert.equal(await isLossReported(disk), false)
  },

  async 'a journal that is kept over several starts and then deleted is a loss'() {
    const disk = await afterPowerLoss()
    for (const run of ['a2', 'a3']) {
      await beginRun(disk, run)
      disk.diskFullAfterBytes(0)
      assert.equal((await start(disk)).isJournalCorrupt, false)
      disk.diskFullAfterBytes(Number.POSITIVE_INFINITY)
    }
    await disk.remove(JOURNAL_PATH)
    assert.ok(await isLossReported(disk))
  },

  async 'a kept journal that is deleted while the broker runs is a loss'() {
    const disk = await afterPowerLoss()
    disk.diskFullAfterBytes(0)
    const host = await start(disk)
    await disk.remove(JOURNAL_PATH)
    disk.diskFullAfterBytes(Number.POSITIVE_INFINITY)
    const log = await host.open(LOG, {}, { knownFlushedEnd: toOffset(3), hasLostJournal: () => host.isJournalCorrupt })
    assert.equal(log.logEndOffset, 2)
  },

  async 'a journal that is put back applies until the log has changed'() {
    const disk = await afterPowerLoss()
    const journal = Buffer.from(disk.contentOf(JOURNAL_PATH))
    await disk.remove(JOURNAL_PATH)
    const open = async (on: FakeFileSystem, isLost = true) =>
      (await start(on)).open(LOG, {}, { hasLostJournal: () => isLost })
    for (let count = 0; count < 2; count++) await (await open(disk)).close()
    const unchanged = disk.kill()
    await unchanged.writeFileAtomic(JOURNAL_PATH, journal)
    assert.equal((await open(unchanged)).logEndOffset, 3)

    const changed = await open(disk, false)
    changed.append([keyedBatch({ baseOffset: 2, records: [{ key: null, value: 'another record' }] })])
    await changed.flush()
    const [crashed, expected] = [disk.kill(), Buffer.from(disk.contentOf(SEGMENT))]
    await crashed.writeFileAtomic(JOURNAL_PATH, journal)
    await start(crashed)
    assert.deepEqual(Buffer.from(crashed.contentOf(SEGMENT)), expected)
  },

  async 'a journal is deleted on a full disk'() {
    const disk = await diskWith([[1, 0]])
    await beginRun(disk, 'a0')
    const writeFileAtomic = disk.writeFileAtomic
    disk.writeFileAtomic = () => Promise.reject(new Error('ENOSPC'))
    await start(disk)
    disk.writeFileAtomic = writeFileAtomic
    assert.equal(await disk.exists(JOURNAL_PATH), false)
    assert.equal(await isLossReported(disk), false)
  },

  async 'a lost checkpoint is a loss if entries are left without a log'() {
    const [corrupt, missing, unneeded] = [await afterPowerLoss(), await afterPowerLoss(), await diskWith([])]
    for (const disk of [corrupt, unneeded]) disk.flipBit(CHECKPOINT, 20)
    await missing.remove(CHECKPOINT)
    assert.ok(await isLossReported(corrupt))
    assert.ok(await isLossReported(missing))
    assert.equal(await isLossReported(unneeded), false)
  },

  async 'the torn checkpoint of a new log is no loss'() {
    const disk = await afterPowerLoss()
    await disk.removeDirectory(LOG)
    await disk.makeDirectory(LOG)
    await disk.writeFileAtomic(SEGMENT, Buffer.alloc(0))
    await disk.writeFileAtomic(CHECKPOINT, Buffer.alloc(100))
    assert.equal(await isLossReported(disk), false)
  },

  async 'a log that has lost its journal may end before its flushed end, and then stays valid'() {
    const disk = await diskWith([])
    const host = new SimulatedHost(disk, { random: seededRandom(3), prepare: async () => false })
    const written = await host.open(LOG)
    const { length } = disk.contentOf(SEGMENT)
    written.append([keyedBatch({ baseOffset: 2, records: [{ key: null, value: 'lost' }] })])
    await written.flush()
    await written.deleteTo(toOffset(1))
    await written.close()
    await disk.writeFileAtomic(SEGMENT, disk.contentOf(SEGMENT).subarray(0, length))
    await assert.rejects(host.open(LOG), { code: 'LOG_SEGMENT_CORRUPT' })
    await (await host.open(LOG, {}, { hasLostJournal: () => true })).close()
    assert.equal((await host.open(LOG)).logEndOffset, 2)
  },
}
