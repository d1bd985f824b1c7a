/** Every request of every protocol, sent with one right at a time. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { AlterConfigs, CreateTopics, IncrementalAlterConfigs } from '@stratalog/kafka'
import { AclCluster } from '../../testing/permissions/acl-cluster.ts'
import { unauditedRequests } from '../../testing/permissions/audited-rows.ts'
import { GRPC_ROWS } from '../../testing/permissions/grpc-rows.ts'
import { KAFKA_ROWS } from '../../testing/permissions/kafka-rows.ts'
import {
  actualDenial,
  expectedDenial,
  NEW_TOPIC,
  PERMISSIONS,
  type PermissionName,
  type PermissionRow,
  TOPIC,
} from '../../testing/permissions/permission-rows.ts'
import { rightsPage } from '../../testing/permissions/permissions-page.ts'

const ROWS = [...KAFKA_ROWS, ...GRPC_ROWS]

let cluster: AclCluster
before(async () => {
  cluster = await AclCluster.start()
})
after(() => cluster.stop())

/**
 * Sends the requests with these permissions.
 * @returns those whose result differs from the table.
 */
async function differences(rows: readonly PermissionRow[], granted: readonly PermissionName[]): Promise<string[]> {
  await cluster.restore()
  await cluster.grant(granted)
  const found: string[] = []
  for (const row of rows) {
    const expected = expectedDenial(row, granted)
    const actual = await actualDenial(row, cluster)
    if (actual !== expected) found.push(`${row.request} ${row.remark}: ${actual}, not ${expected}`)
    if (actual === null) await cluster.restore()
  }
  return found
}

test('every served request has a row in the permissions table', () => {
  const served = [...cluster.kafkaHandlers.map(({ api }) => api.name), ...cluster.grpcPaths]
  const listed = new Set(ROWS.map(({ request }) => request))
  assert.deepEqual([...listed].sort(), served.sort())
})

test('docs/acl-reference.md is generated from the table', () => {
  const path = new URL('../../../../docs/acl-reference.md', import.meta.url)
  if (process.env['UPDATE'] === '1') writeFileSync(path, rightsPage())
  assert.equal(readFileSync(path, 'utf8'), rightsPage(), 'run this test with UPDATE=1')
})

for (const right of PERMISSIONS) {
  test(`with only the ${right} permission, the requests that need no other are served`, async () => {
    assert.deepEqual(await differences(ROWS, [right]), [])
  })
}

test('without permissions, every request that needs one is denied', async () => {
  assert.deepEqual(await differences(ROWS, []), [])
})

test('a table location needs AlterConfigs on the cluster over the Kafka protocol too', async () => {
  const configs = [{ name: 'table.location', value: '/lake/new' }]
  const topics = [{ name: NEW_TOPIC, numPartitions: 1, replicationFactor: 1, configs }]
  const resources = [{ resourceType: 2, resourceName: TOPIC, configs }]
  const errorCodes = async (): Promise<number[]> => [
    (await cluster.kafka(CreateTopics, 7, { topics, validateOnly: true })).topics[0]!.errorCode,
    (await cluster.kafka(AlterConfigs, 2, { resources, validateOnly: true })).responses[0]!.errorCode,
    (await cluster.kafka(IncrementalAlterConfigs, 1, { resources, validateOnly: true })).responses[0]!.errorCode,
  ]
  await cluster.restore()
  await cluster.grant(['create topic', 'alter-configs topic'])
  assert.deepEqual(await errorCodes(), [31, 31, 31])
  await cluster.grant(['create topic', 'alter-configs topic', 'alter-configs cluster'])
  assert.deepEqual(await errorCodes(), [0, 0, 0])
})

/** All texts of an answer, and its bytes in hexadecimal. */
function textsIn(response: unknown): string[] {
  if (response instanceof Uint8Array) return [Buffer.from(response).toString('hex')]
  if (typeof response === 'string') return [response]
  return typeof response === 'object' && response !== null ? Object.values(response).flatMap(textsIn) : []
}

test('without permissions, no response reveals the id of a topic or the name for an id', async () => {
  await cluster.restore()
  await cluster.grant([])
  const found: string[] = []
  for (const row of ROWS) {
    const texts = textsIn(await row.send(cluster)).join(' ')
    const isById = row.remark === 'by id'
    const isList = row.needs.some(({ denial }) => denial === 'left out')
    const tellsId = !isById && texts.includes(cluster.topicId)
    const tellsName = (isById || isList) && texts.includes(TOPIC)
    if (tellsId || tellsName) found.push(`${row.request} ${row.remark}: ${texts}`)
  }
  assert.deepEqual(found, [])
})

test('each request succeeds with exactly the permissions that it needs', async () => {
  const found: string[] = []
  for (const row of ROWS) {
    if (row.needs.length < 2 || row.needs.some(({ anyOf }) => anyOf.length === 0)) continue
    found.push(
      ...(await differences(
        [row],
        row.needs.map(({ anyOf }) => anyOf[0]!),
      )),
    )
  }
  assert.deepEqual(found, [])
})

test('every administrative request is written to the audit log', async () => {
  await cluster.grant(PERMISSIONS)
  const creations = ROWS.filter(({ request }) => request.endsWith('CreateAcls'))
  const prepare = async (): Promise<void> => {
    await cluster.restore()
    for (const { send } of creations) await send(cluster)
    await cluster.addUser('bob')
  }
  assert.deepEqual(await unauditedRequests(ROWS, cluster, prepare), [])
})
