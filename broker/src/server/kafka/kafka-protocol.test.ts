import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type TestContext, test } from 'node:test'
import { ApiVersions, encodeRequest, Fetch, Heartbeat, Metadata, Produce, SIZE_BYTES } from '@stratalog/kafka'
import { StratalogError } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { onCapacityReached } from '../../runtime/capacities.ts'
import { SYSTEM_CLOCK } from '../../runtime/clock.ts'
import { FetchMemory } from '../../runtime/fetch-memory.ts'
import { createLogger } from '../../runtime/logger.ts'
import { disabledAuthentication } from '../../testing/authentication.ts'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { HandlerMemory } from '../handler-memory.ts'
import { ClientPort } from '../port/client-port.ts'
import { type KafkaHandler, kafkaHandler } from './handler.ts'
import { apiVersionsHandler } from './handlers/features.ts'
import { KafkaProtocol, type KafkaProtocolOptions } from './kafka-protocol.ts'

const MIB = 1024 * 1024
const PRODUCE_VERSION = 9
const HEARTBEAT_VERSION = 4
const IDLE_MS = 60_000

async function start(
  t: TestContext,
  handlers: readonly KafkaHandler[] = [],
  {
    produceInFlightBytes = 16 * MIB,
    ...limits
  }: Partial<KafkaProtocolOptions['limits']> & { produceInFlightBytes?: number } = {},
) {
  const logger = createLogger({ level: 'silent', brokerId: 1 })
  const fetchMemory = new FetchMemory(8 * MIB)
  const port = new ClientPort(
    { connectionsMax: 100, produceInFlightBytes, fetchOutstandingBytes: MIB, fetchMemory },
    logger,
  )
  const protocol = new KafkaProtocol({
    port,
    handlers: [...handlers, apiVersionsHandler(handlers, { clusterId: 'here', brokerId: 7 })],
    limits: {
      produceBytesMax: 100 * MIB,
      otherBytesMax: MIB,
      responseBytesMax: 2 ** 30,
      arrivingBytesMax: 64 * MIB,
      idleMs: IDLE_MS,
      stallMs: 60_000,
      produceGatherMs: 5,
      ...limits,
    },
    handlerMemory: new HandlerMemory(MIB),
    authentication: disabledAuthentication(),
    clock: SYSTEM_CLOCK,
    logger,
    onInvariantBroken: (error) => {
      throw error
    },
  })
  const { host, port: number } = await port.listen({ host: '127.0.0.1', port: 0 })
  port.admit()
  t.after(async () => {
    await port.stop(0)
    protocol.close()
  })
  const connect = async (): Promise<KafkaWireClient> => {
    const client = await KafkaWireClient.connect(`${host}:${number}`)
    t.after(() => client[Symbol.dispose]())
    return client
  }
  return { port, protocol, connect, fetchMemory }
}

/** A handler whose responses the test supplies, in any order. */
class Gate {
  readonly begun: string[] = []
  readonly #open = new Map<string, () => void>()

  pass(name: string): Promise<void> {
    this.begun.push(name)
    return new Promise((resolve) => this.#open.set(name, resolve))
  }

  open(name: string): void {
    this.#open.get(name)!()
  }
}

const produceOf = (name: string, bytes = 0) => ({
  acks: -1,
  topicData: [{ name, partitionData: [{ index: 0, records: Buffer.alloc(bytes, 1) }] }],
})

/** Resolves when the broker has closed the connection, well before the idle timeout. */
const closed = async (client: KafkaWireClient): Promise<void> => {
  if (!client.socket.destroyed) await once(client.socket, 'close', { signal: AbortSignal.timeout(IDLE_MS / 2) })
}

test('ApiVersions lists the handled APIs in every version, and its errors leave the connection open', async (t) => {
  const { connect } = await start(t, [kafkaHandler(Metadata, [0, 13], () => ({}))])
  const client = await connect()
  const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1.0' }
  const apiKeys = [
    { apiKey: Metadata.key, minVersion: 0, maxVersion: 13 },
    { apiKey: ApiVersions.key, minVersion: 0, maxVersion: 5 },
  ]
  for (let version = 0; version <= 5; version++) {
    const response = await client.call(ApiVersions, version, version < 3 ? {} : software)
    assert.equal(response.errorCode, 0)
    assert.deepEqual(response.apiKeys, apiKeys)
  }
  // An unsupported newer version gets a version 0 response.
  const later = Buffer.concat(encodeRequest(ApiVersions, 5, { correlationId: 77, clientId: 'later' }, software))
  later.writeInt16BE(6, SIZE_BYTES + 2)
  const frame = client.nextFrame()
  client.send([later])
  assert.equal((await frame).toString('hex'), `${'0000004d'}${'0023'}${'00000001'}${'001200000005'}`)
  assert.equal((await client.call(ApiVersions, 3, { ...software, clientSoftwareName: '' })).errorCode, 42)
  assert.equal((await client.call(ApiVersions, 5, { ...software, clusterId: 'elsewhere', nodeId: 7 })).errorCode, 129)
  assert.equal((await client.call(ApiVersions, 5, { ...software, clusterId: 'here', nodeId: 8 })).errorCode, 129)
  assert.equal((await client.call(ApiVersions, 5, { ...software, clusterId: 'here', nodeId: 7 })).errorCode, 0)
})

test('Produce starts on arrival and other requests serially; responses keep request order', async (t) => {
  const gate = new Gate()
  const { connect } = await start(t, [
    kafkaHandler(Heartbeat, [0, 4], async (_, { groupId }) => {
      await gate.pass(groupId)
      return {}
    }),
    kafkaHandler(
      Produce,
      [3, 13],
      async (_, { topicData }) => {
        await gate.pass(topicData[0]!.name)
        return {}
      },
      { isPipelined: true },
    ),
  ])
  const client = await connect()
  const answered: string[] = []
  const ask = async (name: string): Promise<void> => {
    if (name.startsWith('p')) await client.call(Produce, PRODUCE_VERSION, produceOf(name))
    else await client.call(Heartbeat, HEARTBEAT_VERSION, { groupId: name })
    answered.push(name)
  }
  const all = ['h1', 'p2', 'p3'].map(ask)
  await until(() => gate.begun.length === 3, 'both productions')
  assert.deepEqual(gate.begun, ['h1', 'p2', 'p3'])
  all.push(ask('h4'))
  gate.open('p3')
  gate.open('p2')
  await new Promise((resolve) => setTimeout(resolve, 20))
  assert.deepEqual(answered, [])
  assert.equal(gate.begun.length, 3)
  gate.open('h1')
  await until(() => gate.begun.length === 4, 'the second heartbeat')
  assert.deepEqual(answered, ['h1', 'p2', 'p3'])
  gate.open('h4')
  await Promise.all(all)
})

test('a request without a response gets none; a rejected one closes the connection after earlier responses', async (t) => {
  const { connect } = await start(t, [
    kafkaHandler(Produce, [3, 13], (_, { acks, topicData }) => {
      if (topicData[0]!.name === 'refused') throw new StratalogError('NOT_LEADER_OR_FOLLOWER')
      return acks === 0 ? null : {}
    }),
  ])
  const client = await connect()
  const silent = { ...produceOf('fine'), acks: 0 }
  const encode = (name: string) =>
    encodeRequest(
      Produce,
      PRODUCE_VERSION,
      { correlationId: 5, clientId: '' },
      { ...silent, ...produceOf(name), acks: 0 },
    )
  for (let count = 0; count < 3000; count++) client.send(encode('fine'))
  assert.deepEqual((await client.call(Produce, PRODUCE_VERSION, produceOf('fine'))).responses, [])
  const last = client.call(Produce, PRODUCE_VERSION, produceOf('fine'))
  client.send(encode('refused'))
  await last
  await closed(client)
})

test('unsupported and malformed requests close the connection after earlier responses', async (t) => {
  const { connect } = await start(t, [kafkaHandler(Heartbeat, [2, 4], async () => ({}))])
  const header = { correlationId: 1, clientId: 'x' }
  const frame = (...bytes: number[]) => [Buffer.from([0, 0, 0, bytes.length]), Buffer.from(bytes)]
  const bad: Record<string, readonly Uint8Array[]> = {
    'an unknown version': encodeRequest(Heartbeat, 0, header, {}),
    'a known request without a handler': encodeRequest(Metadata, 9, header, {}),
    'an unknown request': frame(1, 0, 0, 0, 0, 0, 0, 1, 0xff, 0xff),
    'half of a header': frame(0, 12, 0, 4),
    'a string beyond the end': frame(0, 12, 0, 4, 0, 0, 0, 1, 0, 99, 1, 2),
    '2 GB': [Buffer.from([0x06, 0x40, 0, 1, 0, 0])],
    'a large request other than Produce': [Buffer.from([0, 0x20, 0, 0, 0, 3, 0, 9])],
  }
  for (const [what, bytes] of Object.entries(bad)) {
    const client = await connect()
    const earlier = client.call(Heartbeat, HEARTBEAT_VERSION, {})
    client.send(bytes)
    assert.equal((await earlier).errorCode, 0, what)
    await closed(client)
  }
})

test('bytes after the last field are ignored, as in Kafka', async (t) => {
  const { connect } = await start(t, [kafkaHandler(Heartbeat, [2, 4], async () => ({}))])
  const client = await connect()
  const tooLong = Buffer.concat([
    ...encodeRequest(Heartbeat, 3, { correlationId: 1, clientId: 'x' }, {}),
    Buffer.alloc(9),
  ])
  tooLong.writeInt32BE(tooLong.length - SIZE_BYTES)
  const response = client.nextFrame()
  client.send([tooLong])
  assert.equal((await response).readInt32BE(0), 1)
  assert.equal((await client.call(Heartbeat, HEARTBEAT_VERSION, {})).errorCode, 0)
})

test('requests of any size are reassembled from chunks of any size', async (t) => {
  const seen: Buffer[] = []
  const { connect } = await start(
    t,
    [
      kafkaHandler(Produce, [3, 13], (_, { topicData }) => {
        seen.push(topicData[0]!.partitionData[0]!.records!)
        return {}
      }),
    ],
    { arrivingBytesMax: 3 * MIB },
  )
  const client = await connect()
  const header = { correlationId: 1, clientId: '' }
  const pattern = Buffer.from(Uint8Array.from({ length: 251 }, (_, index) => index))
  const values = [1, 100, 70_000, 5 * MIB, 16_000, 0, 200_000, 3 * MIB, 64 * 1024].map((length) =>
    Buffer.alloc(length, pattern),
  )
  const requests = values.map((records) =>
    Buffer.concat(
      encodeRequest(Produce, PRODUCE_VERSION, header, {
        acks: 1,
        topicData: [{ name: 't', partitionData: [{ index: 0, records }] }],
      }),
    ),
  )
  const all = Buffer.concat(requests)
  for (const pieceBytes of [all.length, 100_001, 999_983]) {
    seen.length = 0
    const responses = values.map(() => client.nextFrame())
    for (let at = 0; at < all.length; at += pieceBytes) {
      client.socket.write(all.subarray(at, at + pieceBytes))
      await new Promise((resolve) => setImmediate(resolve))
    }
    await Promise.all(responses)
    assert.deepEqual(
      seen.map((each, index) => each.equals(values[index]!)),
      values.map(() => true),
    )
  }
  const small = requests[1]!
  const response = client.nextFrame()
  for (const byte of small) client.socket.write(Buffer.from([byte]))
  await response
})

test('a client that never reads gets a bounded number of responses, is disconnected, and frees its buffers', async (t) => {
  let [begunCount, sentCount] = [0, 0]
  const records = Buffer.alloc(MIB)
  const { connect, port } = await start(
    t,
    [
      kafkaHandler(Fetch, [4, 12], (context) => {
        begunCount++
        context.onSent(() => sentCount++)
        return { responses: [{ topic: 't', partitions: [{ partitionIndex: 0, records }] }] }
      }),
    ],
    { stallMs: 500 },
  )
  const client = await connect()
  client.socket.pause()
  for (let count = 0; count < 100; count++) {
    client.send(encodeRequest(Fetch, 12, { correlationId: count, clientId: '' }, {}))
  }
  await until(() => port.size === 0, 'the end of the connection')
  // Allows for what the socket buffers on both sides hold, plus one or two.
  assert.ok(begunCount < 30, `${begunCount} responses were started`)
  assert.equal(sentCount, begunCount)
})

test('a connection times out early within a request, later between requests, and never while one is handled', async (t) => {
  const gate = new Gate()
  const heartbeat = kafkaHandler(Heartbeat, [0, 4], async (_, { groupId }) => {
    await gate.pass(groupId)
    return {}
  })
  const { connect, port } = await start(t, [heartbeat], { stallMs: 150, idleMs: 600 })
  const [truncated, idle, waiting] = [await connect(), await connect(), await connect()]
  truncated.send([Buffer.from([0, 0, 0, 100, 0, 12])])
  const response = waiting.call(Heartbeat, HEARTBEAT_VERSION, { groupId: 'g' })
  await idle.call(ApiVersions, 0, {})
  await closed(truncated)
  assert.ok(!idle.socket.destroyed)
  await closed(idle)
  await until(() => port.size === 1, 'one connection left')
  gate.open('g')
  assert.equal((await response).errorCode, 0)
})

test('shutdown completes received requests, then closes the connections', async (t) => {
  const gate = new Gate()
  const heartbeat = kafkaHandler(Heartbeat, [0, 4], async (_, { groupId }) => {
    await gate.pass(groupId)
    return {}
  })
  const { connect, port, protocol } = await start(t, [heartbeat])
  const [busy, idle] = [await connect(), await connect()]
  await idle.call(ApiVersions, 0, {})
  const responses = ['a', 'b'].map((groupId) => busy.call(Heartbeat, HEARTBEAT_VERSION, { groupId }))
  await until(() => gate.begun.length === 1, 'the first request')
  const drained = protocol.drain(60_000)
  await closed(idle)
  gate.open('a')
  await until(() => gate.begun.length === 2, 'the second request')
  gate.open('b')
  assert.equal(await drained, true)
  for (const response of responses) assert.equal((await response).errorCode, 0)
  await closed(busy)
  await port.stop(60_000)
})

test('a connection is not read while its batches are unacknowledged', async (t) => {
  const gate = new Gate()
  let count = 0
  const produce = kafkaHandler(
    Produce,
    [3, 13],
    async ({ connection }) => {
      connection.produceBudget.acquire(MIB)
      await gate.pass(String(count++))
      connection.produceBudget.release(MIB)
      return {}
    },
    { isPipelined: true },
  )
  const { connect } = await start(t, [produce], { produceInFlightBytes: 4 * MIB })
  const client = await connect()
  const responses = Array.from({ length: 40 }, () => client.call(Produce, PRODUCE_VERSION, produceOf('t', MIB)))
  await until(() => gate.begun.length >= 4, 'four batches')
  await new Promise((resolve) => setTimeout(resolve, 100))
  assert.equal(gate.begun.length, 4)
  for (let opened = 0; opened < 40; opened++) {
    await until(() => gate.begun.length > opened, `batch ${opened}`)
    gate.open(String(opened))
  }
  await Promise.all(responses)
})

/** Returns a connection on which the request `p3` is held for a minute, unless something starts it earlier. */
async function withGatheredRequest(t: TestContext) {
  const gate = new Gate()
  const produce = kafkaHandler(
    Produce,
    [3, 13],
    async (_, { topicData }) => {
      await gate.pass(topicData[0]!.name)
      return {}
    },
    { isPipelined: true },
  )
  const { connect, protocol } = await start(t, [produce], { produceGatherMs: 60_000 })
  const client = await connect()
  const send = (name: string) => client.call(Produce, PRODUCE_VERSION, produceOf(name, 16 * 1024))
  const window = ['p0', 'p1', 'p2'].map(send)
  await until(() => gate.begun.length === 3, 'a full window')
  gate.open('p0')
  await window[0]
  const held = send('p3')
  held.catch(() => undefined)
  // Other connections are served meanwhile. The round trip also ensures that the broker has read the request.
  await (await connect()).call(ApiVersions, 0, {})
  gate.open('p1')
  gate.open('p2')
  await Promise.all(window)
  assert.deepEqual(gate.begun, ['p0', 'p1', 'p2'])
  return { gate, client, protocol, held, send }
}

test('a gathered Produce request starts with the rest of its window', async (t) => {
  const { gate, held, send } = await withGatheredRequest(t)
  const rest = ['p4', 'p5'].map(send)
  await until(() => gate.begun.length === 6, 'the second window')
  assert.deepEqual(gate.begun.slice(3), ['p3', 'p4', 'p5'])
  for (const name of gate.begun.slice(3)) gate.open(name)
  await Promise.all([held, ...rest])
})

test('a gathered Produce request starts before a later request of another kind', async (t) => {
  const { gate, client, held } = await withGatheredRequest(t)
  const later = client.call(ApiVersions, 0, {})
  await until(() => gate.begun.includes('p3'), 'the gathered request')
  gate.open('p3')
  await Promise.all([held, later])
})

test('a gathered Produce request is handled if the client closes the connection, as with acks=0', async (t) => {
  const { gate, client } = await withGatheredRequest(t)
  client.socket.end()
  await until(() => gate.begun.includes('p3'), 'the gathered request')
})

test('a gathered Produce request gets its response when the broker shuts down', async (t) => {
  const { gate, protocol, held } = await withGatheredRequest(t)
  const drained = protocol.drain(60_000)
  gate.open('p3')
  await held
  assert.equal(await drained, true)
})

const metadataOf = (name: string, count: number) => ({ topics: Array.from({ length: count }, () => ({ name })) })

test('large requests are handled one after another, also past a client that leaves, and small ones pass', async (t) => {
  const gate = new Gate()
  const handler = kafkaHandler(Metadata, [0, 13], async (_, { topics }) => {
    await gate.pass(topics![0]!.name!)
    return { controllerId: topics!.length }
  })
  const { connect, port } = await start(t, [handler])
  const waiting: string[] = []
  t.after(onCapacityReached((name) => waiting.push(name)))
  const [first, leaving, second, small] = await Promise.all([connect(), connect(), connect(), connect()])
  const responses = [first.call(Metadata, 9, metadataOf('first', 2000))]
  await until(() => gate.begun.length === 1, 'the first request')
  leaving.call(Metadata, 9, metadataOf('leaving', 2000)).catch(() => undefined)
  await until(() => waiting.length === 1, 'a waiting request')
  responses.push(second.call(Metadata, 9, metadataOf('second', 3000)), small.call(Metadata, 9, metadataOf('small', 1)))
  await until(() => waiting.length === 2 && gate.begun.length === 2, 'the small request')
  assert.deepEqual(gate.begun, ['first', 'small'])
  leaving.socket.resetAndDestroy()
  for (const name of ['small', 'first', 'leaving', 'second']) {
    // A connection that is not being read may not notice its end.
    await until(() => gate.begun.includes(name) || (name === 'leaving' && port.size === 3), name)
    if (gate.begun.includes(name)) gate.open(name)
  }
  const counts = (await Promise.all(responses)).map(({ controllerId }) => controllerId)
  assert.deepEqual(counts, [2000, 3000, 1])
})

test('a large response waits for fetch memory, and one above the limit closes the connection', async (t) => {
  const handler = kafkaHandler(Metadata, [0, 13], (_, { topics }) => metadataOf('n'.repeat(10_000), topics!.length))
  const { connect, fetchMemory } = await start(t, [handler], { responseBytesMax: 4 * MIB })
  const client = await connect()
  fetchMemory.charge(8 * MIB)
  assert.equal((await client.call(Metadata, 9, metadataOf('t', 10))).topics.length, 10)
  const large = client.call(Metadata, 9, metadataOf('t', 300))
  await until(() => fetchMemory.waitingCount === 1, 'the waiting response')
  fetchMemory.charge(-8 * MIB)
  assert.deepEqual(new Set((await large).topics.map(({ name }) => name)), new Set(['n'.repeat(10_000)]))
  await assert.rejects(client.call(Metadata, 9, metadataOf('t', 500)))
  await until(() => fetchMemory.usedBytes === 0, 'the release of the memory')
})

test('a name may not be repeated in the results of more partitions than the longest topic name allows', async (t) => {
  const { connect } = await start(t, [kafkaHandler(Produce, [0, 13], () => ({}), { isPipelined: true })])
  const client = await connect()
  const requestOf = (nameLength: number, count: number) => ({
    acks: -1,
    topicData: [{ name: 'n'.repeat(nameLength), partitionData: Array(count).fill({ index: 0 }) }],
  })
  await client.call(Produce, PRODUCE_VERSION, requestOf(249, 99_999))
  await assert.rejects(client.call(Produce, PRODUCE_VERSION, requestOf(30_000, 2000)))
})
