/**
 * A fuzz target for a partition directory: opens a log with one file changed, and reads it to the end.
 *
 * The first byte of an input is an index into {@link files}. The remaining bytes replace that file's content.
 */

import type { FuzzTarget } from '@stratalog/proto/fuzzing'
import { readBatchHeader } from '@stratalog/proto/records'
import { DEFAULT_LOG_CONFIG } from '../../log/log-config.ts'
import { LogError } from '../../log/log-errors.ts'
import { OpenFileCache } from '../../log/open-file-cache.ts'
import { PartitionLog } from '../../log/partition-log.ts'
import { ProducerStateUpdater } from '../../partition/producer-state-updater.ts'
import { SYSTEM_CLOCK } from '../../runtime/clock.ts'
import { Semaphore } from '../../runtime/semaphore.ts'
import { dataBatch, leaderChangeBatch } from '../batches.ts'
import { FakeFileSystem } from '../disk/fake-file-system.ts'
import { readAll } from '../log-model.ts'

const DIRECTORY = '/data/orders-0'
const BATCH_COUNT = 12
const CLOCK = { ...SYSTEM_CLOCK, nowMs: () => 5_000 }

type SampleFile = readonly [name: string, content: Buffer]
let files: readonly SampleFile[] | null = null

function openLog(fileSystem: FakeFileSystem, producers: ProducerStateUpdater): Promise<PartitionLog> {
  return PartitionLog.open({
    directory: DIRECTORY,
    fileSystem,
    config: { ...DEFAULT_LOG_CONFIG, segmentBytesMax: 600, indexIntervalBytes: 100 },
    flusher: new Semaphore(8),
    openFiles: new OpenFileCache({ fileSystem }),
    clock: CLOCK,
    derivedState: producers,
  })
}

/** Writes a sample log with several segments, indexes, checkpoints and a producer snapshot. */
async function writeSample(): Promise<SampleFile[]> {
  const fileSystem = new FakeFileSystem()
  await fileSystem.makeDirectory('/data')
  const producers = new ProducerStateUpdater(100, CLOCK)
  const log = await openLog(fileSystem, producers)
  log.append([leaderChangeBatch(0, 1)])
  for (let index = 0; index < BATCH_COUNT; index++) {
    const batch = dataBatch({
      baseOffset: log.logEndOffset,
      epoch: 1 + (index >> 2),
      producerId: 7,
      baseSequence: index,
    })
    log.append([batch])
    await log.flush()
    producers.onRecoveredBatch(readBatchHeader(batch, 0))
  }
  await log.close()
  return fileSystem.namesIn(DIRECTORY).map((name) => [name, fileSystem.contentOf(`${DIRECTORY}/${name}`)])
}

async function openWithReplacedFile(input: Buffer): Promise<void> {
  files ??= await writeSample()
  const replacedIndex = (input[0] ?? 0) % files.length
  const fileSystem = new FakeFileSystem()
  await fileSystem.makeDirectory('/data')
  await fileSystem.makeDirectory(DIRECTORY)
  for (const [index, [name, content]] of files.entries()) {
    await fileSystem.writeFileAtomic(`${DIRECTORY}/${name}`, index === replacedIndex ? input.subarray(1) : content)
  }
  const log = await openLog(fileSystem, new ProducerStateUpdater(100, CLOCK))
  try {
    await readAll(log)
  } finally {
    await log.close()
  }
}

export const logDirectoryTarget: FuzzTarget = {
  name: 'files/log-folder',
  samples: async () => {
    files ??= await writeSample()
    return files.map(([, content], index) => Buffer.concat([Buffer.of(index), content]))
  },
  parse: openWithReplacedFile,
  isRefusal: (error) => error instanceof LogError,
  weight: 50,
}
