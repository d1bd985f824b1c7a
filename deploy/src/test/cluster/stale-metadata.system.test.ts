/** A broker that is cut off from the controllers for longer than `metadata.max.staleness.ms`. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { basicAuthHeader, KafkaWireClient, requestHttp, startTestCluster, WireClient } from '@stratalog/broker/testing'
import { SaslHandshake } from '@stratalog/kafka'
import { HealthService, MetadataService, ProduceService, type StratalogError } from '@stratalog/proto'
import { TemporaryDirectory } from '@stratalog/test-support'
import { runCommand } from '../run-command.ts'

const PASSWORD = 'password-of-admin'
const ADMIN = basicAuthHeader('admin', PASSWORD)
const NOT_SERVING = 2

test('a stale broker serves only diagnostics until it has caught up', { timeout: 120_000 }, async (t) => {
  using directory = new TemporaryDirectory()
  writeFileSync(directory.join('password'), PASSWORD)
  const settings = { auth: 'required', 'super.users': 'User:admin', 'super.password.file': directory.join('password') }
  await using cluster = await startTestCluster({ settings, topics: ['orders'] })
  await using open = await startTestCluster({ brokerCount: 2, settings: { 'metadata.max.staleness.ms': 5000 } })
  const [first, , cutOff] = cluster.brokers.map(({ bootstrap }) => bootstrap) as [string, string, string]
  const cli = async (bootstrap: string, command: string, input = '') => {
    const env = { STRATALOG_USER: 'admin', STRATALOG_PASSWORD: PASSWORD }
    const { status, stdout, stderr } = await runCommand(command.split(' '), { bootstrap, env, input })
    return { status, text: `${stdout}${stderr}` }
  }
  const untilStatus = async (path: string, status: number, headers = {}): Promise<void> => {
    while ((await requestHttp(cutOff, path, { headers })).status !== status) await delay(50, null, { signal: t.signal })
  }
  const former = basicAuthHeader('former', 'password-of-former')
  assert.equal((await cli(cutOff, 'user add former', 'password-of-former')).status, 0)
  using grpc = new WireClient(cutOff)
  const stream = grpc.stream(ProduceService.produceStream, former)
  await grpc.call(MetadataService.describeTopics, {}, former)
  assert.equal((await cli(cutOff, 'broker config 3 --set metadata.max.staleness.ms=5000')).status, 0)

  open.cut(2)
  cluster.cut(3)
  assert.equal((await cli(first, 'user remove former --yes')).status, 0)
  const ending = (await stream.end()) as StratalogError
  assert.deepEqual([ending.code, ending.metadata['reason']], ['NETWORK_EXCEPTION', 'METADATA_STALE'])
  await untilStatus('/readyz', 503)
  for (const headers of [former, ADMIN, basicAuthHeader('added-meanwhile', 'any-password')]) {
    const { status, text } = await requestHttp(cutOff, '/v1/topics', { headers })
    assert.equal(status, 503)
    assert.match(text, /BROKER_NOT_AVAILABLE.*metadata is stale/)
    const refusal = { code: 'BROKER_NOT_AVAILABLE', retriable: true }
    await assert.rejects(grpc.call(MetadataService.describeTopics, {}, headers), refusal)
  }
  using kafka = await KafkaWireClient.connect(cutOff)
  await assert.rejects(kafka.call(SaslHandshake, 1, { mechanism: 'PLAIN' }))
  assert.equal((await requestHttp(cutOff, '/livez')).status, 200)
  assert.equal((await grpc.call(HealthService.check, {})).status, NOT_SERVING)

  assert.match((await requestHttp(cutOff, '/metrics', { headers: ADMIN })).text, /^stratalog_metadata_stale 1$/m)
  assert.equal((await requestHttp(cutOff, '/metrics')).status, 401)
  assert.match((await cli(cutOff, 'cluster health')).text, /metadata is stale/)
  assert.match((await cli(cutOff, 'doctor')).text, /metadata is stale/)
  const failedOver = await cli(`${cutOff},${first}`, 'topic create later --replication-factor 2')
  assert.equal(failedOver.status, 0, failedOver.text)
  assert.equal((await requestHttp(open.brokers[1]!.bootstrap, '/v1/topics')).status, 200)

  cluster.heal()
  await untilStatus('/readyz', 200)
  await untilStatus('/v1/topics', 200, ADMIN)
  await untilStatus('/v1/topics', 401, former)
})
