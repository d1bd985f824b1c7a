/** Replays of a data directory whose newest records are only in the journal, as after a power loss. */
import assert from 'node:assert/strict'
import { readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { encodeJournalFrame, encodeJournalHeader, JOURNAL_BLOCK_BYTES } from '@stratalog/proto/segment-files'
import { directorySource, planReplay, type ReplaySource } from '../../index.ts'
import { LogDirectoryBuilder, type ModelRecord } from './log-directory-builder.ts'
import { readAll } from './replay-reading.ts'
import { checkpoint, TOPICS } from './simple-directory.ts'

const [ID, TOKEN] = ['01'.repeat(8), '02'.repeat(8)]

/** Three segments of two batches. The files have only the first batch, and the journal has a frame for each other. */
async function afterPowerLoss(): Promise<LogDirectoryBuilder> {
  const log = await LogDirectoryBuilder.create()
  for (let index = 0; index < 6; index++) {
    if (index % 2 === 0) log.roll()
    log.appendNumbers(10)
  }
  await log.finish()
  const frames: Buffer[] = []
  for (const { path, position, sizeBytes } of log.batches.slice(1)) {
    const batches = [(await readFile(path)).subarray(position, position + sizeBytes)]
    const block = Buffer.alloc(JOURNAL_BLOCK_BYTES)
    const header = { start: frames.length * block.length, liveStart: 0, sizeBytes: block.length }
    frames.push(encodeJournalFrame(block, ID, header, [{ token: TOKEN, position, batches, sizeBytes }]))
  }
  const header = encodeJournalHeader({ id: ID, capacityBytes: frames.length * JOURNAL_BLOCK_BYTES })
  await writeFile(join(log.dataDir, 'journal'), [header, ...frames])
  await writeFile(join(log.directory, 'log-checkpoint'), checkpoint({ journalToken: TOKEN }))
  await truncate(log.batches[1]!.path, log.batches[1]!.position)
  await rm(log.batches[2]!.path)
  await truncate(log.batches[4]!.path, 0)
  return log
}

async function recordsOf(source: ReplaySource): Promise<ModelRecord[]> {
  return (await readAll(source, await planReplay(source, { ...TOPICS, splits: 3 }))).records
}

test('entries complete several segments, also one without a file', async () => {
  await using log = await afterPowerLoss()
  for (const unsafeToLogEnd of [false, true])
    assert.deepEqual(await recordsOf(directorySource(log.dataDir, { unsafeToLogEnd })), log.records)
})

const LOSSES: Readonly<Record<string, (log: LogDirectoryBuilder) => Promise<void>>> = {
  async 'missing journal'({ dataDir }) {
    await writeFile(join(dataDir, 'replay-required'), 'a0\n')
    await rm(join(dataDir, 'journal'))
  },
  'short journal': ({ dataDir }) => truncate(join(dataDir, 'journal'), 2 * JOURNAL_BLOCK_BYTES),
  'missing checkpoint': ({ directory }) => rm(join(directory, 'log-checkpoint')),
}

for (const [name, lose] of Object.entries(LOSSES)) {
  test(`a replay fails after a ${name}`, async () => {
    await using log = await afterPowerLoss()
    await lose(log)
    const planned = planReplay(directorySource(log.dataDir), TOPICS)
    await assert.rejects(planned, { code: 'CORRUPT_MESSAGE', message: /journal.*newest records of t-0 may be lost/ })
  })
}
