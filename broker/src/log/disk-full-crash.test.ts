/** After a power loss truncated bytes must not be back at the end of a sealed segment. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fixedSeeds } from '@stratalog/test-support'
import { Semaphore } from '../runtime/semaphore.ts'
import { dataBatch } from '../testing/batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { DEFAULT_LOG_CONFIG } from './log-config.ts'
import type { PartitionLogOptions } from './log-core.ts'
import { OpenFileCache } from './open-file-cache.ts'
import { PartitionLog } from './partition-log.ts'

const DIRECTORY = '/data/t-0'

class Host {
  fileSystem = new FakeFileSystem()
  nowMs = 1000
  #timers: (() => void)[] = []

  open(options: Pick<PartitionLogOptions, 'knownFlushedEnd' | 'dropUnflushed'> = {}): Promise<PartitionLog> {
    const { fileSystem } = this
    return PartitionLog.open({
      ...options,
      directory: DIRECTORY,
      fileSystem,
      config: { ...DEFAULT_LOG_CONFIG, segmentMaxAgeMs: 5000 },
      flusher: new Semaphore(8),
      openFiles: new OpenFileCache({ fileSystem }),
      clock: {
        nowMs: () => this.nowMs,
        schedule: (_delayMs, task) => {
          this.#timers.push(task)
          return () => {
            this.#timers = this.#timers.filter((other) => other !== task)
          }
        },
      },
    })
  }

  runTimers(): void {
    for (const task of this.#timers.splice(0)) task()
  }
}

async function settled(condition: () => boolean): Promise<void> {
  for (let turn = 0; turn < 1000 && !condition(); turn++) await new Promise((resolve) => setImmediate(resolve))
  assert.ok(condition())
}

for (const seed of fixedSeeds(20)) {
  test(`the truncation after a write to a full disk is durable before the segment is sealed (seed ${seed})`, async () => {
    const host = new Host()
    await host.fileSystem.makeDirectory('/data')
    const log = await host.open()
    log.append([dataBatch({ baseOffset: log.logEndOffset, recordCount: 2 })])
    await log.flush()
    host.fileSystem.diskFullAfterBytes(30)
    log.append([dataBatch({ baseOffset: log.logEndOffset, recordCount: 2 })])
    const flushed = log.flush()
    await settled(() => log.state.kind === 'disk-full')
    // The next write rolls the segment: only a sync of its own makes the truncation durable.
    host.nowMs += 10_000
    host.fileSystem.diskFullAfterBytes(Number.POSITIVE_INFINITY)
    host.runTimers()
    assert.equal(await flushed, 4)
    host.fileSystem = host.fileSystem.crash({ keep: 'random', seed })
    const recovered = await host.open()
    assert.equal(recovered.logEndOffset, 4)
    assert.ok(host.fileSystem.paths.includes(`${DIRECTORY}/00000000000000000002.log`))
    await recovered.close()
  })
}

for (const seed of fixedSeeds(20)) {
  test(`the truncation by a failed open is durable before the segment is sealed (seed ${seed})`, async () => {
    const host = new Host()
    await host.fileSystem.makeDirectory('/data')
    const log = await host.open()
    log.append([dataBatch({ baseOffset: log.logEndOffset, recordCount: 2 })])
    await log.flush()
    host.fileSystem.failNextDatasync()
    log.append([dataBatch({ baseOffset: log.logEndOffset, recordCount: 2 })])
    await assert.rejects(log.flush(), { code: 'LOG_IO_FAILED' })
    await log.close()
    const again = { knownFlushedEnd: 2, dropUnflushed: true }
    host.fileSystem.failNextDatasync()
    await assert.rejects(host.open(again), { code: 'LOG_IO_FAILED' })
    const opened = await host.open(again)
    assert.equal(opened.logEndOffset, 2)
    await opened.roll()
    host.fileSystem = host.fileSystem.crash({ keep: 'random', seed })
    const recovered = await host.open()
    assert.equal(recovered.logEndOffset, 2)
    await recovered.close()
  })
}
