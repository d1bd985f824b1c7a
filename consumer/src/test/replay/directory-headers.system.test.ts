/** A corrupt batch header is never taken for the end of a segment file. */
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { RECORD_BATCH_OVERHEAD_BYTES } from '@stratalog/proto/records'
import { directorySource, planReplay } from '../../index.ts'
import { LogDirectoryBuilder } from './log-directory-builder.ts'
import { readAll } from './replay-reading.ts'
import { TOPICS } from './simple-directory.ts'

const EPOCH_BYTES = { first: 12, last: 15 }

/** Calls `check` with a bit flipped in each header byte of the second of four batches, which has offsets 10 to 19. */
async function withEachFlip(
  committedEnd: number | null,
  check: (dataDir: string, where: string) => Promise<void>,
): Promise<void> {
  await using directory = await LogDirectoryBuilder.create()
  for (let index = 0; index < 4; index++) directory.appendNumbers(10)
  await directory.finish(committedEnd)
  const { path, position } = directory.batches[1]!
  const original = await readFile(path)
  for (let byte = 0; byte < RECORD_BATCH_OVERHEAD_BYTES; byte++) {
    // A wrong epoch costs no records: see directory-corruption.system.test.ts.
    if (byte >= EPOCH_BYTES.first && byte <= EPOCH_BYTES.last) continue
    const bytes = Buffer.from(original)
    bytes[position + byte]! ^= 4
    await writeFile(path, bytes)
    await check(directory.dataDir, `byte ${byte}`)
  }
}

test('reading to the end of the log reports a corrupt header, or skips only its batch', async () => {
  await withEachFlip(null, async (dataDir, where) => {
    const source = directorySource(dataDir, { unsafeToLogEnd: true })
    const manifest = await planReplay(source, { ...TOPICS, splits: 1 })
    await assert.rejects(readAll(source, manifest), { code: 'CORRUPT_MESSAGE' }, where)
    const { records } = await readAll(source, manifest, { skipCorrupt: true })
    assert.equal(records.length, 30, where)
  })
})

test('a search by time skips a corrupt header, or stops in its batch if that may contain the timestamp', async () => {
  await withEachFlip(40, async (dataDir, where) => {
    const queries = [5, 15, 25, 50].map((seconds) => ({ topic: 't', partition: 0, timestampMs: seconds * 1000 }))
    assert.deepEqual(await directorySource(dataDir).offsetsForTime(queries), [5, 11, 25, null], where)
  })
})
