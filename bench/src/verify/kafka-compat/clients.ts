/** Checks that each Kafka client can produce, and can consume a log with known edge cases until its lag is 0. */
import { type ClientOptions, createClient } from '@stratalog/client'
import { withRetries } from '../../with-retries.ts'
import { type ExpectedLog, writeTestLog } from './client-log.ts'
import { type ClientProgram, clientNames, prepareClient } from './client-programs.ts'
import type { Report } from './report.ts'
import { outputOf } from './run-process.ts'
import { startStratalog } from './servers.ts'

/** Connection settings for Stratalog's own client, which verifies the results of the Kafka clients. */
export type ClientAccess = Pick<ClientOptions, 'tls' | 'auth'> & { readonly bootstrap: string }

const WRITTEN_COUNT = 20
/** Prefix of the topics that the clients write, and of the groups that read them. */
export const TOPIC_AND_GROUP_PREFIX = 'written-by-'

export async function checkClients(report: Report, isChosen: (name: string) => boolean): Promise<void> {
  const programs: ClientProgram[] = []
  for (const name of clientNames().filter(isChosen)) {
    try {
      programs.push(await prepareClient(name))
    } catch (error) {
      report.skipped(name, (error as Error).message.replaceAll('\n', ' '))
    }
  }
  if (programs.length === 0) return
  await using server = await startStratalog(3)
  const log = await writeTestLog(server.brokers, 'client-log')
  console.log(`the log has ${log.lines.length} records: ${log.lines.join(', ')}; its end is ${log.end}`)
  for (const program of programs) {
    await report.check(`${program.name} reads the log, commits its end and has no lag`, () =>
      checkReadsLog(program, server.brokers, log),
    )
    await report.check(`${program.name} reads what it wrote`, () =>
      checkRoundTrip(program, { bootstrap: server.brokers }),
    )
  }
}

async function checkReadsLog(
  program: ClientProgram,
  brokers: string,
  { topic, lines, end }: ExpectedLog,
): Promise<void> {
  const group = groupOf(program)
  const found = await read(program, brokers, topic, group, lines.length)
  assertEqual(found.join('\n'), lines.join('\n'), 'its records')
  await assertNoLag({ bootstrap: brokers }, group, topic, end)
}

export async function checkRoundTrip(program: ClientProgram, access: ClientAccess): Promise<void> {
  const { bootstrap: brokers } = access
  const topic = `${TOPIC_AND_GROUP_PREFIX}${groupOf(program)}`
  await using client = createClient(access)
  await client.admin.createTopic({ name: topic, partitionCount: 1, replicationFactor: 3 })
  await outputOf([...program.command, 'write', brokers, topic, String(WRITTEN_COUNT)], { env: program.env ?? {} })
  const found = await read(program, brokers, topic, `${topic}-readers`, WRITTEN_COUNT)
  assertEqual(String(found.length), String(WRITTEN_COUNT), 'the number of its records')
  for (const [offset, line] of found.entries()) {
    if (!line.startsWith(`${offset} `) || !line.endsWith(`-${offset}`)) throw new Error(`record ${offset} is "${line}"`)
  }
  await assertNoLag(access, `${topic}-readers`, topic, WRITTEN_COUNT)
}

/** Reads `count` records with the client, and returns them as `OFFSET VALUE` lines. */
async function read(
  program: ClientProgram,
  brokers: string,
  topic: string,
  group: string,
  count: number,
): Promise<string[]> {
  const command = [...program.command, 'read', brokers, topic, group, String(count)]
  const output = await outputOf(command, { env: program.env ?? {} })
  return output.split('\n').filter((line) => line !== '')
}

async function assertNoLag(access: ClientAccess, group: string, topic: string, end: number): Promise<void> {
  await using client = createClient(access)
  const found = await withRetries(async () => {
    const { partitions } = await client.admin.describeGroup(group)
    const described = partitions.find((each) => each.topic === topic)
    if (described?.lagRecords === null) throw new Error(`the leader of ${topic} does not respond`)
    return described
  })
  assertEqual(String(found?.committedOffset), String(end), 'the committed offset')
  assertEqual(String(found?.lagRecords), '0', 'the lag')
}

function assertEqual(found: string, expected: string, description: string): void {
  if (found !== expected) throw new Error(`${description} should be\n${expected}\nand is\n${found}`)
}

/** The client's name as a valid group id. */
function groupOf({ name }: ClientProgram): string {
  return name.replace(/[^\w.-]+/g, '-').replace(/^-/, '')
}
