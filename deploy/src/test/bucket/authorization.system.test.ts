/** What users with few permissions see and do through the bucket operations. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { basicAuthHeader, requestHttp } from '@stratalog/broker/testing'
import { createClient, SILENT_LOGGER } from '@stratalog/client'
import { TemporaryDirectory, until } from '@stratalog/test-support'
import { createTiered, startTiered, waitUntilOffloaded, writeKeys } from '../tiering/tiering-fixture.ts'

test('a user sees only the topics that they may describe, and a sync ends when its permission is revoked', async () => {
  using directory = new TemporaryDirectory()
  writeFileSync(directory.join('password'), 'secret')
  const settings = {
    auth: 'optional',
    authorization: 'on',
    'super.users': 'User:admin;User:ANONYMOUS',
    'super.password.file': directory.join('password'),
  }
  await using cluster = await startTiered({ settingsOf: () => settings })
  const { security } = cluster.client.admin
  for (const name of ['mine', 'secret'])
    await createTiered(cluster, name, { 'remote.upload.interval.ms': '3600000', 'local.retention.ms': '-1' })
  await security.setPassword('alice', 'password')
  await using client = createClient({
    bootstrap: cluster.bootstrap,
    auth: { user: 'alice', password: 'password' },
    logger: SILENT_LOGGER,
  })
  const { bucket } = client.admin
  const onTopic = { principal: 'User:alice', resourceType: 'topic', name: 'mine' } as const
  await security.createAcls([{ ...onTopic, operation: 'describe' }])

  const { partitions, brokers } = await bucket.describe()
  assert.deepEqual(
    partitions.map(({ topic }) => topic),
    ['mine'],
  )
  assert.deepEqual(brokers, [{ brokerId: 1, error: null, usage: null }])
  await assert.rejects(bucket.check(), { code: 'CLUSTER_AUTHORIZATION_FAILED' })
  for (const denied of [
    () => bucket.describe({ topic: 'secret' }),
    () => bucket.sync(),
    () => bucket.sync({ topic: 'mine' }),
  ]) {
    await assert.rejects(denied, { code: 'TOPIC_AUTHORIZATION_FAILED' })
  }

  await security.createAcls([
    { principal: 'User:alice', resourceType: 'cluster', name: 'kafka-cluster', operation: 'describe' },
  ])
  await writeKeys(cluster, 'secret', 10)
  await cluster.client.admin.alterTopicConfig('secret', { set: { 'local.retention.ms': '0' } })
  await waitUntilOffloaded(cluster, 'secret')
  cluster.faults.afterGet = (_, body) => Buffer.alloc(body.length)
  const reading = requestHttp(cluster.bootstrap, '/v1/topics/secret/partitions/0/records/0')
  await until(async () =>
    /secret/.test((await cluster.client.admin.bucket.describe()).brokers[0]!.usage!.problems.join()),
  )
  const described = await bucket.describe()
  assert.equal(described.brokers[0]!.usage!.problems.length, 1)
  assert.doesNotMatch(JSON.stringify(described), /secret/)
  cluster.faults.heal()
  await reading

  await security.createAcls([{ ...onTopic, operation: 'alter' }])
  assert.deepEqual(
    (await bucket.sync()).map(({ topic }) => topic),
    ['mine'],
  )
  await writeKeys(cluster, 'mine', 1)
  cluster.faults.hold(() => true)
  cluster.faults.requests.length = 0
  const overGrpc = assert.rejects(bucket.sync(), { code: 'TOPIC_AUTHORIZATION_FAILED' })
  const overHttp = requestHttp(cluster.bootstrap, '/v1/bucket/sync', {
    method: 'POST',
    headers: basicAuthHeader('alice', 'password'),
  })
  await until(() => cluster.faults.requests.some(({ key }) => key.includes('/mine/')))
  await security.deleteAcls([{ ...onTopic, operation: 'alter' }])
  await overGrpc
  assert.equal((await overHttp).status, 403)
})
