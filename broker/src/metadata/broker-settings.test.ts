import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import type { CommandOf, DecisionContext } from '../controller/commands.ts'
import { decideOnce } from '../controller/decide.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'
import { replay } from './apply-records.ts'
import { decodeMetadataRecord, encodeMetadataRecord } from './metadata-codec.ts'
import { EMPTY_IMAGE, type MetadataImage } from './metadata-image.ts'
import type { MetadataRecord } from './metadata-records.ts'
import { MetadataStore } from './metadata-store.ts'

const NO_CONTEXT = {} as DecisionContext

function founded(): MetadataImage {
  const controllers = [{ brokerId: 1, generation: 0 }]
  const address = { host: 'h', port: 1, rack: '', peerHost: 'h', peerPort: 2 }
  const run = { directoryId: 'd', run: 'r', formerRuns: [], storageLost: false }
  return replay(EMPTY_IMAGE, [
    { type: 'cluster-founded', clusterId: 'c', controllers, featureLevel: 6 },
    ...[1, 2].map((brokerId): MetadataRecord => ({ type: 'broker-registered', brokerId, ...address, ...run })),
  ])
}

let commandCount = 0

function change(
  image: MetadataImage,
  broker: number | 'all',
  set: Record<string, string>,
  unset: string[] = [],
): readonly MetadataRecord[] | StratalogError {
  const command: CommandOf<'change-broker-settings'> = { type: 'change-broker-settings', broker, set, unset }
  const decision = decideOnce(image, `command-${commandCount++}`, command, NO_CONTEXT)
  return decision instanceof StratalogError ? decision : decision.records
}

test('settings are stored per broker and cluster-wide, and are removed with their broker', async () => {
  const store = new MemoryStore()
  let image = founded()
  await new MetadataStore(store).apply(EMPTY_IMAGE, image)
  const apply = async (records: readonly MetadataRecord[] | StratalogError): Promise<void> => {
    assert.ok(!(records instanceof StratalogError))
    const read = records.map((record) => decodeMetadataRecord(encodeMetadataRecord(record), 'the record'))
    assert.deepEqual(read, records)
    const next = replay(image, read)
    await new MetadataStore(store).apply(image, next)
    image = next
    assert.deepEqual((await new MetadataStore(store).load()).brokerSettings, image.brokerSettings)
  }
  await apply(change(image, 'all', { 'group.max.size': '5', 'log.level': 'debug' }))
  await apply(change(image, 2, { 'num.partitions': '3' }))
  assert.deepEqual(
    image.brokerSettings,
    new Map<number | 'all', Map<string, string>>([
      ['all', new Map(Object.entries({ 'group.max.size': '5', 'log.level': 'debug' }))],
      [2, new Map([['topic.defaults.partition.count', '3']])],
    ]),
  )
  assert.deepEqual(change(image, 'all', { 'group.max.size': '5' }, ['group.max.session.timeout.ms']), [])
  await apply(change(image, 'all', {}, ['group.max.size', 'log.level']))
  await apply([{ type: 'broker-removed', brokerId: 2 }])
  assert.equal(image.brokerSettings.size, 0)
})

test('changes of settings are refused with the reason', () => {
  const refused = (records: unknown, code: string, text: RegExp): void => {
    assert.ok(records instanceof StratalogError)
    assert.equal(records.code, code)
    assert.match(records.message, text)
  }
  refused(change(founded(), 9, { 'log.level': 'debug' }), 'BROKER_ID_NOT_REGISTERED', /registered brokers are 1, 2/)
  refused(change(founded(), 1, { 'log.level': 'loud' }), 'INVALID_CONFIG', /one of trace, debug/)
})
