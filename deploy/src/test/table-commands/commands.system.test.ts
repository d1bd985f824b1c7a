/** The subcommands of `stratalog table`, and what those of `stratalog topic` report about tables. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { after, suite, test } from 'node:test'
import { eventually } from '@stratalog/test-support'
import { BackgroundWriter, idsAt, TableFixture } from './table-fixture.ts'

const cluster = await TableFixture.start()
const { admin } = cluster.client
after(() => cluster[Symbol.asyncDispose]())

/** Brokers cache a table's metadata for a second. */
function assertPrints(args: string, pattern: RegExp): Promise<string> {
  return eventually(async () => {
    const text = await cluster.run(args)
    assert.match(text, pattern)
    return text
  })
}

test('without tables, the commands show how to create one', async () => {
  await admin.createTopic({ name: 'plain' })
  assert.match(await cluster.run('table list'), /^TOPIC .*\nhint: .*--set table\.location=/)
  assert.deepEqual(JSON.parse(await cluster.run('table list --json')), [])
  assert.match(await cluster.run('table run --once'), /warning: NO_TABLES/)
  assert.match(await cluster.run('table describe plain', 3), /TABLE_NOT_FOUND/)
  assert.match(await cluster.run('table run plain --once', 3), /TABLE_NOT_FOUND/)
  assert.doesNotMatch(await cluster.run('topic describe plain'), /^table:/m)
})

suite('with tables', { concurrency: true }, () => {
  test('a relative location is rejected with its absolute path', async () => {
    for (const [command, location, path] of [
      ['alter plain', './lake/{topic}', resolve('lake/{topic}')],
      ['create new', '~/lake', join(homedir(), 'lake')],
    ]) {
      const text = await cluster.run(`topic ${command} --set table.location=${location}`, 2)
      assert.ok(text.replaceAll("'", '').includes(`hint: Use --set table.location=${path},`), text)
    }
    assert.doesNotMatch(await cluster.run('topic alter plain --set table.location=gs://lake', 2), /Use --set/)
  })

  test('setting a location warns only if no writer takes the table', async () => {
    const create = (name: string) =>
      cluster.run(`topic create ${name} --set table.location=${cluster.directory.join(name)}`)
    const heartbeats = setInterval(() => void admin.tables.heartbeat({ writerName: 'w', topics: ['taken'] }), 200)
    const [taken, alone] = await Promise.all([create('taken'), create('alone')]).finally(() =>
      clearInterval(heartbeats),
    )
    assert.doesNotMatch(taken, /warning/)
    assert.match(alone, /NO_TABLE_WRITER.*\nhint: start a writer with `stratalog table run`/)
  })

  test('list and describe follow a table from its creation, and it outlives its topic', async () => {
    const location = await cluster.createTopic('orders', { 'table.fields': 'id:int64' })
    await cluster.run('produce orders', 0, '{"id":1}\n{"id":2}\n{"id":"three"}\n')
    const pending = await assertPrints('table describe orders', /^lag: +3 records$/m)
    assert.match(pending, /^state: +pending\nwriter: +none$.*^hint: .*start a writer/ms)
    assert.match(await cluster.run('table run orders --once --parallel 1'), /committed version \d+ with 3 new rows/)
    await assertPrints('table list', /^orders +current +0 ms +0 +3 +1 +[\d.]+ KiB +none +append +\//m)
    assert.match(
      await cluster.run('table describe orders'),
      /^rows: +3$.*^mismatched rows: +1 .*^id +long$.*^ +0 +0 +3 +3 +0$/ms,
    )
    const { state, error, contents } = JSON.parse(await cluster.run('table describe orders --json'))
    assert.deepEqual([state, error, contents.rowCount, contents.snapshotCount], ['current', null, 3, 1])
    assert.match(await cluster.run('topic describe orders'), /^table: +current, 3 rows, at \//m)
    assert.equal(JSON.parse(await cluster.run('topic describe orders --output json'))[0].table.location, location)
    assert.equal(await cluster.run('completion words -- table describe o'), 'orders\n')
    assert.equal(await cluster.run('completion words -- table adopt pl'), '')
    assert.ok((await cluster.run('topic delete orders --yes')).includes(`its table at ${location} is kept`))
    assert.equal((await idsAt(location)).length, 3)
  })

  test('the writer warns of a misspelled field in table.fields', async () => {
    await cluster.createTopic('prices', { 'table.fields': 'prise:double' })
    await cluster.run('produce prices', 0, '{"price":56}\n')
    const output = await cluster.run('table run prices --once --parallel 1')
    assert.match(output, /FIELD_NOT_FOUND.*"prise" of table.fields; did you mean "price"/)
  })

  test('a re-created topic fails until it adopts the table', async () => {
    const location = await cluster.createTopic('events')
    await cluster.produce('events', 1, 2)
    assert.match(await cluster.run('table adopt events --from start', 3), /there is no table at/)
    await cluster.write('events')
    await admin.deleteTopic('events')
    await cluster.createTopic('events')
    await cluster.produce('events', 3)
    assert.match(await cluster.run('table run events --once', 1), /TABLE_MISMATCH.*re-created.*\nhint: .*table adopt/)
    await assertPrints('table describe events', /^state: +failed$.*^error: +TABLE_MISMATCH.*^hint: .*adopt/ms)
    assert.match(await cluster.run('table adopt events', 2), /--from/)
    assert.match(await cluster.run('table adopt events --from start'), /now continues with topic events/)
    await cluster.write('events')
    assert.deepEqual(await idsAt(location), [1, 2, 3])
    assert.match(await cluster.run('table adopt events --from start', 1), /already belongs/)
  })

  test('describe shows gaps, and the error of a running writer', async () => {
    await cluster.createTopic('trimmed')
    await cluster.produce('trimmed', 1)
    await cluster.write('trimmed')
    await cluster.produce('trimmed', 2, 3, 4)
    await admin.deleteRecords({ topic: 'trimmed', partition: 0, beforeOffset: 3 })
    assert.match(await cluster.run('table run trimmed --once --json', 6), /"code":"TABLE_GAP"/)
    await assertPrints('table describe trimmed', /^missed offsets: +2 .*^deleted +0 +1 +3 /ms)

    writeFileSync(cluster.directory.join('file'), '')
    await cluster.createTopic('blocked', { 'table.location': cluster.directory.join('file', 'table') })
    await using _writer = new BackgroundWriter(cluster.client, { topics: ['blocked'], name: 'lake-1' })
    await assertPrints('table describe blocked', /^state: +failed\nwriter: +lake-1$.*^error: .*ENOTDIR/ms)
  })
})
