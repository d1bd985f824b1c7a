import assert from 'node:assert/strict'
import { test } from 'node:test'
import { appendBatches, logFixture } from '../testing/test-log.ts'
import type { LogConfig } from './log-config.ts'

const MIB = 1024 * 1024

/**
 * A follower writes a MiB after each of the pauses.
 * @returns what was dropped: the segment's first offset, and MiB from and to.
 */
async function dropped(pausesMs: readonly number[], config: Partial<LogConfig> = {}): Promise<string[]> {
  const disk = await logFixture()
  const drops: string[] = []
  const dropPages = async (path: string, from: number, to: number): Promise<void> => {
    drops.push(`${Number(/(\d+)\.log$/.exec(path)![1])}: ${from / MIB}..${Math.floor(to / MIB)}`)
  }
  Object.assign(disk.fileSystem, { dropPages })
  const log = await disk.open(config)
  for (const pauseMs of pausesMs) {
    disk.nowMs += pauseMs
    appendBatches(log, 1, MIB)
    await log.flush()
    log.onFollowerWrite()
  }
  await log.close()
  return drops
}

const times = (count: number, pauseMs: number): number[] => Array<number>(count).fill(pauseMs)

test('bulk writes are evicted from the page cache except for the last 4 MiB, in every segment', async () => {
  const drops = await dropped(times(15, 10), { segmentBytesMax: 10 * MIB })
  assert.deepEqual(drops, ['0: 0..2', '0: 2..4', '0: 4..9', '9: 0..2'])
})

test('nothing is evicted while the log grows by less than 4 MiB per second', async () => {
  assert.deepEqual(await dropped([...times(6, 251), ...times(2, 250), ...times(2, 251)]), ['0: 2..4'])
})

test('a compacted log is not evicted', async () => {
  assert.deepEqual(await dropped(times(21, 10), { isCompacted: true }), [])
})
