/** Tests that a broker which cannot know the tables returns an error, and not an empty list. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { EMPTY_IMAGE } from '../../metadata/metadata-image.ts'
import { AccessControl } from '../../security/access-control.ts'
import { memoryConnection, memoryContext } from '../../testing/memory-stream-call.ts'
import { TableApi } from './table-api.ts'
import { TableWriters } from './table-writers.ts'
import { TopicTables } from './topic-tables.ts'

const context = memoryContext(memoryConnection(1000))
const HEARTBEAT = {
  writerName: 'w',
  topics: [],
  errors: [],
  isLeaving: false,
  supportsSettings: true,
  supportsCatalog: true,
}

/** The cluster has one topic, and a default location. */
function createApi(assertStarted = (): void => undefined): TableApi {
  const topic = { name: 'orders', topicId: '00'.repeat(16), partitions: [], configs: new Map() }
  const metadata = { ...EMPTY_IMAGE, topicsByName: new Map([['orders', topic]]) }
  const image = () => metadata
  const authorization = { mode: 'off', superUsers: new Set<string>(), allowsWithoutRules: false } as const
  return new TableApi({
    access: new AccessControl({ authorization, image, audit: { write: () => undefined } }),
    image,
    lookup: { catchUp: async () => undefined, isCurrent: async () => true, confirmAbsence: async () => undefined },
    assertStarted,
    tables: new TopicTables(image, new Map([['table.location', '/lake/{topic}']])),
    writers: new TableWriters({ monotonicMs: () => 0 }),
    load: () => assert.fail('no table is inspected'),
  })
}

test('a broker that is still starting rejects heartbeats and lists', async () => {
  const api = createApi(() => {
    throw new StratalogError('LEADER_NOT_AVAILABLE')
  })
  await assert.rejects(api.heartbeat(context, HEARTBEAT), { code: 'LEADER_NOT_AVAILABLE' })
  await assert.rejects(api.list(context, []), { code: 'LEADER_NOT_AVAILABLE' })
})

test('a default location gives a topic a table', async () => {
  assert.equal((await createApi().heartbeat(context, HEARTBEAT)).tables[0]!.location, '/lake/orders')
})
