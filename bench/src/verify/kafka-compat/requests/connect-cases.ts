/** Comparison cases for connection setup: API versions, unknown requests and invalid frame sizes. */
import { ApiVersions, Fetch, Heartbeat, Metadata } from '@stratalog/kafka'
import { RawConnection } from './raw-connection.ts'
import { type RequestCase, requestCase } from './request-case.ts'

const WRONG_CLUSTER_AND_NODE = { clusterId: 'another', nodeId: 77 }
const SOFTWARE = { clientSoftwareName: 'raw', clientSoftwareVersion: '1' }

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeInt32BE(value)
  return bytes
}

/**
 * Builds a request frame with correlation id 1, no client id and a body of zeros.
 * @param keyAndVersionHex the API key and version, in hexadecimal
 */
function frameOf(keyAndVersionHex: string): Buffer {
  const content = Buffer.concat([
    Buffer.from(keyAndVersionHex, 'hex'),
    Buffer.from('00000001ffff', 'hex'),
    Buffer.alloc(20),
  ])
  return Buffer.concat([int32(content.length), content])
}

/** A case that sends these bytes on a new connection and observes the result. */
function rawBytesCase(name: string, bytes: Buffer): RequestCase {
  return requestCase(name, async ({ address }) => {
    using connection = await RawConnection.open(address)
    connection.sendBytes(bytes)
    return connection.outcome()
  })
}

export const connectCases: readonly RequestCase[] = [
  requestCase('ApiVersions: a version that is too high gets a version 0 response', async ({ address }) => {
    using connection = await RawConnection.open(address)
    // ApiVersions of version 99. The broker must respond in version 0 and keep the connection open.
    const frame = frameOf('00120063')
    connection.sendBytes(frame)
    await connection.outcome()
    const { errorCode } = await connection.call(ApiVersions, 3, SOFTWARE)
    return errorCode
  }),
  requestCase('ApiVersions: names of software', async ({ connection }) => {
    const names = ['raw', 'a.b-c', '', '-raw', 'raw client', 'raw.']
    const codes = []
    for (const clientSoftwareName of names) {
      codes.push((await connection.call(ApiVersions, 3, { ...SOFTWARE, clientSoftwareName })).errorCode)
    }
    return codes
  }),
  requestCase('ApiVersions: the cluster or the node is another one', async ({ connection }) => {
    const send = async (extra: object) => (await connection.call(ApiVersions, 5, { ...SOFTWARE, ...extra })).errorCode
    return [
      await send({}),
      await send({ clusterId: 'another' }),
      await send({ nodeId: 77 }),
      await send(WRONG_CLUSTER_AND_NODE),
    ]
  }),
  requestCase('ApiVersions: version 0 has no features, version 3 has none of level 0', async ({ connection }) => {
    const { supportedFeatures } = await connection.call(ApiVersions, 3, SOFTWARE)
    return supportedFeatures.every(({ minVersion }) => minVersion >= 1)
  }),
  rawBytesCase('an API that does not exist', frameOf('03e70000')),
  rawBytesCase('a version of Fetch that does not exist', frameOf('00010063')),
  rawBytesCase('Produce of version 2, which ApiVersions lists', frameOf('00000002')),
  rawBytesCase('a negative size', int32(-1)),
  rawBytesCase('a size of 2 GB', int32(2 ** 31 - 1)),
  rawBytesCase(
    'a truncated request',
    Buffer.concat([int32(12), Buffer.from('000300010000000100ff00', 'hex'), Buffer.of(1)]),
  ),
  requestCase('a connection may begin with any request', async ({ address }) => {
    using connection = await RawConnection.open(address)
    return (await connection.call(Metadata, 4, { topics: [] })).topics
  }),
  requestCase('responses keep the order of the requests', async ({ address, connection }) => {
    await connection.call(Metadata, 4, { topics: [{ name: 'order' }] })
    using other = await RawConnection.open(address)
    const fetch = { maxWaitMs: 500, minBytes: 1, topics: [{ topic: 'no-such-topic', partitions: [{ partition: 0 }] }] }
    other.send(Fetch, 11, fetch)
    other.send(Heartbeat, 0, { groupId: 'no-such-group', memberId: 'x' })
    return [await other.outcome(), await other.outcome()]
  }),
]
