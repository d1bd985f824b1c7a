/** Partitions whose replicas have all lost their journals, from the report to the operator's acceptance of the loss. */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { decodeLogCheckpoint, readJournalIndex, segmentFileName } from '@stratalog/proto/segment-files'
import { eventually, until } from '@stratalog/test-support'
import { runCommand } from '../run-command.ts'
import { hasJournal, JournalLoad, PARTITION_COUNT, replayed, TOPIC } from './journal-load.ts'
import { ProcessCluster } from './process-cluster.ts'

/** Deletes the journal, and removes from the segments all that it had. The recovery points stay. */
async function loseJournal(dataDir: string): Promise<void> {
  const journal = readFileSync(join(dataDir, 'journal'))
  const { entries } = await readJournalIndex({
    sizeBytes: journal.length,
    read: async (buffer, at) => journal.copy(buffer, 0, at),
  })
  const topics = join(dataDir, 'topics')
  for (const log of readdirSync(topics).map((name) => join(topics, name))) {
    if (!existsSync(join(log, 'log-checkpoint'))) continue
    const { journalToken, scan } = decodeLogCheckpoint(readFileSync(join(log, 'log-checkpoint')))!
    const first = entries.get(journalToken!)?.find(({ baseOffset }) => baseOffset >= scan.offset)
    if (first !== undefined) truncateSync(join(log, segmentFileName(scan.segmentBaseOffset, 'log')), first.position)
  }
  rmSync(join(dataDir, 'journal'))
}

for (const brokerIds of [[1], [1, 2, 3]]) {
  test(`after the journals of brokers ${brokerIds} are lost, one command accepts the loss`, async () => {
    await using cluster = await ProcessCluster.start(brokerIds.length)
    const { bootstrap, client } = cluster
    const run = async (...args: string[]): Promise<[number | null, string]> => {
      const { status, stdout, stderr } = await runCommand(args, { bootstrap })
      return [status, `${stdout}${stderr}`]
    }
    const consume = async (): Promise<string> => (await run('consume', 'quiet', '--group', 'g', '--quiet'))[1]
    const replicationFactor = brokerIds.length
    await client.admin.createTopic({ name: TOPIC, partitionCount: PARTITION_COUNT, replicationFactor })
    await client.admin.createTopic({ name: 'quiet', partitionCount: 3, replicationFactor })
    await cluster.send('quiet', 3)
    const load = new JournalLoad()
    await load.run(bootstrap, async () => {
      await until(() => brokerIds.every((id) => hasJournal(cluster.dataDir(id))), 'the brokers have journals')
      assert.equal((await consume()).match(/.+/g)?.length, 3)
      const count = load.acknowledged.length + 20 * PARTITION_COUNT
      await until(() => load.acknowledged.length > count, 'more writes')
      await Promise.all(brokerIds.map((id) => cluster.broker(id).kill()))
    })
    for (const id of brokerIds) await loseJournal(cluster.dataDir(id))

    const dataDir = cluster.dataDir(1)
    for (const args of [
      ['replay', TOPIC, '--data', dataDir],
      ['replay', TOPIC, '--data', dataDir, '--unsafe-to-log-end'],
      ['sql', `SELECT count(*) FROM ${TOPIC}`, '--data', dataDir],
      ['segment', 'dump', join(dataDir, 'topics', `${TOPIC}-0`)],
      ['segment', 'verify', join(dataDir, 'topics', `${TOPIC}-0`)],
      ['backup', 'verify', dataDir],
    ]) {
      const { status, stdout, stderr } = await runCommand(args)
      assert.notEqual(status, 0, args.join(' '))
      assert.match(`${stdout}${stderr}`, /the journal is missing/)
    }
    const out = join(dataDir, '..', 'remaining')
    const accepting = ['--data', dataDir, '--unsafe-to-log-end', '--skip-corrupt']
    assert.equal((await runCommand(['replay', TOPIC, '--out', out, ...accepting])).status, 6)
    assert.match(readFileSync(join(out, '_INCOMPLETE'), 'utf8'), /the journal is missing/)
    assert.ok(!existsSync(join(out, '_SUCCESS')))
    const remaining = await replayed({ dataDir }, ['--skip-corrupt'])
    assert.ok(remaining.length > 0 && load.missingFrom(remaining).length > 0)
    assert.equal((await runCommand(['sql', `SELECT count(*) FROM ${TOPIC}`, ...accepting])).status, 6)

    await Promise.all(brokerIds.map((id) => cluster.restart(id)))
    await eventually(async () => {
      const [status, output] = await run('cluster', 'health')
      assert.notEqual(status, 0)
      assert.match(output.replaceAll(/\s+/g, ' '), /could not replay its journal.*`stratalog partition recover`/)
      assert.doesNotMatch(output, /[A-Z]\w+-\d+ may lack/)
    })
    assert.doesNotMatch((await run('partition', 'status', TOPIC, '0'))[1], / missing /)
    const [status, output] = await run('partition', 'recover', '--yes')
    assert.equal(status, 0, output)
    assert.match(output, /__consumer_offsets-\d+/)
    await cluster.waitUntilHealthy()
    const served = new Set(await replayed({ bootstrap }))
    assert.ok(remaining.every((record) => served.has(record)))
    await cluster.send('quiet', 3)
    assert.ok((await consume()).match(/.+/g)!.length >= 3)
    await cluster.assertNoRecordLost('quiet')
  })
}

test('a broker keeps a journal that it cannot read, or whose partitions are not mounted', async () => {
  await using cluster = await ProcessCluster.start(1)
  const { client } = cluster
  const dataDir = cluster.dataDir(1)
  await client.admin.createTopic({ name: TOPIC, partitionCount: PARTITION_COUNT })
  const load = new JournalLoad()
  await load.run(cluster.bootstrap, async () => {
    await until(() => hasJournal(dataDir), 'the broker has a journal')
    const count = load.acknowledged.length + 20 * PARTITION_COUNT
    await until(() => load.acknowledged.length > count, 'more writes')
    await cluster.broker(1).kill()
  })
  const whileEmpty = async (name: string, act: () => Promise<void>): Promise<void> => {
    const path = join(dataDir, name)
    renameSync(path, `${path}.away`)
    mkdirSync(path)
    await act()
    rmSync(path, { recursive: true })
    renameSync(`${path}.away`, path)
  }
  const unreadable = { code: 'DATA_DIRECTORY_UNUSABLE', message: /the journal cannot be read/ }
  await whileEmpty('journal', () => assert.rejects(cluster.restart(1), unreadable))
  await whileEmpty('topics', async () => {
    await cluster.restart(1)
    await cluster.broker(1).stop()
  })
  assert.ok(hasJournal(dataDir))
  await cluster.restart(1)
  await cluster.waitUntilHealthy()
  assert.equal(hasJournal(dataDir), false)
  assert.deepEqual(load.missingFrom(await replayed({ bootstrap: cluster.bootstrap })), [])
})
