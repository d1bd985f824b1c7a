/** `@stratalog/consumer/fuzzing`: fuzz targets for the files of replays and tables, for `npm run fuzz`. */
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { parseVerbatim } from '@stratalog/proto/exact-json'
import type { FuzzTarget } from '@stratalog/proto/fuzzing'
import { directorySource } from '../replay/directory/directory-source.ts'
import { readCheckpoint } from '../replay/engine/journal.ts'
import { REPLAY_MANIFEST_FORMAT, REPLAY_MANIFEST_VERSION, type ReplayManifest } from '../replay/manifest.ts'
import { manifestId } from '../replay/manifest-id.ts'
import { parseManifest } from '../replay/manifest-json.ts'
import { planReplay } from '../replay/plan.ts'
import { readSplit } from '../replay/read-split.ts'
import { CHECKPOINT_FILE } from '../replay/sinks/file-names.ts'
import { FakeFiles } from '../replay/test/fake-files.ts'
import { splitOf } from '../replay/test/memory-source.ts'
import { LogDirectoryBuilder } from '../test/replay/log-directory-builder.ts'
import { tableTargets } from './table-targets.ts'

const OUTPUT_DIR = '/out'

function sampleManifest(): ReplayManifest {
  const hosts = [{ brokerId: 1, host: 'b1', port: 9400 }]
  const splits = [splitOf('orders', 0, 0, 10), splitOf('orders', 0, 10, 20)].map((split) => ({ ...split, hosts }))
  const leaderEpochs = [{ leaderEpoch: 1, startOffset: 0 }]
  const partitions = [{ partition: 0, startOffset: 0, endOffset: 20, bytes: 1_000, leaderEpochs }]
  const topics = [{ topic: 'orders', topicId: splits[0]!.topicId, partitions }]
  return {
    format: REPLAY_MANIFEST_FORMAT,
    version: REPLAY_MANIFEST_VERSION,
    id: manifestId({ topics, splits }),
    clusterId: null,
    createdAtMs: 5,
    from: 'earliest',
    to: 'latest',
    topics,
    splits,
  }
}

const manifests: FuzzTarget = {
  name: 'files/replay-manifest',
  samples: () => [Buffer.from(JSON.stringify(sampleManifest()))],
  parse: (input) => parseManifest(JSON.parse(input.toString())),
  isRefusal: (error) => error instanceof SyntaxError || isStratalogError(error, 'INVALID_REQUEST'),
}

const checkpoints: FuzzTarget = {
  name: 'files/replay-checkpoint',
  samples: () => {
    const header = {
      format: 'stratalog-replay-checkpoint',
      version: 1,
      manifest: sampleManifest(),
      asked: { request: {} },
    }
    const counts = { recordCount: 10, filteredCount: 0, rejectedCount: 0, missingCount: 0, readBytes: 500 }
    const entry = { splitId: sampleManifest().splits[0]?.id, ...counts, gaps: [], file: null, rejects: null }
    return [Buffer.from(`${JSON.stringify({ ...header, resolved: null, startedAtMs: 5 })}\n${JSON.stringify(entry)}\n`)]
  },
  parse: (input) => {
    const files = new FakeFiles()
    files.put(`${OUTPUT_DIR}/${CHECKPOINT_FILE}`, input)
    return readCheckpoint(OUTPUT_DIR, files)
  },
  isRefusal: (error) => isStratalogError(error, 'CHECKPOINT_DAMAGED'),
}

const exactJson: FuzzTarget = {
  name: 'files/exact-json',
  samples: () => [
    Buffer.from('{"id":12345678901234567890,"price":1.50,"text":"a\\u00e9","list":[1,null,true,-0.1e5]}'),
  ],
  parse: (input) => parseVerbatim(input.toString()),
  isRefusal: (error) => error instanceof SyntaxError,
}

interface SampleDirectory {
  readonly directory: LogDirectoryBuilder
  readonly files: readonly (readonly [path: string, content: Buffer])[]
}

let sample: SampleDirectory | null = null

async function sampleDirectory(): Promise<SampleDirectory> {
  if (sample !== null) return sample
  const directory = await LogDirectoryBuilder.create({ indexIntervalBytes: 100 })
  for (const codec of ['none', 'zstd', 'lz4', 'gzip'] as const) {
    directory.appendNumbers(10, codec)
    directory.roll()
  }
  directory.appendNumbers(5)
  await directory.finish()
  const names = await readdir(directory.dataDir, { recursive: true, withFileTypes: true })
  const paths = names.filter((each) => each.isFile()).map((each) => join(each.parentPath, each.name))
  const files = await Promise.all(paths.sort().map(async (path) => [path, await readFile(path)] as const))
  sample = { directory, files }
  return sample
}

async function readWithReplacedFile(input: Buffer): Promise<void> {
  const { directory, files } = await sampleDirectory()
  const [path, content] = files[(input[0] ?? 0) % files.length]!
  await writeFile(path, input.subarray(1))
  try {
    const source = directorySource(directory.dataDir)
    const manifest = await planReplay(source, { topics: [directory.topic], splitBytes: 200 })
    for (const split of manifest.splits) {
      for await (const batch of readSplit(source, split, { skipCorrupt: (input.length & 1) === 0 })) {
        batch.forEach((record) => void record.headers)
      }
    }
  } finally {
    await writeFile(path, content)
  }
}

/**
 * Replaces one file of a broker's data directory, and then replays the whole topic from that directory. The first byte
 * of a fuzz input selects the file, and the rest is the file's new content. The directory is on the real file system,
 * because replays have no file system abstraction for their input.
 */
const replayDirectory: FuzzTarget = {
  name: 'files/replay-folder',
  samples: async () =>
    (await sampleDirectory()).files.map(([, content], index) => Buffer.concat([Buffer.of(index), content])),
  parse: readWithReplacedFile,
  isRefusal: (error) => error instanceof StratalogError && error.code !== 'UNKNOWN_SERVER_ERROR',
  weight: 1_000,
  close: async () => {
    await sample?.directory[Symbol.asyncDispose]()
    sample = null
  },
}

/** The fuzz targets for this package's parsers. */
export const consumerFuzzTargets: readonly FuzzTarget[] = [
  manifests,
  checkpoints,
  exactJson,
  replayDirectory,
  ...tableTargets,
]
