/** Tests which processes a host runs, and how their metrics are combined. */
import assert from 'node:assert/strict'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { loadConfig, processCountOf } from '@stratalog/broker'
import { temporaryDirectory } from '@stratalog/test-support'
import { planHost } from './host-plan.ts'
import { mergeMetrics } from './run-host.ts'

const GIB = 1024 ** 3

function plan(flags: Record<string, string | number>): ReturnType<typeof planHost> {
  return planHost(loadConfig({ flags: { 'memory.limit.bytes': 8 * GIB, ...flags } }))
}

function createBroker(dataDir: string, brokerId: number, files: readonly string[] = ['metadata/0.log']): void {
  mkdirSync(join(dataDir, 'metadata'), { recursive: true })
  writeFileSync(join(dataDir, 'meta.properties'), `version=1\nbroker.id=${brokerId}\ndirectory.id=d\n`)
  for (const name of files) writeFileSync(join(dataDir, name), 'x')
}

test('processes get ids, ports, disks and shares', async (t) => {
  const [a, b] = [temporaryDirectory(t), temporaryDirectory(t)]
  const addresses = { listen: '[::]:9400', advertised: 'a:19400', listeners: 'out=0.0.0.0:9092@gateway:0' }
  const flags = { 'broker.id': 2, 'broker.processes': 3, 'data.dir': a, 'data.extra.dirs': b, ...addresses }
  const processes = (await plan(flags))!
  assert.deepEqual(
    processes.map(({ dataDir, settings }) => [dataDir, settings['disk.broker.count']]),
    [
      [a, '2'],
      [b, '1'],
      [join(a, 'process-2002'), '2'],
    ],
  )
  assert.deepEqual(processes[2]!.settings, {
    'broker.id': '2002',
    listen: '[::]:9402',
    advertised: 'a:19402',
    listeners: 'out=0.0.0.0:9094@gateway:0',
    'peer.listen': '127.0.0.1:9502',
    join: '127.0.0.1:9500',
    'host.broker.count': '3',
    'disk.broker.count': '2',
    'broker.processes': '1',
    'data.extra.dirs': '',
  })
})

test('a process stays on its disk, and runs until it is decommissioned', async (t) => {
  const [a, b] = [temporaryDirectory(t), temporaryDirectory(t)]
  createBroker(a, 1)
  assert.equal(await plan({ 'data.dir': a }), null)
  createBroker(join(a, 'process-1001'), 1001)
  const grown = await plan({ 'data.dir': a, 'data.extra.dirs': b, 'broker.processes': 3 })
  assert.deepEqual(
    grown!.map(({ dataDir }) => dataDir),
    [a, join(a, 'process-1001'), b],
  )
  assert.deepEqual(
    (await plan({ 'data.dir': a }))!.map(({ isSurplus }) => isSurplus),
    [false, true],
  )
  createBroker(b, 1001)
  await assert.rejects(plan({ 'data.dir': a, 'data.extra.dirs': b, 'broker.processes': 2 }), /1001 is in both/)
  createBroker(join(a, 'process-1001'), 1001, ['fenced'])
  assert.equal(await plan({ 'data.dir': a }), null)
})

test('a failed first start, and a failed or empty disk, leave the layout as it is', async (t) => {
  const [a, b] = [temporaryDirectory(t), temporaryDirectory(t)]
  const directoriesOf = async (first: string, second: string, count: number): Promise<string[]> => {
    const processes = await plan({ 'data.dir': first, 'data.extra.dirs': second, 'broker.processes': count })
    return processes!.map(({ dataDir }) => dataDir)
  }
  createBroker(a, 1)
  createBroker(join(a, 'process-1001'), 1001, [])
  assert.equal(await plan({ 'data.dir': a }), null)
  createBroker(b, 1001)
  assert.deepEqual(await directoriesOf(a, b, 2), [a, b])
  const failed = join(b, 'meta.properties')
  assert.deepEqual((await directoriesOf(a, failed, 4)).slice(2), [failed, join(failed, 'process-3001')])
  await assert.rejects(directoriesOf(temporaryDirectory(t), b, 2), /would start a new cluster/)
  const empty = { 'data.dir': temporaryDirectory(t), 'data.extra.dirs': b, 'broker.processes': 2 }
  await assert.rejects(plan({ ...empty, controllers: '1@127.0.0.1:9500' }), /would start a new cluster/)
  symlinkSync(a, join(b, 'link'))
  await assert.rejects(directoriesOf(a, join(b, 'link'), 2), /is given twice/)
})

test('settings that several processes cannot follow are rejected', async (t) => {
  const common = { 'data.dir': temporaryDirectory(t), 'broker.processes': 2 }
  const cases: readonly (readonly [Record<string, string | number>, RegExp])[] = [
    [{ 'broker.id': 1000 }, /broker.id must be below 1000/],
    [{ controllers: '1@a:9500,1001@a:9501,2@b:9500' }, /controllers lists 1001/],
    [{ 'peer.listen': '0.0.0.0:9401' }, /listen needs the ports from 9400 to 9401, which include that of peer.listen/],
    [{ advertised: 'a:65535' }, /advertised needs the ports from 65535 to 65536/],
    [{ 'data.extra.dirs': '/b,/c' }, /3 data directories need at least as many processes/],
    [{ 'data.extra.dirs': common['data.dir'] }, /is given twice/],
    [{ 'memory.limit.bytes': GIB - 1 }, /2 processes need 1073741824 bytes/],
    [{ 'broker.processes': 65 }, /1 to 64, or auto/],
  ]
  for (const [flags, message] of cases) await assert.rejects(async () => plan({ ...common, ...flags }), message)
})

test('auto follows the cores, the memory and the disks', () => {
  const { settings } = loadConfig({ flags: { 'broker.processes': 'auto' } })
  const countOf = (coreCount: number, gib: number, diskCount: number): number =>
    processCountOf(settings, { coreCount, memoryBytes: gib * GIB, diskCount })
  assert.deepEqual([countOf(16, 64, 1), countOf(16, 3, 1), countOf(1, 0.25, 1), countOf(2, 8, 3)], [8, 3, 1, 3])
})

test('each metric has one description, and its samples of all brokers', () => {
  const text =
    '# HELP a A\n# TYPE a gauge\na 1\n\n# HELP b B\n# TYPE b gauge\nb{x="broker=\\"",broker="7"} 1\nb{x="y"} 2\n# EOF\n'
  const samplesOf = (id: number): string => `b{x="broker=\\"",broker="7"} 1\nb{broker="${id}",x="y"} 2\n`
  assert.equal(
    mergeMetrics([1, 2].map((brokerId) => ({ brokerId, text }))),
    `# HELP a A\n# TYPE a gauge\na{broker="1"} 1\na{broker="2"} 1\n# HELP b B\n# TYPE b gauge\n${samplesOf(1)}${samplesOf(2)}# EOF\n`,
  )
})
