/** `stratalog bucket check`, `status` and `sync`, with their HTTP operations and metrics, against real brokers. */
import assert from 'node:assert/strict'
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { suite, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { openTransaction, requestHttp, startTestBroker, WireClient } from '@stratalog/broker/testing'
import { StratalogError } from '@stratalog/proto'
import { eventually, TemporaryDirectory, until } from '@stratalog/test-support'
import { runCommand } from '../run-command.ts'
import {
  bucketKeys,
  createTiered,
  startTiered,
  type TieredCluster,
  waitUntilOffloaded,
  writeKeys,
} from '../tiering/tiering-fixture.ts'

/** A topic that uploads only on request. */
const MANUAL = { 'remote.upload.interval.ms': '3600000', 'local.retention.ms': '-1' }

interface Output {
  readonly status: number | null
  readonly stdout: string
  readonly stderr: string
}

async function run({ bootstrap }: { readonly bootstrap: string }, line: string): Promise<Output> {
  const { status, stdout, stderr } = await runCommand(line.split(' '), { bootstrap })
  return { status, stdout: String(stdout), stderr }
}

async function metricsOf({ bootstrap }: { readonly bootstrap: string }): Promise<ReadonlyMap<string, number>> {
  const lines = (await requestHttp(bootstrap, '/metrics')).text.split('\n').filter((line) => /^\w/.test(line))
  return new Map(lines.map((line) => [line.slice(0, line.lastIndexOf(' ')), Number(line.split(' ').at(-1))]))
}

function objectBytes(cluster: TieredCluster): number {
  const objects = bucketKeys(cluster).filter((key) => key.endsWith('.log'))
  return objects.reduce((sum, key) => sum + statSync(join(cluster.bucketPath, key)).size, 0)
}

suite('bucket operations', { concurrency: true }, () => {
  test('status shows pending records, sync uploads them, and every view reports the bucket', async () => {
    await using cluster = await startTiered()
    const { admin } = cluster.client
    await createTiered(cluster, 't', MANUAL)
    await admin.createTopic({ name: 'plain' })
    await writeKeys(cluster, 't', 100)
    const pending = await eventually(async () => {
      const { status } = (await admin.bucket.describe()).partitions[0]!
      assert.ok(status !== null && status.pendingBytes > 100_000 && status.pendingAgeMs > 0)
      return status
    })
    assert.deepEqual([pending.remoteEndOffset, pending.remoteBytes, bucketKeys(cluster)], [null, 0, []])

    // The deletion takes offset 100.
    await admin.deleteRecords({ topic: 't', partition: 0, beforeOffset: 7 })
    assert.match((await run(cluster, 'bucket sync')).stdout, /^TOPIC.*\nt +0 +101 +synced\n$/)
    const remoteBytes = objectBytes(cluster)
    await admin.alterTopicConfig('t', { set: { 'local.retention.ms': '0' } })
    await waitUntilOffloaded(cluster, 't')
    const { partitions, brokers } = JSON.parse((await run(cluster, 'bucket status --json')).stdout)
    const tiers = { localStartOffset: 101, remoteEndOffset: 101, remoteBytes }
    const status = { ...tiers, logStartOffset: 7, objectCount: 1, pendingBytes: 0, pendingAgeMs: 0 }
    assert.deepEqual(partitions, [
      { topic: 't', partition: 0, leaderId: 1, isUploadEnabled: true, status, problems: [] },
    ])
    assert.deepEqual([brokers[0].error, brokers[0].usage.url], [null, cluster.bucketPath])
    assert.deepEqual((await requestHttp(cluster.bootstrap, '/v1/bucket?topic=t')).json!['partitions'], partitions)
    assert.match(
      (await run(cluster, 'bucket status t')).stdout,
      /\nt +0 +1 +7 +101 +101 +[\d.]+ KiB +1 +0 B +- +ok\n.*\nPUT +ok +\d+/s,
    )
    assert.match(
      (await run(cluster, 'partition status t')).stdout,
      /log start: +7\nlocal start: +101\nremote end: +101 /,
    )
    assert.doesNotMatch((await run(cluster, 'partition status plain')).stdout, /remote end/)
    assert.match((await run(cluster, 'topic list')).stdout, /IN BUCKET\nplain .* -\nt +1 +1 +93 +0 B +[\d.]+ KiB\n/)
    assert.match((await run(cluster, 'topic describe t')).stdout, /IN BUCKET +STATE\n.* [\d.]+ KiB +ok\n/)

    const http = async (method: string, path: string, body?: unknown) =>
      (await requestHttp(cluster.bootstrap, `/v1/topics/${path}`, { method, body })).json!
    assert.deepEqual((await http('GET', 't/partitions/0'))['tiers'], tiers)
    assert.equal((await http('GET', 't'))['remoteBytes'], remoteBytes)
    assert.equal((await http('GET', 'plain'))['remoteBytes'], undefined)
    assert.equal((await http('DELETE', 't?dryRun=true'))['remoteBytes'], remoteBytes)
    const deletedBy = async (set: object) =>
      (await http('PATCH', 't/settings?dryRun=true', { set }))['deletedRemoteBytes']
    assert.equal(await deletedBy({ 'retention.ms': '3600000' }), 0)
    assert.equal(await deletedBy({ 'retention.bytes': '0' }), remoteBytes)
    assert.equal(
      await deletedBy({ 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' }),
      remoteBytes,
    )

    const metrics = await metricsOf(cluster)
    assert.equal(metrics.get('stratalog_tiered_remote_bytes'), remoteBytes)
    assert.ok(metrics.get('stratalog_bucket_bytes_total{kind="put"}')! > remoteBytes)
    assert.ok(metrics.get('stratalog_bucket_requests_total{kind="put",outcome="ok"}')! >= 2)
    assert.equal(metrics.get('stratalog_bucket_requests_total{kind="put",outcome="rejected"}'), 0)
    assert.ok(metrics.get('stratalog_tiered_memory_bytes')! > 0)
  })

  test('sync uploads the partitions that it can, and names all that fail', async () => {
    await using cluster = await startTiered()
    for (const topic of ['a', 'b', 'c', 'd']) await createTiered(cluster, topic)
    const topics = await cluster.client.admin.describeTopics(['a', 'b', 'd'])
    cluster.faults.before = ({ key }) => {
      const isFailing = topics.some(({ topicId }) => key.includes(topicId.toString('hex')))
      if (isFailing) throw new StratalogError('BUCKET_UNAVAILABLE', 'the store is down')
    }
    for (const topic of ['a', 'b', 'c', 'd']) await writeKeys(cluster, topic, 10)
    const failed = await run(cluster, 'bucket sync')
    assert.match(failed.stderr, /a-0 cannot be uploaded: .*; b-0 and d-0 also failed/)
    assert.match((await run(cluster, 'bucket status c')).stdout, /\nc +0 +1 +0 +\d+ +10 /)
  })

  test('the record count of a topic omits the offsets that elections have taken', async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 't')
    await writeKeys(cluster, 't', 10)
    await cluster.restart()
    assert.equal((await writeKeys(cluster, 't', 10)).at(-1), '20 k9')
    assert.match((await run(cluster, 'topic list')).stdout, /\nt +1 +1 +20 /)
  })

  test("a stalled upload becomes overdue; sync times out, fails with the store's error, and then recovers", async () => {
    await using cluster = await startTiered()
    await createTiered(cluster, 't')
    const release = cluster.faults.hold(({ kind }) => kind === 'put')
    await writeKeys(cluster, 't', 10)
    const stalled = await run(cluster, 'bucket sync t --timeout 300')
    assert.equal(stalled.status, 5)
    const timedOut = await requestHttp(cluster.bootstrap, '/v1/bucket/sync?timeoutMs=100', { method: 'POST' })
    assert.equal(timedOut.status, 504)
    assert.match(timedOut.text, /t-0 did not sync within 100 ms: the upload is still in progress/)
    const metrics = await eventually(async () => {
      const values = await metricsOf(cluster)
      assert.equal(values.get('stratalog_tiered_partitions_overdue'), 1)
      return values
    })
    assert.ok(metrics.get('stratalog_tiered_oldest_pending_seconds')! > 2)
    assert.ok(metrics.get('stratalog_tiered_pending_bytes')! > 10_000)
    assert.match((await run(cluster, 'bucket status')).stdout, /\nproblem: t-0: the upload is overdue\n/)

    cluster.faults.goDown()
    release()
    const failed = await run(cluster, 'bucket sync t')
    assert.equal(failed.status, 1)
    assert.match(failed.stderr, /BUCKET_UNAVAILABLE: t-0 cannot be uploaded: the store is down/)
    assert.match(
      (await run(cluster, 'bucket status')).stdout,
      /problem: t-0: broker 1: uploading fails: the store is down/,
    )
    await until(async () => (await metricsOf(cluster)).get('stratalog_tiered_replicas_failing') === 1)

    cluster.faults.heal()
    const { json } = await requestHttp(cluster.bootstrap, '/v1/bucket/sync?topic=t', { method: 'POST' })
    assert.deepEqual(json, {
      partitions: [{ topic: 't', partition: 0, remoteEndOffset: 10, hasOpenTransaction: false }],
    })
    assert.deepEqual((await cluster.client.admin.bucket.describe()).partitions[0]!.problems, [])
  })

  test('sync continues with the next leader, and status and check report the broker that is down', async () => {
    await using cluster = await startTiered({ brokerCount: 3 })
    await createTiered(cluster, 't', MANUAL)
    await writeKeys(cluster, 't', 10)
    const leaderId = await cluster.leaderId('t')
    const other = cluster.brokers[leaderId % 3]!
    cluster.faults.requests.length = 0
    cluster.faults.hold(({ brokerId }) => brokerId === leaderId)
    const syncing = run(other, 'bucket sync t --output json')
    await until(() => cluster.faults.requests.length > 0)
    await cluster.brokers[leaderId - 1]!.stop()
    const { stdout, stderr } = await syncing
    assert.equal(stderr, '')
    assert.ok(JSON.parse(stdout)[0].remoteEndOffset >= 10 && objectBytes(cluster) > 10_000)
    await eventually(async () => {
      assert.match((await run(other, 'bucket status')).stdout, new RegExp(`problem: broker ${leaderId} is unreachable`))
    })
    const check = await run(other, 'bucket check')
    assert.equal(check.status, 0)
    assert.deepEqual([check.stdout.match(/ ok\n/g)?.length, check.stdout.match(/unreachable/g)?.length], [2, 1])
  })

  test('check names each broker that cannot write, has another bucket, or has none', async () => {
    using stray = new TemporaryDirectory()
    let urlOfThird: string | null = null
    const settingsOf = (id: number) => (id === 3 && urlOfThird !== null ? { 'remote.storage.url': urlOfThird } : {})
    await using cluster = await startTiered({ brokerCount: 3, settingsOf })
    await createTiered(cluster, 't', MANUAL)
    const third = cluster.brokers[2]!
    const expectErrors = (...expected: readonly RegExp[]): Promise<void> =>
      eventually(async () => {
        const checks = JSON.parse((await run(third, 'bucket check --output json')).stdout)
        for (const [index, pattern] of expected.entries()) assert.match(checks[index].error?.message ?? 'ok', pattern)
      })
    await expectErrors(/^ok$/, /^ok$/, /^ok$/)
    cluster.faults.before = ({ brokerId, kind }) => {
      if (brokerId !== 2 && kind === 'put') throw new StratalogError('BUCKET_REQUEST_REJECTED', 'AccessDenied')
    }
    await expectErrors(/AccessDenied/, /^ok$/, /AccessDenied/)
    const { status, stderr } = await run(third, 'bucket check')
    assert.equal(status, 1)
    assert.match(stderr, /BUCKET_REQUEST_REJECTED: broker 1 cannot use the bucket: AccessDenied/)
    cluster.faults.heal()
    urlOfThird = pathToFileURL(stray.path).href
    await third.restart()
    await expectErrors(/^ok$/, /^ok$/, /does not see what another broker has written/)
    urlOfThird = ''
    await third.restart()
    await expectErrors(/^ok$/, /^ok$/, /broker 3 has no remote.storage.url/)
    assert.match((await run(third, 'bucket status t')).stdout, /problem: t-0: broker 3 has no remote.storage.url/)
    await until(async () => (await metricsOf(third)).get('stratalog_tiered_replicas_failing') === 1)
  })

  test('sync stops at an open transaction, and rejects topics that do not upload', async () => {
    await using cluster = await startTiered()
    const { admin } = cluster.client
    await createTiered(cluster, 't', MANUAL)
    await createTiered(cluster, 'kept', { ...MANUAL, 'remote.log.copy.disable': 'true' })
    await admin.createTopic({ name: 'plain' })
    await writeKeys(cluster, 't', 3)
    using wire = new WireClient(cluster.bootstrap)
    await eventually(() => openTransaction(wire, 't'))
    assert.deepEqual(await admin.bucket.sync(), [
      { topic: 't', partition: 0, remoteEndOffset: 3, hasOpenTransaction: true },
    ])
    for (const [line, status, message] of [
      ['sync kept', 1, /uploads of topic kept are disabled/],
      ['sync plain', 1, /topic plain is not tiered\nhint: .*remote.storage.enable=true/],
      ['status plain', 1, /topic plain is not tiered/],
      ['status absent', 3, /UNKNOWN_TOPIC_OR_PARTITION/],
      ['check file:///history --timeout 5', 2, /--timeout has no effect with a URL/],
    ] as const) {
      const result = await run(cluster, `bucket ${line}`)
      assert.match(result.stderr, message)
      assert.equal(result.status, status, line)
    }
    await assert.rejects(admin.bucket.sync({ topic: '' }), { code: 'INVALID_TOPIC' })
    await assert.rejects(admin.bucket.sync({}, { timeoutMs: 0 }), /timeoutMs is 0/)
    assert.equal((await requestHttp(cluster.bootstrap, '/v1/bucket/check?url=x', { method: 'POST' })).status, 400)
  })

  test('a cluster without a bucket rejects each operation, and has no metrics for it', async () => {
    await using broker = await startTestBroker({ topics: ['t'] })
    for (const line of ['check', 'status', 'status t', 'sync', 'sync t']) {
      assert.match((await run(broker, `bucket ${line}`)).stderr, /INVALID_CONFIG: the cluster has no bucket/)
    }
    assert.doesNotMatch([...(await metricsOf(broker)).keys()].join(), /stratalog_(tiered|bucket)_/)
  })
})
