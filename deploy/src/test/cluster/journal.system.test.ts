/** A data directory whose newest records are only in the journal, as after a power loss. */
import assert from 'node:assert/strict'
import { closeSync, cpSync, existsSync, openSync, readFileSync, rmSync, truncateSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { createLogger, startTestBroker } from '@stratalog/broker/testing'
import {
  decodeLogCheckpoint,
  type JournalIndex,
  readJournalIndex,
  segmentFileName,
} from '@stratalog/proto/segment-files'
import { eventually, TemporaryDirectory, until } from '@stratalog/test-support'
import { runCommand } from '../run-command.ts'
import { hasJournal, JournalLoad, PARTITION_COUNT, replayed, TOPIC } from './journal-load.ts'
import { ProcessCluster } from './process-cluster.ts'

const directory = new TemporaryDirectory()
const crashed = directory.join('crashed')
const load = new JournalLoad()
let index: JournalIndex

function copyOfCrashed(name: string): string {
  cpSync(crashed, directory.join(name), { recursive: true })
  return directory.join(name)
}

/** Removes from the segments all that the journal has. */
async function loseUnsyncedWrites(dataDir: string): Promise<void> {
  const journal = readFileSync(join(dataDir, 'journal'))
  index = await readJournalIndex({ sizeBytes: journal.length, read: async (buffer, at) => journal.copy(buffer, 0, at) })
  for (let partition = 0; partition < PARTITION_COUNT; partition++) {
    const log = join(dataDir, 'topics', `${TOPIC}-${partition}`)
    const { journalToken, scan } = decodeLogCheckpoint(readFileSync(join(log, 'log-checkpoint')))!
    const [first] = index.entries.get(journalToken!) ?? []
    if (first !== undefined) truncateSync(join(log, segmentFileName(scan.segmentBaseOffset, 'log')), first.position)
  }
}

before(async () => {
  await using cluster = await ProcessCluster.start(1)
  await cluster.client.admin.createTopic({ name: TOPIC, partitionCount: PARTITION_COUNT })
  await cluster.client.admin.createTopic({ name: 'quiet', partitionCount: 3 })
  await cluster.send('quiet', 3)
  const dataDir = cluster.dataDir(1)
  assert.match(readFileSync(join(dataDir, 'meta.properties'), 'utf8'), /^version=1$/m)
  await load.run(cluster.bootstrap, async () => {
    await cluster.until(async () => hasJournal(dataDir), 'the broker has created no journal')
    const count = load.acknowledged.length + 50 * PARTITION_COUNT
    await until(() => load.acknowledged.length > count, 'more writes')
    const committedPath = join(dataDir, 'committed-offset-checkpoint')
    await until(() => existsSync(committedPath), 'committed offsets are listed')
    const readCommitted = (): string => readFileSync(committedPath, 'utf8')
    const committed = readCommitted()
    await until(() => readCommitted() !== committed, 'journaled records are listed as committed')
    await cluster.broker(1).kill()
  })
  cpSync(dataDir, crashed, { recursive: true })
  await loseUnsyncedWrites(crashed)
})

after(() => directory[Symbol.dispose]())

test('earlier releases refuse a directory that may have a journal', () => {
  assert.match(readFileSync(join(crashed, 'meta.properties'), 'utf8'), /^version=3$/m)
})

test('offline commands see the records that the broker then recovers', async () => {
  assert.ok(index.entries.size > 0)
  const offline = await replayed({ dataDir: crashed })
  assert.deepEqual(load.missingFrom(offline), [])
  for (const args of [
    ['backup', 'verify', crashed],
    ['segment', 'verify', join(crashed, 'topics', `${TOPIC}-0`)],
  ]) {
    const { status, stdout, stderr } = await runCommand(args)
    assert.equal(status, 0, `${stdout}${stderr}`)
  }
  await using broker = await startTestBroker({ dataDir: copyOfCrashed('recovered') })
  assert.equal(hasJournal(broker.dataDir), false)
  await eventually(async () => assert.deepEqual(await replayed({ bootstrap: broker.bootstrap }), offline))
})

test('backup verify rejects a copy whose journal is short or missing', async () => {
  const dataDir = copyOfCrashed('incomplete')
  const verify = async (): Promise<string> => {
    const { status, stdout, stderr } = await runCommand(['backup', 'verify', dataDir])
    assert.equal(status, 6)
    return `${stdout}${stderr}`
  }
  truncateSync(join(dataDir, 'journal'), 64 * 1024 * 1024)
  assert.match(await verify(), /the journal is corrupt/)
  rmSync(join(dataDir, 'journal'))
  assert.match(await verify(), /the journal is missing/)
})

test('a corrupt journal is reported, and its replicas are served once the loss is accepted', async () => {
  const dataDir = copyOfCrashed('corrupt')
  const [first] = [...index.entries.values()].flat().sort((left, right) => left.journalPosition - right.journalPosition)
  const file = openSync(join(dataDir, 'journal'), 'r+')
  writeSync(file, 'corrupt', first!.journalPosition)
  closeSync(file)
  const destination = directory.join('corrupt.log')
  const logger = createLogger({ level: 'warn', brokerId: 1, destination })
  await using broker = await startTestBroker({ dataDir, dependencies: { logger } })
  const recovery = await runCommand(['partition', 'recover', '--yes'], { bootstrap: broker.bootstrap })
  assert.match(String(recovery.stdout), /quiet-0.*The recovery is complete/s)
  const { stdout } = await runCommand(['replay', 'quiet', '--parallel', '1'], { bootstrap: broker.bootstrap })
  assert.equal(String(stdout).match(/.+/g)?.length, 3)
  await eventually(async () =>
    assert.match(
      readFileSync(destination, 'utf8'),
      /the journal is missing or corrupt.*must catch up before its vote counts/s,
    ),
  )
})
