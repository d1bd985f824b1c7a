/** Checks that every client library can write and read on a secured cluster, and prints the cause when rejected. */
import { TokenIssuer } from '@stratalog/broker/testing'
import { type ClientProgram, prepareClient, stratalogProgram } from '../client-programs.ts'
import { checkRoundTrip, TOPIC_AND_GROUP_PREFIX } from '../clients.ts'
import { goGrpcProgram, pythonGrpcProgram } from '../grpc-programs.ts'
import type { Report } from '../report.ts'
import { adminAccess, type CredentialCluster, HOST, startWithCredentials } from './credential-cluster.ts'
import { type Credentials, environmentOf, type Mechanism } from './credentials.ts'
import { runUntil } from './run-until.ts'

export interface SecuredClient {
  readonly name: string
  readonly mechanism: Mechanism
  /** Installs the client's program. By default, the Kafka client named `name` is used. */
  readonly prepare?: () => Promise<ClientProgram>
  /**
   * Formats the broker list as the program's only argument. Set for programs that write and read {@link ORDERS_TOPIC}
   * until they are stopped.
   */
  readonly formatTarget?: (brokers: string) => string
  /** The client authenticates as the administrator, with the `client.properties` that `security init` wrote. */
  readonly isAdmin?: true
  /** Overrides {@link REJECTION_PATTERNS} for a client whose error messages differ. */
  readonly rejectionPatterns?: Partial<Readonly<Record<Rejection, RegExp>>>
}

export const USER = 'app'
export const PASSWORD = 'a=b,c ü'
/** {@link USER} is not authorized for this topic or for ORDERS_TOPIC. */
const PRIVATE_TOPIC = 'private'
const ORDERS_TOPIC = 'orders'
const LAST_ORDER_PATTERN = /order-99 99 cents/
/** Maximum time for a client to report an error on a busy machine. */
const RESPONSE_TIMEOUT_MS = 120_000
/** Token lifetime, longer than all client checks together. */
const TOKEN_LIFETIME_MS = 3_600_000

const REJECTION_PATTERNS = {
  'a wrong password': /Invalid username or password|token's signature is invalid/,
  'an untrusted CA': /certificat(e|ion path)/i,
  'a wrong host name': /host ?name|altname|alternative DNS name|valid for/i,
  'no permission on the topic': /topic.?authorization.?failed|not authorized/i,
} as const
type Rejection = keyof typeof REJECTION_PATTERNS
const REJECTIONS = Object.keys(REJECTION_PATTERNS) as Rejection[]

const CLIENTS: readonly SecuredClient[] = [
  { name: 'kafka-clients 4.4.0', mechanism: 'SCRAM-SHA-512', isAdmin: true },
  {
    name: 'confluent-kafka 2.16.2',
    mechanism: 'SCRAM-SHA-256',
    // This client does not distinguish a wrong host name from a wrong CA.
    rejectionPatterns: { 'a wrong host name': /certificate verify failed/ },
  },
  { name: 'kafkajs 2.2.4', mechanism: 'PLAIN' },
  {
    name: '@platformatic/kafka 2.20.0',
    mechanism: 'SCRAM-SHA-512',
    // The broker's message is nested one `cause` deeper than Node prints.
    rejectionPatterns: { 'a wrong password': /SASL authentication failed/ },
  },
  { name: 'aiokafka 0.14.0', mechanism: 'PLAIN' },
  { name: 'kafka-python 3.0.13', mechanism: 'OAUTHBEARER' },
  { name: 'franz-go 1.22.4', mechanism: 'OAUTHBEARER' },
  { name: 'sarama 1.62.0', mechanism: 'SCRAM-SHA-512' },
  {
    name: 'kafka-go 0.4.51',
    mechanism: 'SCRAM-SHA-256',
    rejectionPatterns: { 'no permission on the topic': /Unknown Topic Or Partition/ },
  },
  { name: 'stratalog', mechanism: 'Basic', prepare: async () => stratalogProgram() },
  { name: 'grpcio', mechanism: 'Basic', prepare: pythonGrpcProgram, formatTarget: firstBroker, isAdmin: true },
  { name: 'grpc-go', mechanism: 'Basic', prepare: goGrpcProgram, formatTarget: (brokers) => brokers, isAdmin: true },
]

/** Returns the selected clients that can run on this machine. */
export async function securedClients(
  report: Report,
  isSelected: (client: SecuredClient) => boolean,
): Promise<ReadonlyMap<SecuredClient, ClientProgram>> {
  const programs = new Map<SecuredClient, ClientProgram>()
  for (const client of CLIENTS.filter(isSelected)) {
    try {
      programs.set(client, await (client.prepare ?? (() => prepareClient(client.name)))())
    } catch (error) {
      report.skipped(client.name, (error as Error).message.replaceAll('\n', ' '))
    }
  }
  return programs
}

export async function checkSecured(report: Report, isSelected: (name: string) => boolean): Promise<void> {
  const programs = await securedClients(report, ({ name }) => isSelected(name))
  if (programs.size === 0) return
  await using cluster = await startWithCredentials()
  await cluster.run(['user', 'add', USER], { input: PASSWORD })
  const names = ['--topic', TOPIC_AND_GROUP_PREFIX, '--group', TOPIC_AND_GROUP_PREFIX, '--prefix']
  await cluster.run(['acl', 'add', '--allow', USER, '--producer', '--consumer', ...names])
  for (const topic of [PRIVATE_TOPIC, ORDERS_TOPIC]) await cluster.run(['topic', 'create', topic])
  for (const [client, program] of programs) {
    await report.check(`${client.name} writes and reads with ${client.mechanism}`, () =>
      checkWriteAndRead(cluster, client, program),
    )
    for (const rejection of REJECTIONS) await checkRejection(report, cluster, client, program, rejection)
  }
}

async function checkWriteAndRead(
  cluster: CredentialCluster,
  client: SecuredClient,
  program: ClientProgram,
): Promise<void> {
  const admin = await adminAccess(cluster)
  const credentials =
    client.isAdmin === true ? { mechanism: client.mechanism, ...admin.auth } : credentialsOf(cluster, client)
  const env = { ...program.env, ...(await environmentOf(cluster, credentials)) }
  if (client.formatTarget !== undefined) {
    const command = [...program.command, client.formatTarget(cluster.bootstrap)]
    await runUntil({ command, env, expected: LAST_ORDER_PATTERN, timeoutMs: RESPONSE_TIMEOUT_MS })
  } else await checkRoundTrip({ ...program, env }, admin)
}

async function checkRejection(
  report: Report,
  cluster: CredentialCluster,
  client: SecuredClient,
  program: ClientProgram,
  rejection: Rejection,
): Promise<void> {
  const validCredentials = credentialsOf(cluster, client)
  const wrongCredentials: Partial<Record<Rejection, Partial<Credentials>>> = {
    'a wrong password': {
      password:
        validCredentials.mechanism === 'OAUTHBEARER' ? new TokenIssuer().tokenFor(USER, TOKEN_LIFETIME_MS) : 'wrong',
    },
    'an untrusted CA': { ca: 'untrusted' },
  }
  const env = {
    ...program.env,
    ...(await environmentOf(cluster, { ...validCredentials, ...wrongCredentials[rejection] })),
  }
  const brokers =
    rejection === 'a wrong host name' ? cluster.bootstrap.replaceAll(HOST, 'localhost') : cluster.bootstrap
  const name = `${client.name} is rejected for ${rejection}`
  try {
    const args =
      client.formatTarget === undefined ? ['write', brokers, PRIVATE_TOPIC, '1'] : [client.formatTarget(brokers)]
    const command = [...program.command, ...args]
    const expected = client.rejectionPatterns?.[rejection] ?? REJECTION_PATTERNS[rejection]
    const { tookMs, text } = await runUntil({ command, env, expected, timeoutMs: RESPONSE_TIMEOUT_MS })
    report.passed(name, `${(tookMs / 1000).toFixed(1)} s: ${text}`)
  } catch (error) {
    report.failed(name, (error as Error).message)
  }
}

/** Returns the first broker, because gRPC for Python compares the certificate with the whole target string. */
function firstBroker(brokers: string): string {
  return brokers.split(',')[0]!
}

export function credentialsOf({ tokens }: CredentialCluster, { mechanism }: SecuredClient): Credentials {
  return {
    mechanism,
    user: USER,
    password: mechanism === 'OAUTHBEARER' ? tokens.tokenFor(USER, TOKEN_LIFETIME_MS) : PASSWORD,
  }
}
