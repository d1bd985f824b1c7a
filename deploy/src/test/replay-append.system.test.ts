/** `stratalog replay --append`, and exports of empty ranges, from a cluster and from a backup. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { TemporaryDirectory, until } from '@stratalog/test-support'
import { runCommand } from './run-command.ts'

const BUILT_IN = '_partition,_offset,_timestamp,_key,_headers,_rest'

let broker: Awaited<ReturnType<typeof startTestBroker>>

before(async () => {
  broker = await startTestBroker({
    topics: ['orders', 'typed'].map((name) => ({ name, partitionCount: 1 })),
  })
})
after(() => broker[Symbol.asyncDispose]())

/** Returns standard output followed by standard error. */
async function run(args: readonly string[], expectedStatus = 0, input = '', { bootstrap } = broker): Promise<string> {
  const { status, stdout, stderr } = await runCommand(args, { bootstrap, input })
  assert.equal(status, expectedStatus, stderr)
  return `${stdout}${stderr}`
}

function filesOf(dir: string, topic: string): Buffer[] {
  const partition = join(dir, `topic=${topic}`, 'part=0')
  return readdirSync(partition)
    .sort()
    .map((name) => readFileSync(join(partition, name)))
}

test('one command starts an export and continues it from any source', async () => {
  using directory = new TemporaryDirectory()
  const [out, backup, plan] = [directory.join('out'), directory.join('backup'), directory.join('plan.json')]
  const output = ['--format', 'csv', '--out', out, '--append', '--parallel', '1']
  const append = ['replay', 'orders', '--from', '7d', ...output]
  const produce = (line: string): Promise<string> => run(['produce', 'orders', '--quiet'], 0, `${line}\n`)
  await run([...append, '--dry-run'])
  assert.ok(!existsSync(out))
  assert.match(await run(append), /\.csv has the columns and no rows\nexported in total: 0 records/)

  await produce('{"price":56}')
  assert.match(await run([...append, '--dry-run', '--save-plan', plan]), /1 offset, .* from the end of the export/)
  assert.match(await run(['replay', '--plan', plan, ...output]), /exported in total: 1 record in 1 file/)

  await produce('{"price":"free","note":"new"}')
  await run(['backup', backup])
  const warnings = await run([...append, '--data', backup, '--quiet'])
  assert.match(String(filesOf(out, 'orders')[1]), /,free\n$/)
  assert.match(warnings, /FIELD_WITHOUT_COLUMN: field "note"/)
  assert.deepEqual(
    filesOf(out, 'orders').map((file) => String(file).split('\n')[0]),
    [`${BUILT_IN},price`, `${BUILT_IN},price`],
  )

  await produce('{"price":1}')
  await run(['topic', 'delete-records', 'orders', '--partition', '0', '--before', '3', '--yes'])
  assert.match(await run(append, 1), /deleted before they were exported\nhint: .*--skip-deleted/)
  assert.match(await run([...append, '--skip-deleted'], 6), /INCOMPLETE: .*1 record skipped/)
  assert.match(await run(append), /--from applies to the first run.*\nearlier runs were incomplete/)
  assert.match(await run([...append, '--data', backup], 1), /already ends at 3\nhint: .*--clamp/)
  assert.match(await run(['replay', 'orders', '--from', '1d', ...output], 2), /was started from 7d ago/)
  assert.match(await run(['replay', 'orders', '--append'], 2), /--append requires --out/)
})

test('CSV of a topic without records has the header of its registered schema', async () => {
  using directory = new TemporaryDirectory()
  const schema = JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'long' }] })
  await run(['schema', 'register', 'typed-value'], 0, schema)
  const args = ['replay', 'typed', '--format', 'csv', '--quiet']
  assert.equal(await run(args), `${BUILT_IN},id,_type,_schema_id\n`)
  await run(['backup', directory.join('backup')])
  await run([...args, '--data', directory.join('backup'), '--compress', 'gzip', '--out', directory.join('out')])
  assert.deepEqual(
    filesOf(directory.join('out'), 'typed').map((file) => String(gunzipSync(file))),
    [`${BUILT_IN},id,_type,_schema_id\n`],
  )
})

test('the deletion of trailing control batches is not reported as a loss', async () => {
  using directory = new TemporaryDirectory()
  await using own = await startTestBroker({ settings: { 'retention.check.ms': 100 } })
  await using client = createClient({ bootstrap: own.bootstrap })
  const cli = (args: readonly string[], status = 0, input = ''): Promise<string> => run(args, status, input, own)
  await client.admin.createTopic({ name: 'idle', partitionCount: 1, configs: { 'segment.ms': '1' } })
  const bounds = async () => (await client.admin.listOffsets([{ topic: 'idle', partition: 0, position: 'latest' }]))[0]!
  const [output, plan] = [['--out', directory.join('out'), '--append', '--parallel', '1'], directory.join('plan.json')]
  const expire = async (): Promise<void> => {
    await client.admin.alterTopicConfig('idle', { set: { 'retention.ms': '1' } })
    const logBytes = async () => (await client.admin.describePartitions({ topics: ['idle'] }))[0]!.logBytes
    await until(async () => (await logBytes()) === 0, 'retention has deleted everything')
    await client.admin.alterTopicConfig('idle', { unset: ['retention.ms'] })
  }
  await cli(['produce', 'idle', '--quiet'], 0, 'first\n')
  await cli(['replay', 'idle', ...output])
  await own.stop()
  await own.restart()
  await until(async () => (await bounds()).highWatermark === 2, 'the new leader has written a control batch')
  await cli(['replay', 'idle', ...output, '--dry-run', '--save-plan', plan])
  await cli(['replay', '--plan', plan, ...output])
  await expire()
  await cli(['produce', 'idle', '--quiet'], 0, 'second\n')
  await cli(['replay', 'idle', ...output, '--dry-run', '--save-plan', `${plan}.next`])
  assert.match(await cli(['replay', '--plan', `${plan}.next`, ...output]), /exported in total: 2 records/)

  await cli(['produce', 'idle', '--quiet'], 0, 'lost\n')
  await expire()
  assert.match(await cli(['replay', 'idle', ...output], 1), /offsets 3 to 4 of idle-0 were deleted/)
})
