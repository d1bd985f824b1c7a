/**
 * The CLI queries that the compatibility checks run against the data of an earlier release. Each query is keyed by the
 * name of the file that holds its expected result, in the `expected/` directory of that release's data archive.
 *
 * A `.txt` file holds lines, which are compared in any order because each line identifies its record or entry. A
 * `.json` file holds one value.
 */
import { createHash } from 'node:crypto'
import { type Cli, linesOf } from './cli.ts'

type Observation = (cli: Cli) => Promise<unknown>
type Row = Readonly<Record<string, unknown>>

interface Topic {
  readonly name: string
  readonly topicId: string
  readonly replicationFactor: number
  readonly configs: Row
  readonly partitions: readonly Row[]
}

const RECORD_TOPICS = ['orders-none', 'orders-gzip', 'orders-snappy', 'orders-lz4', 'orders-zstd', 'trimmed']
const NOT_FOUND_STATUS = 3
const QUEUES = ['mail', 'ranked']

export const OBSERVATIONS: ReadonlyMap<string, Observation> = new Map<string, Observation>([
  ...RECORD_TOPICS.map(
    (topic) => [`${topic}.txt`, (cli: Cli) => cli.consume(topic, '%p@%o %T %K %k %V %v %h')] as const,
  ),
  ['latest.txt', latestRecords],
  ['topics.json', topics],
  ['billing.json', (cli) => committedOffsets(cli, 'billing')],
  // Since 0.2.0:
  ['users.txt', (cli) => listFields(cli, ['user', 'list'], ['name', 'mechanisms'])],
  [
    'acls.txt',
    (cli) =>
      listFields(cli, ['acl', 'list'], ['principal', 'resourceType', 'pattern', 'name', 'operation', 'permission']),
  ],
  ['quotas.txt', (cli) => listFields(cli, ['quota', 'list'], ['entity', 'quotas'])],
  [
    'kafka-readers.txt',
    async (cli) => (await committedOffsets(cli, 'kafka-readers')).map((row) => JSON.stringify(row)),
  ],
  ['classic.txt', (cli) => cli.consume('classic', '%o %v')],
  ['ledger.txt', (cli) => cli.consume('ledger', '%o %v')],
  ['mail-dead.txt', (cli) => cli.consume('mail.dead', '%v')],
  ...QUEUES.map((queue) => [`${queue}-counts.txt`, (cli: Cli) => jobCounts(cli, queue)] as const),
  ...QUEUES.map(
    (queue) =>
      [
        `${queue}-jobs.txt`,
        (cli: Cli) => listFields(cli, ['queue', 'peek', queue, '--count', '50'], ['id', 'value']),
      ] as const,
  ),
  // Since 0.3.0:
  ['schemas.txt', schemas],
  ['payments.txt', async (cli) => linesOf(await cli.run(['consume', 'payments', '--quiet']))],
  ['history.txt', (cli) => Promise.all(['history', 'history-fork'].map((topic) => digestOf(cli, topic)))],
  ['routed.txt', routedGroup],
  // Since 0.4.0:
  ['keys.txt', keys],
  // Since 0.5.0:
  ['journaled.txt', (cli) => cli.consume('journaled', '%p@%o %k %v')],
  // Since 0.6.0:
  ['tenants-counts.txt', (cli) => jobCounts(cli, 'tenants')],
  ['tenants-jobs.txt', (cli) => listFields(cli, ['queue', 'peek', 'tenants', '--count', '5'], ['id', 'value'])],
  ['tenants-dead.txt', (cli) => cli.consume('tenants.dead', '%v')],
  ['totals-state.txt', async (cli) => [...(await lastRecords(cli, 'totals.state')).values()]],
  ['totals.json', (cli) => committedOffsets(cli, 'totals')],
  [
    'tenants-configs.json',
    async (cli) => (await cli.json<Topic[]>('topic', 'describe', 'tenants', 'sales')).map(({ configs }) => configs),
  ],
  ['moved-keys.txt', (cli) => topicsWithMovedKeys(cli, ['sales', 'widened'])],
])

function pick(row: Row, fields: readonly string[]): unknown[] {
  return fields.map((field) => row[field])
}

async function listFields(cli: Cli, args: readonly string[], fields: readonly string[]): Promise<string[]> {
  return (await cli.json<Row[]>(...args)).map((row) => JSON.stringify(pick(row, fields)))
}

/** The last record of each key. Compaction may remove the others at any time. */
async function lastRecords(cli: Cli, topic: string): Promise<Map<string | undefined, string>> {
  return new Map((await cli.consume(topic, '%k %o %v')).map((line) => [line.split(' ')[0], line]))
}

/** Compaction may also remove the tombstone of `user-7`. */
async function latestRecords(cli: Cli): Promise<string[]> {
  const lastByKey = await lastRecords(cli, 'latest')
  lastByKey.delete('user-7')
  return [...lastByKey.values()]
}

async function topics(cli: Cli): Promise<unknown[]> {
  const described = await cli.json<Topic[]>('topic', 'describe', 'orders-none', 'orders-gzip', 'latest', 'trimmed')
  return described
    .toSorted((a, b) => a.name.localeCompare(b.name))
    .map(({ name, topicId, replicationFactor, configs, partitions }) => [
      name,
      topicId,
      replicationFactor,
      configs,
      partitions.map((partition) => pick(partition, ['partition', 'logStartOffset', 'visibleEnd'])),
    ])
}

export async function topicsWithMovedKeys(cli: Cli, names: readonly string[]): Promise<string[]> {
  const descriptions = await Promise.all(names.map((name) => cli.run(['topic', 'describe', name])))
  return names.filter((_, index) => /keys\.moved +true/.test(descriptions[index]!))
}

async function committedOffsets(cli: Cli, group: string): Promise<unknown[][]> {
  const { partitions } = await cli.json<{ partitions: Row[] }>('group', 'describe', group)
  return partitions.map((partition) => pick(partition, ['topic', 'partition', 'committedOffset'])).sort()
}

async function jobCounts(cli: Cli, queue: string): Promise<string[]> {
  type Counts = Record<'ready' | 'delayed' | 'taken' | 'scheduled' | 'dead', number>
  const { ready, delayed, taken, scheduled, dead } = await cli.json<Counts>('queue', 'stats', queue)
  return [JSON.stringify([ready + delayed + taken, scheduled, dead])]
}

async function schemas(cli: Cli): Promise<string[]> {
  const paths = ['subjects/payments-value/versions', 'schemas/ids/2/schema', 'config/payments-value']
  const [versions, schema, config] = await Promise.all(paths.map((path) => cli.get(path)))
  const withSortedKeys = (_: string, value: unknown): unknown =>
    value?.constructor === Object ? Object.fromEntries(Object.entries(value).sort()) : value
  return [
    JSON.stringify(versions),
    JSON.stringify(schema, withSortedKeys),
    String((config as Row)['compatibilityLevel']),
  ]
}

/** As `sha256sum` prints it. */
async function digestOf(cli: Cli, topic: string): Promise<string> {
  const lines = await cli.consume(topic, '%o %v')
  return `${createHash('sha256')
    .update(`${lines.join('\n')}\n`)
    .digest('hex')}  -`
}

async function routedGroup(cli: Cli): Promise<string[]> {
  type Stats = { ready: number; controls: { paused: boolean; rateLimit: Row; bindings: Row[] } }
  const { ready, controls } = await cli.json<Stats>('queue', 'stats', 'routed', '--group', 'europe')
  return [JSON.stringify([ready, controls.paused, controls.rateLimit['max'], controls.bindings[0]!['key']])]
}

async function keys(cli: Cli): Promise<string[]> {
  const read = (command: string): Promise<string> =>
    cli.run(['key', command, 'stock', 'item-1', '--format', '%o %v\\n'])
  await cli.run(['key', 'get', 'stock', 'item-2'], '', NOT_FOUND_STATUS)
  const query = 'select count(*) as keys, sum(count) as total from stock'
  const totals = await cli.run(['sql', '--latest', query, '--format', 'csv'])
  return linesOf(`${await read('get')}${await read('history')}item-2: status ${NOT_FOUND_STATUS}\n${totals}`)
}
