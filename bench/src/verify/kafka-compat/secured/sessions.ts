/** Checks that no record is lost, duplicated or reordered while clients re-authenticate every minute. */
import { createClient } from '@stratalog/client'
import { createConsumer, stringDeserializer } from '@stratalog/consumer'
import type { ClientProgram } from '../client-programs.ts'
import type { Report } from '../report.ts'
import { outputOf } from '../run-process.ts'
import { adminAccess, startWithCredentials } from './credential-cluster.ts'
import { environmentOf } from './credentials.ts'
import { credentialsOf, PASSWORD, type SecuredClient, securedClients, USER } from './index.ts'

/** The shortest session lifetime that brokers accept. */
const SESSION_MS = 60_000
const SESSION_COUNT = 3
const TIMEOUT_MS = 900_000
const TOPIC_PREFIX = 'sessions-'
/**
 * The byte rate quota. The client programs cannot pause between records, so the quota makes their writes last for
 * SESSION_COUNT sessions. RECORD_COUNT assumes at least 90 bytes per record, and that the first ten seconds of quota
 * can be used in an initial burst.
 */
const BYTES_PER_SECOND = 600
const RECORD_COUNT = 1_400

export async function checkSessions(report: Report, isChosen: (name: string) => boolean): Promise<void> {
  const programs = await securedClients(report, ({ name, prepare }) => prepare === undefined && isChosen(name))
  if (programs.size === 0) return
  await using cluster = await startWithCredentials({ 'connections.max.reauth.ms': String(SESSION_MS) })
  await cluster.run(['user', 'add', USER], { input: PASSWORD })
  await cluster.run(['acl', 'add', '--allow', USER, '--producer', '--topic', TOPIC_PREFIX, '--prefix'])
  await using admin = createClient(await adminAccess(cluster))
  await admin.admin.security.setQuotas(
    { user: USER, clientId: null },
    { set: { producer_byte_rate: BYTES_PER_SECOND } },
  )
  const check = async ([client, program]: [SecuredClient, ClientProgram]): Promise<void> => {
    const topic = TOPIC_PREFIX + client.name.replace(/\W+/g, '-')
    await admin.admin.createTopic({ name: topic, partitionCount: 1, replicationFactor: 3 })
    const env = { ...program.env, ...(await environmentOf(cluster, credentialsOf(cluster, client))) }
    const startMs = performance.now()
    const command = [...program.command, 'write', cluster.bootstrap, topic, String(RECORD_COUNT)]
    await outputOf(command, { env, timeoutMs: TIMEOUT_MS })
    const tookMs = performance.now() - startMs
    if (tookMs < SESSION_COUNT * SESSION_MS)
      throw new Error(`it finished too early, after ${Math.round(tookMs / 1000)} s`)
    await using consumer = createConsumer(admin, { valueSerde: stringDeserializer })
    let count = 0
    for await (const { value } of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })) {
      if (!value?.endsWith(`-${count}`)) throw new Error(`record ${count} is "${value}"`)
      count++
    }
    if (count !== RECORD_COUNT) throw new Error(`${count} records of ${RECORD_COUNT}`)
  }
  const checks = [...programs].map((each) =>
    report.check(`${each[0].name} writes through ${SESSION_COUNT} sessions`, () => check(each)),
  )
  await Promise.all(checks)
}
