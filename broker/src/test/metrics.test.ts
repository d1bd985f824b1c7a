/** /metrics of a real broker: who may read it, in which format, and that its values follow what clients do. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { AdminService, GroupsService } from '@stratalog/proto'
import { missingTool, temporaryDirectory, until } from '@stratalog/test-support'
import { ALL_METRICS } from '../service/metrics/metric-table.ts'
import { basicAuthHeader, requestHttp } from '../testing/clients/http-request.ts'
import { WireClient } from '../testing/clients/wire-client.ts'
import { startTestBroker } from '../testing/test-broker.ts'

/** Need what this broker does not have: other brokers, certificates, errors, access control, tables, key indexes, faults. */
const ABSENT =
  /_peer_|_site_|_standby_|certificate|_errors_|_decode_failures_|_metadata_age_|_tiered_|_bucket_|_table_|_key_index_lag_|_disk_fault/

/** As an operator does, while the group has no members. */
async function commitOffset(client: WireClient, groupId: string, topic: string, offset: number): Promise<void> {
  await client.call(GroupsService.findCoordinator, { groupId })
  const request = { groupId, memberId: '', memberEpoch: -1, offsets: [{ topic, partition: 0, offset }] }
  const isCommitted = async (): Promise<boolean> => {
    // The groups of a new topic may still be loading.
    const response = await client.call(GroupsService.commitOffsets, request).catch(() => null)
    return response?.offsets.every(({ error }) => !error) ?? false
  }
  await until(isCommitted, 'an offset is committed')
}

/** Values by series. */
function valuesOf(text: string): ReadonlyMap<string, number> {
  const lines = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'))
  return new Map(lines.map((line) => [line.slice(0, line.lastIndexOf(' ')), Number(line.split(' ').at(-1))]))
}

test('all metrics are exported, reflect client activity, and have a valid Prometheus format', async (t) => {
  await using broker = await startTestBroker()
  const { bootstrap } = broker
  using client = new WireClient(bootstrap)
  await client.call(AdminService.createTopic, { name: 'orders', partitionCount: 1 })
  const records = [{ value: 'one' }, { value: 'two' }]
  const written = await requestHttp(bootstrap, '/v1/topics/orders/records', { method: 'POST', body: { records } })
  assert.equal(written.status, 200, written.text)
  assert.equal((await requestHttp(bootstrap, '/v1/topics/none/records?limit=1')).status, 404)
  await commitOffset(client, 'billing', 'orders', 1)
  const subscription = { topics: ['orders'] }
  await client.call(GroupsService.heartbeat, { groupId: 'billing', memberId: 'm', memberEpoch: 0, subscription })
  assert.equal((await requestHttp(bootstrap, '/v1/queues/mail', { method: 'POST', body: 'job' })).status, 200)
  const { text, headers } = await requestHttp(bootstrap, '/metrics')
  assert.match(String(headers['content-type']), /^text\/plain; version=0\.0\.4/)
  const values = valuesOf(text)
  assert.equal(text.split('\n').filter((line) => /^\w/.test(line)).length, values.size, 'no series is duplicated')
  assert.equal(values.get('stratalog_topic_records_in_total{topic="orders"}'), 2)
  assert.equal(values.get('stratalog_group_lag_records{group="billing",topic="orders"}'), 1)
  assert.ok(values.get('stratalog_group_lag_seconds{group="billing",topic="orders"}')! > 0)
  assert.equal(values.get('stratalog_group_rebalances_total'), 1)
  assert.ok(values.get('stratalog_partitions_led')! > 1, 'the partitions of the offsets topic count as well')
  assert.equal(values.get('stratalog_cluster_partitions_leaderless'), 0)
  assert.equal(values.get('stratalog_is_controller'), 1)
  assert.ok(values.get('stratalog_fsync_duration_seconds_count')! > 0)
  assert.ok(values.get('stratalog_produce_duration_seconds_count')! > 0)
  assert.equal(values.get('stratalog_request_duration_seconds_count{protocol="grpc",operation="Admin/CreateTopic"}'), 1)
  const missing = [...ALL_METRICS.keys()].filter((name) => !text.includes(`# TYPE ${name} `) && !ABSENT.test(name))
  assert.deepEqual(missing, [])
  await t.test('promtool reports no problems', (t) => {
    const { status, stdout, stderr, error } = spawnSync('promtool', ['check', 'metrics'], { input: text })
    if (error !== undefined) t.skip(missingTool('promtool'))
    else assert.deepEqual([status, `${stdout}${stderr}`], [0, ''])
  })
  const open = await requestHttp(bootstrap, '/metrics', {
    headers: { accept: 'application/openmetrics-text;version=1.0.0,text/plain;q=0.5' },
  })
  assert.match(String(open.headers['content-type']), /^application\/openmetrics-text/)
  assert.match(open.text, /# TYPE stratalog_topic_records_in counter\n.*_in_total\{topic="orders"\} 2\n[\s\S]*# EOF\n$/)
  assert.match((await requestHttp(bootstrap, '/metrics')).text, /# TYPE process_cpu_seconds_total counter/)
})

test('metrics require authentication unless metrics.open is set', async (t) => {
  const directory = temporaryDirectory(t)
  const file = join(directory, 'password')
  await writeFile(file, 'secret')
  const settings = { auth: 'required', authorization: 'on', 'super.users': 'User:admin', 'super.password.file': file }
  await using closed = await startTestBroker({ settings })
  const headers = basicAuthHeader('admin', 'secret')
  assert.equal((await requestHttp(closed.bootstrap, '/metrics')).status, 401)
  assert.equal((await requestHttp(closed.bootstrap, '/metrics', { headers })).status, 200)
  await using open = await startTestBroker({ settings: { ...settings, 'metrics.open': true } })
  assert.equal((await requestHttp(open.bootstrap, '/metrics')).status, 200)
  assert.equal((await requestHttp(open.bootstrap, '/v1/cluster/quorum')).status, 401)
})
