import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type DiskSpaceLevel, DiskSpaceMonitor, diskSpaceLevel, diskSpaceLimits } from './disk-space.ts'
import type { DiskSpace } from './file-system.ts'

const MIB = 1024 * 1024
const GIB = 1024 * MIB

test('the reserve is a twentieth of the disk, within 8 MiB and 1 GiB, and never more than a quarter', () => {
  const reserveOf = (totalBytes: number): number => diskSpaceLimits(totalBytes, null).reserveBytes
  assert.equal(reserveOf(4000 * GIB), GIB)
  assert.equal(reserveOf(10 * GIB), 10 * GIB * 0.05)
  assert.equal(reserveOf(60 * MIB), 8 * MIB)
  assert.equal(reserveOf(16 * MIB), 4 * MIB)
  assert.equal(diskSpaceLimits(4000 * GIB, 5 * GIB).reserveBytes, 5 * GIB)
  assert.equal(diskSpaceLimits(4000 * GIB, 0).reserveBytes, 0)
})

test('the warning begins well above the reserve on disks of any size', () => {
  for (const totalBytes of [16 * MIB, 60 * MIB, 10 * GIB, 250 * GIB, 4000 * GIB]) {
    const { lowBytes, reserveBytes, exhaustedBytes } = diskSpaceLimits(totalBytes, null)
    assert.ok(lowBytes >= 1.5 * reserveBytes && lowBytes < totalBytes)
    assert.ok(exhaustedBytes <= reserveBytes / 2)
  }
  assert.equal(diskSpaceLimits(250 * GIB, null).lowBytes, 5 * GIB)
})

test('disk space levels are entered at their thresholds, and left with hysteresis', () => {
  const limits = { lowBytes: 2000, reserveBytes: 1000, exhaustedBytes: 250 }
  const levels = (before: DiskSpaceLevel, ...frees: number[]): DiskSpaceLevel[] =>
    frees.map((freeBytes) => diskSpaceLevel(freeBytes, limits, before))
  assert.deepEqual(levels('ample', 2000, 1999, 999, 249), ['ample', 'low', 'reserve', 'exhausted'])
  assert.deepEqual(levels('reserve', 1000, 1124, 1125, 2000, 2250), ['reserve', 'reserve', 'low', 'low', 'ample'])
  assert.deepEqual(levels('exhausted', 0, 281, 282), ['exhausted', 'exhausted', 'reserve'])
})

class Disk {
  space: DiskSpace | null | Error = { freeBytes: 1000 * MIB, totalBytes: 1000 * MIB }
  readonly levels: DiskSpaceLevel[] = []
  readonly failures: unknown[] = []
  queryCount = 0
  tick: () => void = () => undefined
  readonly room = new DiskSpaceMonitor({
    query: async () => {
      this.queryCount++
      const { space } = this
      if (space instanceof Error) throw space
      return space
    },
    clock: {
      every: (_intervalMs, task) => {
        this.tick = task
        return () => undefined
      },
    },
    reserveBytes: null,
    onLevel: (level) => this.levels.push(level),
    onQueryFailed: (error) => this.failures.push(error),
  })

  async holds(freeBytes: number): Promise<void> {
    this.space = { freeBytes, totalBytes: 1000 * MIB }
    await this.room.query()
  }
}

test('accepted bytes count immediately, and the next query corrects the sum', async () => {
  const disk = new Disk()
  await disk.holds(120 * MIB)
  assert.equal(disk.room.level, 'ample')
  disk.room.recordAccepted(15 * MIB)
  assert.deepEqual([disk.room.level, disk.queryCount], ['ample', 1])
  disk.room.recordAccepted(60 * MIB)
  // 45 MiB would be left, less than the reserve of 50: the level changes before the query that this starts.
  assert.deepEqual([disk.room.level, disk.queryCount], ['reserve', 2])
  assert.equal(disk.room.unclaimedBytes, 45 * MIB)
  disk.room.recordWritten(75 * MIB)
  await disk.room.query()
  await disk.room.query()
  assert.equal(disk.room.level, 'ample')
  await disk.holds(40 * MIB)
  await disk.holds(52 * MIB)
  await disk.holds(90 * MIB)
  assert.deepEqual(disk.levels, ['reserve', 'ample', 'reserve', 'low'])
})

test('accepted bytes that are not written yet are subtracted from the free space', async () => {
  const disk = new Disk()
  await disk.holds(150 * MIB)
  disk.room.recordAccepted(80 * MIB)
  await disk.holds(150 * MIB)
  assert.equal(disk.room.level, 'low')
  disk.room.recordWritten(50 * MIB)
  await disk.holds(100 * MIB)
  assert.equal(disk.room.level, 'low')
  disk.room.recordAccepted(21 * MIB)
  assert.equal(disk.room.level, 'reserve')
  // The rest was dropped: after two intervals it does not count any more.
  disk.tick()
  disk.tick()
  await disk.room.query()
  await disk.room.query()
  assert.equal(disk.room.level, 'low')
})

test('if the free space is unknown writes are allowed, and the failure is reported once', async () => {
  const disk = new Disk()
  await disk.holds(0)
  assert.equal(disk.room.level, 'exhausted')
  disk.space = new Error('not here')
  await disk.room.query()
  await disk.room.query()
  assert.equal(disk.room.level, 'ample')
  assert.equal(disk.failures.length, 1)
  disk.space = null
  await disk.room.query()
  disk.room.recordAccepted(1e15)
  assert.deepEqual([disk.room.level, disk.room.space, disk.room.limits], ['ample', null, null])
})
