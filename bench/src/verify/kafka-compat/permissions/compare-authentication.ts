/**
 * Sends raw SASL requests, in and out of order, and reports where two brokers respond differently or close the
 * connection at different points.
 */
import { ApiVersions, Metadata, SaslAuthenticate, SaslHandshake } from '@stratalog/kafka'
import type { Report } from '../report.ts'
import { RawConnection } from '../requests/raw-connection.ts'
import { USER, USERS } from './acl-broker.ts'

/** Runs an exchange and returns the broker's reaction to each step. */
type Exchange = (connection: RawConnection) => Promise<readonly unknown[]>

const PASSWORD = USERS[USER]!
const TOKEN_BYTES_MAX = 512 * 1024

const EXCHANGES: Readonly<Record<string, Exchange>> = {
  'the right password': async (connection) => [
    ...(await authenticatePlain(connection)),
    await sendApiVersions(connection),
  ],
  'a wrong password': async (connection) => [
    ...(await authenticatePlain(connection, 'wrong')),
    await connection.outcome(),
  ],
  'an unknown user': async (connection) => [
    ...(await authenticatePlain(connection, PASSWORD, 'nobody')),
    await connection.outcome(),
  ],
  'another authorisation id': async (connection) => [
    await handshake(connection),
    await authenticate(connection, `admin\0${USER}\0${PASSWORD}`),
    await connection.outcome(),
  ],
  'an empty password': async (connection) => (await authenticatePlain(connection, '')).map(codeOf),
  'a message in two parts': async (connection) => [
    await handshake(connection),
    codeOf(await authenticate(connection, `${USER}\0${PASSWORD}`)),
  ],
  'an unknown mechanism': async (connection) => [await handshake(connection, 'NONE'), await connection.outcome()],
  'a lowercase mechanism': async (connection) => [await handshake(connection, 'plain'), await connection.outcome()],
  'a second handshake': async (connection) => [
    ...(await authenticatePlain(connection)),
    await handshake(connection),
    await sendApiVersions(connection),
  ],
  'ApiVersions once': async (connection) => [
    await sendApiVersions(connection),
    ...(await authenticatePlain(connection)),
  ],
  'ApiVersions twice': async (connection) => [await sendApiVersions(connection), await sendApiVersions(connection)],
  'a request before authentication': async (connection) => [await sendMetadata(connection)],
  // Kafka responds to the Metadata request with no topics, so that response is ignored. Neither broker may serve any
  // later request.
  'a request during authentication': async (connection) => {
    const errorCode = await handshake(connection)
    await sendMetadata(connection)
    return [errorCode, await sendApiVersions(connection)]
  },
  'SaslAuthenticate without a handshake': async (connection) => [await authenticate(connection, `\0${USER}\0x`)],
  'a token of more than 512 KiB': async (connection) => [
    await handshake(connection),
    await authenticate(connection, `\0${USER}\0${'x'.repeat(TOKEN_BYTES_MAX)}`),
  ],
  'bare messages after a handshake of version 0': async (connection) => [
    await handshake(connection, 'PLAIN', 0),
    await sendBareMessage(connection, `\0${USER}\0${PASSWORD}`),
    await sendApiVersions(connection),
  ],
  'a wrong password in a bare message': async (connection) => [
    await handshake(connection, 'PLAIN', 0),
    await sendBareMessage(connection, `\0${USER}\0wrong`),
  ],
}

/**
 * Runs each selected exchange against both brokers, and reports it as failed if their reactions differ.
 * @param addresses HOST:PORT of Apache Kafka and of Stratalog. Both must enforce ACLs and have the test users.
 */
export async function compareAuthentication(
  addresses: readonly [string, string],
  report: Report,
  isChosen: (name: string) => boolean,
): Promise<void> {
  for (const [exchangeName, exchange] of Object.entries(EXCHANGES)) {
    const name = `rights: login, ${exchangeName}`
    if (!isChosen(name)) continue
    await report.check(name, async () => {
      const [expected, actual] = await Promise.all(addresses.map((address) => transcriptOf(address, exchange)))
      if (expected !== actual) throw new Error(`Kafka:     ${expected}\nStratalog: ${actual}`)
    })
  }
}

async function transcriptOf(address: string, exchange: Exchange): Promise<string> {
  using connection = await RawConnection.open(address)
  return JSON.stringify(await exchange(connection))
}

async function authenticatePlain(
  connection: RawConnection,
  password = PASSWORD,
  user = USER,
): Promise<readonly unknown[]> {
  return [await handshake(connection), await authenticate(connection, `\0${user}\0${password}`)]
}

function handshake(connection: RawConnection, mechanism = 'PLAIN', version = 1): Promise<unknown> {
  return resultOrClosed(async () => (await connection.call(SaslHandshake, version, { mechanism })).errorCode)
}

function authenticate(connection: RawConnection, message: string): Promise<unknown> {
  return resultOrClosed(async () => {
    const response = await connection.call(SaslAuthenticate, 2, { authBytes: Buffer.from(message) })
    return { code: response.errorCode, text: response.errorMessage || null, lifetimeMs: response.sessionLifetimeMs }
  })
}

/** Reduces a response to its error code, because messages differ between brokers. */
function codeOf(response: unknown): unknown {
  return typeof response === 'object' && response !== null && 'code' in response ? response.code : response
}

function sendApiVersions(connection: RawConnection): Promise<unknown> {
  return resultOrClosed(async () => (await connection.call(ApiVersions, 0, {})).errorCode)
}

function sendMetadata(connection: RawConnection): Promise<unknown> {
  return resultOrClosed(async () => (await connection.call(Metadata, 9, { topics: [] })).topics.length)
}

/** Sends a SASL message with only a size prefix, as clients do after a version 0 handshake. */
async function sendBareMessage(connection: RawConnection, text: string): Promise<string> {
  const size = Buffer.alloc(4)
  size.writeInt32BE(Buffer.byteLength(text))
  connection.sendBytes(Buffer.concat([size, Buffer.from(text)]))
  return await connection.outcome()
}

async function resultOrClosed(send: () => Promise<unknown>): Promise<unknown> {
  try {
    return await send()
  } catch (error) {
    if ((error as Error).message === 'closed') return 'closed'
    throw error
  }
}
