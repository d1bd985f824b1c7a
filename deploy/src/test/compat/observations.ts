/**
 * The CLI queries that the compatibility checks run against the data of an earlier release. Each query is keyed by the
 * name of the file that holds its expected result, in the `expected/` directory of that release's data archive.
 *
 * A `.txt` file holds lines, which are compared in any order because each line identifies its record or entry. A
 * `.json` file holds one value.
 */
import type { Cli } from './cli.ts'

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
])

function pick(row: Row, fields: readonly string[]): unknown[] {
  return fields.map((field) => row[field])
}

async function listFields(cli: Cli, args: readonly string[], fields: readonly string[]): Promise<string[]> {
  return (await cli.json<Row[]>(...args)).map((row) => JSON.stringify(pick(row, fields)))
}

/** The last record of each key. Compaction may remove the others at any time, and also the tombstone of `user-7`. */
async function latestRecords(cli: Cli): Promise<string[]> {
  const lastByKey = new Map((await cli.consume('latest', '%k %o %v')).map((line) => [line.split(' ')[0], line]))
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

async function committedOffsets(cli: Cli, group: string): Promise<unknown[][]> {
  const { partitions } = await cli.json<{ partitions: Row[] }>('group', 'describe', group)
  return partitions.map((partition) => pick(partition, ['topic', 'partition', 'committedOffset'])).sort()
}

async function jobCounts(cli: Cli, queue: string): Promise<string[]> {
  type Counts = Record<'ready' | 'delayed' | 'taken' | 'scheduled' | 'dead', number>
  const { ready, delayed, taken, scheduled, dead } = await cli.json<Counts>('queue', 'stats', queue)
  return [JSON.stringify([ready + delayed + taken, scheduled, dead])]
}
