/** Copies of a log notice that its broker was restored from a snapshot, although offsets and leader epochs repeat. */
import assert from 'node:assert/strict'
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { encodeBackupManifest } from '@stratalog/bucket'
import { createProducer } from '@stratalog/producer'
import { runCommand } from '../run-command.ts'
import { idsAt, TableFixture } from '../table-commands/table-fixture.ts'
import { readManifest } from './test-storage.ts'

/** The ids that each topic gets after the snapshot, and after its restore. Null stands for an aborted record. */
const HISTORIES = {
  longer: { lost: [2, 3], added: [4, 5, 6] },
  equal: { lost: [2, 3], added: [4, 5] },
  shorter: { lost: [2, 3, 4], added: [5] },
  aborted: { lost: [2], added: [null, 3] },
  intact: { lost: [], added: [2] },
} as const

const CHECKPOINT = '_checkpoint.ndjson'

let site: TableFixture
const pathOf = (kind: string, topic: string): string => site.directory.join(`${kind}-${topic}`)
const backupOf = (topic: string, kind = 'backup'): string => `backup ${pathOf(kind, topic)} --topic ${topic}`
const appendOf = (topic: string): string => `replay ${topic} --out ${pathOf('export', topic)} --append --parallel 1`

async function write(topic: string, ids: readonly (number | null)[]): Promise<void> {
  for (const id of ids) {
    if (id !== null) await site.produce(topic, id)
    else await abortRecord(topic)
  }
}

async function abortRecord(topic: string): Promise<void> {
  await using producer = createProducer(site.client)
  const aborting = producer.transaction(async (transaction) => {
    await transaction.send({ topic, value: '{"id":0}' })
    throw new Error('aborted')
  })
  await assert.rejects(aborting, /aborted/)
}

/** Copies a backup as release 0.3.0 would have written it. */
async function copyWithoutTrails(topic: string): Promise<void> {
  cpSync(pathOf('backup', topic), pathOf('earlier', topic), { recursive: true })
  const manifest = await readManifest(pathOf('earlier', topic))
  for (const partition of manifest.topics[0]!.partitions) delete partition.trail
  writeFileSync(`${pathOf('earlier', topic)}/backup.json`, encodeBackupManifest(manifest))
}

/** Writes batches that are large enough for a split each. */
async function writeLarge(topic: string, character: string): Promise<void> {
  const records = [{ value: character.repeat(10_000) }]
  for (let count = 0; count < 3; count++) await site.client.admin.produceRecords({ topic, partition: 0, records })
}

/** Leaves an export as if it had been killed before its last split. */
async function exportAllButLastSplit(topic: string): Promise<void> {
  const directory = pathOf('interrupted', topic)
  await site.run(`replay ${topic} --out ${directory} --split-size 1 --parallel 1`)
  for (const name of ['_SUCCESS', '_summary.json']) rmSync(`${directory}/${name}`)
  const path = `${directory}/${CHECKPOINT}`
  writeFileSync(path, readFileSync(path, 'utf8').replace(/.*\n$/, ''))
}

before(async () => {
  site = await TableFixture.start({}, {})
  const { broker, directory } = site
  for (const topic of Object.keys(HISTORIES)) {
    await site.createTopic(topic)
    await write(topic, [1])
  }
  await site.client.admin.createTopic({ name: 'large', partitionCount: 1 })
  await broker.stop()
  cpSync(broker.dataDir, directory.join('snapshot'), { recursive: true })
  await broker.restart()
  for (const [topic, { lost }] of Object.entries(HISTORIES)) {
    await write(topic, lost)
    await site.run(backupOf(topic))
    await copyWithoutTrails(topic)
  }
  for (const topic of ['longer', 'intact']) await site.run(appendOf(topic))
  await writeLarge('large', 'a')
  await exportAllButLastSplit('large')
  await site.write(...Object.keys(HISTORIES))
  await broker.stop()
  rmSync(broker.dataDir, { recursive: true })
  cpSync(directory.join('snapshot'), broker.dataDir, { recursive: true })
  await broker.restart()
  for (const [topic, { added }] of Object.entries(HISTORIES)) await write(topic, added)
})
after(() => site?.[Symbol.asyncDispose]())

test('a backup is not continued, also if an earlier release wrote it', async () => {
  for (const [topic, { lost }] of Object.entries(HISTORIES)) {
    for (const kind of ['backup', 'earlier']) {
      const manifestText = (): string => readFileSync(`${pathOf(kind, topic)}/backup.json`, 'utf8')
      const saved = manifestText()
      const output = await site.run(backupOf(topic, kind), lost.length === 0 ? 0 : 6)
      if (lost.length === 0) continue
      assert.match(output, /BACKUP_MISMATCH/)
      assert.equal(manifestText(), saved)
    }
  }
})

test('an export is not appended to, from the cluster or from a new backup', async () => {
  await site.run(backupOf('longer', 'new'))
  for (const flags of ['', ' --dry-run', ` --data ${pathOf('new', 'longer')}`]) {
    assert.match(await site.run(appendOf('longer') + flags, 1), /the log of longer-0 differs at offset 2/)
  }
  await site.run(appendOf('intact'))
})

test('an interrupted export is not resumed', async () => {
  await writeLarge('large', 'b')
  const output = await site.run(`replay large --out ${pathOf('interrupted', 'large')} --split-size 1 --resume`, 1)
  assert.match(output, /the log of large-0 differs at offset/)
})

test('a query has the rows of the table and all new records', async () => {
  const query = ['sql', 'select id from longer order by id', '--output', 'jsonl']
  const { stdout, stderr } = await runCommand(query, { bootstrap: site.broker.bootstrap })
  assert.equal(String(stdout).match(/\d/g)?.join(), '1,2,3,4,5,6', stderr)
  assert.match(stderr, /OFFSETS_REUSED/)
})

test('a table records a gap, and has each record once', async () => {
  const gaps = await site.write(...Object.keys(HISTORIES))
  assert.deepEqual(
    gaps.map(({ cause, startOffset }) => [cause, startOffset]),
    Array.from({ length: 4 }, () => ['truncated', 1]),
  )
  assert.deepEqual(await site.write(...Object.keys(HISTORIES)), [])
  for (const [topic, { lost, added }] of Object.entries(HISTORIES)) {
    const expected = [1, ...lost, ...added].filter((id) => id !== null)
    assert.deepEqual((await idsAt(site.directory.join(topic))).toSorted(), expected, topic)
  }
})
