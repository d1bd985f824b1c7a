import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { connectSchemaRegistry } from '@stratalog/registry/client'
import { startCommand } from '../command-process.ts'
import { avroRecord, Cli, MONEY_PROTO, ORDER_PROTO, RegistryProxy } from './fixtures.ts'

const GUID = '01234567-89ab-cdef-0123-456789abcdef'
const sourceBroker = await startTestBroker()
after(() => sourceBroker[Symbol.asyncDispose]())
const source = new Cli(sourceBroker.bootstrap)
const IMPORT = `schema import --from ${source.registryUrl}`

const registry = connectSchemaRegistry(source.registryUrl)
await registry.setMode(null, 'IMPORT')
const metadata = { properties: { owner: 'shop' } }
await registry.register('a', { schema: avroRecord('A'), id: 1, version: 2, guid: GUID, metadata })
await registry.register('a', { schema: avroRecord('Incompatible'), id: 2, version: 5 })
await registry.register('z-money', { schemaType: 'PROTOBUF', schema: MONEY_PROTO, id: 40 })
await registry.setMode(null, 'READWRITE')
await source.text('schema register order --reference money.proto=z-money:1', ORDER_PROTO)
await registry.deleteVersion('a', 2)
await registry.deleteSubject('order')
await registry.deleteSubject('z-money')
await registry.setConfig(null, { compatibilityLevel: 'FULL' })
await registry.setConfig('a', { compatibilityLevel: 'NONE', normalize: true, validateNewSchemas: false })
await registry.setMode('a', 'READONLY')

async function contentOf({ registryUrl }: Cli): Promise<unknown[]> {
  const paths = ['schemas?deleted=true', 'config', 'mode']
  for (const subject of ['a', 'order', 'z-money']) paths.push(`config/${subject}`, `mode/${subject}`)
  return await Promise.all(paths.map(async (path) => await (await fetch(`${registryUrl}/${path}`)).json()))
}

test('an import copies everything, and a second run adds what is new, even to a read-only copy', async () => {
  await using broker = await startTestBroker()
  const cli = new Cli(broker.bootstrap)
  const empty = await contentOf(cli)
  assert.match(await cli.text(`${IMPORT} --dry-run`), /would import 4 versions; 0 already present\n$/)
  assert.deepEqual(await contentOf(cli), empty)
  await registry.setMode(null, 'READONLY_OVERRIDE')
  await cli.text(IMPORT)
  assert.deepEqual(await contentOf(cli), await contentOf(source))
  assert.deepEqual((await cli.json(IMPORT)).changes, [])
  await registry.setMode(null, 'READWRITE')
  await registry.register('later', { schema: '"int"' })
  assert.equal((await cli.json(IMPORT)).importedCount, 1)
  assert.deepEqual(await contentOf(cli), await contentOf(source))
})

test('conflicts with ids and versions are listed before anything is written', async () => {
  await using broker = await startTestBroker()
  const cli = new Cli(broker.bootstrap)
  await cli.text('schema register order', '"string"')
  const before = await contentOf(cli)
  const output = await cli.fails(IMPORT, '', 4, /nothing was imported, because of 2 conflicts/)
  assert.match(output, /version 1 of order has id 1 instead of 41\n.*id 1 \(version 2 of a\) has another schema/)
  assert.deepEqual(await contentOf(cli), before)
  assert.equal((await cli.json('schema register next', '"long"')).id, 2)
})

test('what cannot be carried over is reported, and the ids of omitted schemas stay reserved', async () => {
  await using broker = await startTestBroker()
  const cli = new Cli(broker.bootstrap)
  using proxy = await RegistryProxy.start(source.registryUrl)
  const additions: Record<string, object> = {
    'GET /config/a': { alias: 'b', validateFields: false, defaultRuleSet: {} },
    'GET /subjects/a/versions/5?deleted=true': { ruleSet: { domainRules: [{ name: 'encrypt' }] } },
    'GET /subjects/z-money/versions/1?deleted=true': { schema: 'message {', id: 500 },
  }
  proxy.intercept = async (request, forward) => {
    if (request.startsWith('GET /subjects?')) return [200, ['a', ':.eu:a', 'order', 'z-money']]
    return request in additions ? [200, { ...((await forward())[1] as object), ...additions[request] }] : undefined
  }
  const report = JSON.parse(await cli.fails(`schema import --from ${proxy.url} --json`, '', 6, /INCOMPLETE/))
  const reasons = report.omissions.map(({ subject, reason }: Record<string, string>) => `${subject}: ${reason}`)
  assert.match(
    reasons.join('\n'),
    /^a: its setting alias .*\na: its rule set .*\nz-money: invalid schema.*\norder: it references .*\n:\.eu:a: contexts .*$/,
  )
  assert.equal(report.importedCount, 2)
  assert.equal((await cli.json('schema register next', '"long"')).id, 501)
})

test('another registry rejects registrations during an import, and leaves import mode after a failure or Ctrl-C', async () => {
  await using broker = await startTestBroker()
  const cli = new Cli(broker.bootstrap)
  using proxy = await RegistryProxy.start(cli.registryUrl)
  const args = `${IMPORT} --schema-registry ${proxy.url}`
  const modes = (): Promise<string[]> => Promise.all(['schema mode', 'schema mode a'].map((each) => cli.text(each)))
  const before = await modes()
  proxy.intercept = (request) => (request.startsWith('POST') ? [403, { message: 'denied' }] : undefined)
  await cli.fails(args, '', 1, /import failed after 0 of \d+ changes: .*denied/)
  assert.deepEqual(await modes(), before)

  const child = startCommand(args.split(' '))
  let concurrentError = ''
  proxy.intercept = async (request) => {
    if (!request.startsWith('POST') || child.killed) return undefined
    child.kill('SIGINT')
    concurrentError = (await cli.run('schema register other', '"long"')).stderr
    return undefined
  }
  assert.deepEqual(await once(child, 'exit'), [130, null])
  assert.match(concurrentError, /import mode/)
  assert.deepEqual(await modes(), before)

  await cli.text(args)
  assert.deepEqual(await contentOf(cli), await contentOf(source))
})
