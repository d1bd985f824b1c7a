/** Changes whose response is lost after the broker has applied them. */

import assert from 'node:assert/strict'
import { connect, createServer, type Socket } from 'node:net'
import { type TestContext, test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { AdminService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { type Client, createClient } from '../index.ts'

/** A line to a broker on which answers can be held back and which can be cut. */
class Line {
  isMute = false
  readonly #sockets = new Set<Socket>()

  /** @returns where to connect to. */
  async open(t: TestContext, port: number): Promise<string> {
    const server = createServer((client) => {
      const broker = connect({ host: '127.0.0.1', port })
      for (const [from, to] of [
        [client, broker],
        [broker, client],
      ] as const) {
        this.#sockets.add(from)
        from.on('data', (chunk) => (from === broker && this.isMute) || to.write(chunk))
        from.on('error', () => undefined)
        from.on('close', () => to.destroy())
      }
    })
    t.after(() => {
      this.cut()
      server.close()
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const address = server.address()
    return `127.0.0.1:${typeof address === 'object' && address !== null ? address.port : 0}`
  }

  cut(): void {
    for (const socket of this.#sockets) socket.destroy()
    this.#sockets.clear()
    this.isMute = false
  }
}

test('an applied change whose response was lost succeeds when it is retried', async (t) => {
  await using broker = await startTestBroker()
  const line = new Line()
  await using client = createClient({ bootstrap: await line.open(t, Number(broker.bootstrap.split(':')[1])) })
  await using watcher = createClient({ bootstrap: broker.bootstrap })
  await client.admin.listTopics()
  const losing = async <Result>(
    change: (admin: Client['admin']) => Promise<Result>,
    isMade: () => Promise<boolean>,
  ) => {
    line.isMute = true
    const response = change(client.admin)
    await until(isMade)
    line.cut()
    return await response
  }
  const partitionCount = async (): Promise<number> => (await watcher.admin.listTopics())[0]?.partitions.length ?? 0
  const created = await losing(
    (admin) => admin.createTopic({ name: 'orders', partitionCount: 2 }),
    async () => (await partitionCount()) === 2,
  )
  assert.equal(created.partitions.length, 2)
  const grown = await losing(
    (admin) => admin.addPartitions('orders', 3),
    async () => (await partitionCount()) === 3,
  )
  assert.equal(grown.partitions.length, 3)
  await losing(
    (admin) => admin.deleteTopic('orders'),
    async () => (await partitionCount()) === 0,
  )
  assert.deepEqual(await watcher.admin.listTopics(), [])
})

test('the retry of a change does not undo what another client has done in the meantime', async (t) => {
  await using broker = await startTestBroker()
  const line = new Line()
  await using client = createClient({ bootstrap: await line.open(t, Number(broker.bootstrap.split(':')[1])) })
  await using other = createClient({ bootstrap: broker.bootstrap })
  const { security } = other.admin
  await client.admin.listTopics()
  const overtaken = async (
    change: (admin: Client['admin']) => Promise<unknown>,
    isMade: () => Promise<boolean>,
    next: () => Promise<unknown>,
  ): Promise<void> => {
    line.isMute = true
    const response = change(client.admin)
    await until(isMade)
    await next()
    line.cut()
    await response
  }
  const acl = { resourceType: 'topic', name: 'orders', principal: 'User:ann', operation: 'read' } as const
  const aclCount = async (): Promise<number> => (await security.listAcls()).length
  await overtaken(
    (admin) => admin.security.createAcls([acl]),
    async () => (await aclCount()) === 1,
    () => security.deleteAcls([acl]),
  )
  assert.equal(await aclCount(), 0)
  await security.createAcls([acl])
  await overtaken(
    (admin) => admin.security.deleteAcls([acl]),
    async () => (await aclCount()) === 0,
    () => security.createAcls([acl]),
  )
  assert.equal(await aclCount(), 1)
  const userCount = async (): Promise<number> => (await security.listUsers()).length
  for (const isRecreated of [false, true]) {
    await security.setPassword('ann', 'secret')
    await overtaken(
      (admin) => admin.security.removeUser('ann'),
      async () => (await userCount()) === 0,
      async () => isRecreated && (await security.setPassword('ann', 'another')),
    )
    assert.equal(await userCount(), isRecreated ? 1 : 0)
  }
})

test('a broker setting with a command id is applied once', async () => {
  await using broker = await startTestBroker()
  await using client = createClient({ bootstrap: broker.bootstrap })
  const change = (value: string, commandId: string) =>
    client.call(AdminService.alterBrokerConfig, { set: { 'producer.id.expiration.ms': value }, commandId })
  await change('11000000', 'first-change')
  await change('12000000', 'second-change')
  await change('11000000', 'first-change')
  const { entries } = await client.call(AdminService.describeBrokerConfig, {})
  assert.equal(entries.find(({ key }) => key === 'producer.id.expiration.ms')?.value, '12000000')
})

test('a deletion of all records names its offset, so that a retry cannot delete later records', async (t) => {
  await using broker = await startTestBroker()
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.createTopic({ name: 'orders', partitionCount: 1 })
  const { mock } = t.mock.method(client, 'call')
  const { logStartOffset } = await client.admin.deleteRecords({ topic: 'orders', partition: 0, beforeOffset: null })
  const requests = mock.calls.map((call) => call.arguments[1] as { beforeOffset?: number; validateOnly?: boolean })
  const offsets = requests.filter(({ validateOnly }) => validateOnly === false).map(({ beforeOffset }) => beforeOffset)
  assert.deepEqual(offsets, [logStartOffset])
})

test('a change with a command id is applied once; an invalid id is rejected', async () => {
  await using broker = await startTestBroker()
  await using client = createClient({ bootstrap: broker.bootstrap })
  const request = { name: 'orders', partitionCount: 1, commandId: 'made-up-by-the-test' }
  const first = await client.call(AdminService.createTopic, request)
  const again = await client.call(AdminService.createTopic, request)
  assert.deepEqual(again.topic?.topicId, first.topic?.topicId)
  await assert.rejects(client.call(AdminService.createTopic, { ...request, commandId: 'another-id' }), {
    code: 'TOPIC_ALREADY_EXISTS',
  })
  await assert.rejects(client.call(AdminService.createTopic, { ...request, commandId: 'no good' }), (error) => {
    assert.match(String(error), /command_id is "no good"; it must be 8 to 64 letters/)
    return true
  })
})
