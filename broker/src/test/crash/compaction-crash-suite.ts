/**
 * Crashes the host at every write, sync, rename, create and remove of a workload that compacts a log. For each crash
 * point, the disk keeps different parts of the unsynced data, and the suite checks the log that recovery produces.
 */
import assert from 'node:assert/strict'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import { verifySegment } from '../../log/segment-verify.ts'
import { COMPACTED_DIRECTORY, CompactedLog } from '../../testing/compacted-log.ts'
import { CompactedModel } from '../../testing/compacted-model.ts'
import type { CrashLoss } from '../../testing/disk/fake-disk.ts'
import { FakeFileSystem } from '../../testing/disk/fake-file-system.ts'
import { readAll } from '../../testing/log-model.ts'

/** The state that must be found after a crash. */
interface ExpectedState {
  readonly model: CompactedModel
  acknowledgedEnd: number
}

async function runWorkload(disk: FakeFileSystem, expected: ExpectedState): Promise<void> {
  const random = seededRandom(3)
  const compactedLog = await CompactedLog.open(disk, expected.model)
  let epoch = 1
  let producerEpoch = 0
  const append = async (batchCount: number): Promise<void> => {
    for (let index = 0; index < batchCount; index++) {
      const records = Array.from({ length: 1 + Math.floor(random() * 3) }, () => ({
        key: `key ${Math.floor(random() * 6)}`,
        value: random() < 0.2 ? null : 'x'.repeat(Math.floor(random() * 80)),
      }))
      if (index % 2 === 0) {
        compactedLog.push(records, epoch)
        continue
      }
      const firstOffset = compactedLog.log.logEndOffset
      compactedLog.pushTransactional(7, producerEpoch, records, epoch)
      compactedLog.pushMarker(
        { producerId: 7, producerEpoch: ++producerEpoch, isCommit: index % 4 === 1, firstOffset },
        epoch,
      )
    }
    expected.acknowledgedEnd = await compactedLog.log.flush()
  }
  await append(12)
  compactedLog.pushLeaderChange(++epoch)
  await append(6)
  await compactedLog.compact()
  await append(8)
  // Compact in rounds of a few keys, with appends in between.
  for (let hasMore = true; hasMore;) {
    hasMore = (await compactedLog.compact({ mapBytesMax: 32 * 5 })).hasMore
    await append(1)
  }
  compactedLog.advance(1000)
  await compactedLog.log.roll()
  await compactedLog.compact()
  await append(2)
  compactedLog.advance(1000)
  await compactedLog.log.roll()
  await compactedLog.compact({ mergesSegments: true })
  await compactedLog.log.close()
}

async function runUntil(
  crashPoint: number,
): Promise<{ disk: FakeFileSystem; expected: ExpectedState; operations: string[] }> {
  const disk = new FakeFileSystem()
  const expected: ExpectedState = { model: new CompactedModel(), acknowledgedEnd: 0 }
  const operations: string[] = []
  disk.onMutation = (_number, operation) => operations.push(operation)
  disk.stopAtOperation(crashPoint)
  try {
    await runWorkload(disk, expected)
  } catch (error) {
    if (!disk.stopped) throw error
  }
  return { disk, expected, operations }
}

async function checkRecovery(disk: FakeFileSystem, { model, acknowledgedEnd }: ExpectedState): Promise<void> {
  const compactedLog = await CompactedLog.open(disk, model)
  const { log } = compactedLog
  assert.ok(log.logEndOffset >= acknowledgedEnd, `${log.logEndOffset} < ${acknowledgedEnd}`)
  await compactedLog.check()
  const bytes = await readAll(log)
  for (let timestamp = 1_000; timestamp < 1_000 + log.logEndOffset; timestamp += 13) {
    const hit = await log.offsetForTimestamp(timestamp, log.logEndOffset)
    assert.equal(hit?.offset ?? null, CompactedModel.firstOffsetAt(bytes, timestamp), `first record at ${timestamp}`)
  }
  assert.deepEqual((await verifySegment(COMPACTED_DIRECTORY, { fileSystem: disk })).problems, [])
  assert.deepEqual(
    disk.paths.filter((path) => path.endsWith('.tmp')),
    [],
  )
  // The recovered state is durable, and compaction continues on it.
  const reopened = await CompactedLog.open(disk.crash({ keep: 'none' }), model)
  assert.equal(reopened.log.logEndOffset, log.logEndOffset)
  await reopened.check()
  await reopened.log.roll()
  while ((await reopened.compact()).hasMore);
  assert.equal((await reopened.check()).replacedCount, 0)
  assert.deepEqual([...compactedLog.corruptions, ...reopened.corruptions], [])
}

/** The crash outcomes to test. `killed` is a crash of the process only. */
function crashOutcomes(crashPoint: number, all: boolean): (CrashLoss | 'killed')[] {
  const others: (CrashLoss | 'killed')[] = [
    'killed',
    { keep: 'all' },
    { keep: 'random', seed: crashPoint * 3 },
    { keep: 'torn', bytes: 0.5 },
    { keep: 'sectors', seed: crashPoint },
    { keep: 'random', seed: crashPoint * 3 + 1 },
  ]
  return [{ keep: 'none' }, ...(all ? others : [others[crashPoint % others.length]!])]
}

/** Runs the suite and returns a one-line summary. Throws at the first failed check. */
export async function runCompactionCrashSuite(testsAllOutcomes: boolean): Promise<string> {
  const { operations } = await runUntil(Number.POSITIVE_INFINITY)
  let caseCount = 0
  for (let crashPoint = 1; crashPoint <= operations.length + 1; crashPoint++) {
    const { disk, expected } = await runUntil(crashPoint)
    // A crash before the first append leaves nothing to check.
    if (expected.model.endOffset === 0) continue
    const crashDescription = `${crashPoint}, before "${operations[crashPoint - 1] ?? 'the end'}"`
    for (const loss of crashOutcomes(crashPoint, testsAllOutcomes)) {
      caseCount++
      const crashedDisk = loss === 'killed' ? disk.kill() : disk.crash(loss)
      await checkRecovery(crashedDisk, expected).catch((cause: unknown) => {
        throw new Error(
          `after a stop at ${crashDescription}, ${JSON.stringify(loss)}: ${cause instanceof Error ? cause.stack : cause}`,
          { cause },
        )
      })
    }
  }
  const renameCount = operations.filter((operation) => /rename .*\.log\.tmp/.test(operation)).length
  assert.ok(renameCount > 6, `${renameCount} segments were replaced`)
  assert.ok(
    operations.some((operation) => /^remove .*\.log$/.test(operation)),
    'no segment was merged',
  )
  return `${operations.length} crash points, ${renameCount} replacements, ${caseCount} cases`
}
