/** Fills a cluster with every kind of state that a data directory holds, and reads it back as a user would. */
import { type Client, createClient, SILENT_LOGGER } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { Cli } from '../compat/cli.ts'
import { TIERED } from '../tiering/tiering-fixture.ts'

const SEGMENT_BYTES = 1024 * 1024

export type StoredState = Readonly<Record<string, unknown>>

export function clientOf(bootstrap: string): Client {
  return createClient({ bootstrap, logger: SILENT_LOGGER })
}

/** Writes the state that an older copy of the data directories has. */
export async function writeFirstState(bootstrap: string): Promise<void> {
  await using client = clientOf(bootstrap)
  const { admin } = client
  await admin.createTopic({ name: 'orders', partitionCount: 1, configs: { 'segment.bytes': String(SEGMENT_BYTES) } })
  await admin.createTopic({ name: 'archive', partitionCount: 1, configs: TIERED })
  await admin.createTopic({ name: 'deleted', partitionCount: 1 })
  await new Cli(bootstrap).run(['produce', 'deleted'], 'kept\n')
  await admin.deleteTopic('deleted')
  await writeRound(client, bootstrap, 'first', 70)
}

/** Changes every part of the state. */
export async function writeMoreState(bootstrap: string, round: string): Promise<void> {
  await using client = clientOf(bootstrap)
  await client.admin.createTopic({ name: `topic-${round}`, partitionCount: 1 })
  await writeRound(client, bootstrap, round, 10)
}

async function writeRound(client: Client, bootstrap: string, round: string, recordCount: number): Promise<void> {
  const cli = new Cli(bootstrap)
  await using producer = createProducer(client, { compression: 'none' })
  const value = Buffer.alloc(SEGMENT_BYTES / 64, round)
  for (let index = 0; index < recordCount; index++)
    await producer.send({ topic: 'orders', key: `${round}-${index}`, value })
  await producer.transaction((tx) => tx.send({ topic: 'orders', key: `${round}-committed`, value }))
  await writeAborted(client, value)
  await producer.send({ topic: 'archive', key: round, value: round })
  await cli.run(['bucket', 'sync'])
  await cli.run(['group', 'seek', 'billing', '--topic', 'orders', '--to', 'latest', '--yes'])
  await cli.run(['queue', 'put', 'mail', round])
  await cli.run(['queue', 'put', 'mail', '--delay', '24h', `${round} later`])
  await cli.run(['user', 'add', `user-${round}`], 'a long enough password\n')
}

/** Writes more than a transaction buffers, so that the records reach the log before it is aborted. */
async function writeAborted(client: Client, value: Buffer): Promise<void> {
  await using producer = createProducer(client, { compression: 'none', bufferMemoryBytes: 2 * SEGMENT_BYTES })
  const reason = new Error('aborted')
  const aborted = producer.transaction(async (tx) => {
    for (let index = 0; index < 140; index++) await tx.send({ topic: 'orders', key: 'aborted', value })
    throw reason
  })
  await aborted.catch((error: unknown) => (error === reason ? undefined : Promise.reject(error)))
}

/** Undeletes a topic, so it can be called only once for a copy of the data directories. */
export async function readState(bootstrap: string): Promise<StoredState> {
  const cli = new Cli(bootstrap)
  await using client = clientOf(bootstrap)
  const topics = await client.admin.listTopics()
  const { partitions } = await cli.json<{ partitions: { committedOffset: number }[] }>('group', 'describe', 'billing')
  const { ready, scheduled } = await cli.json<Record<string, number>>('queue', 'stats', 'mail')
  await cli.run(['topic', 'undelete', 'deleted'])
  const records: Record<string, string[]> = {}
  for (const topic of ['orders', 'archive', 'deleted']) records[topic] = await cli.consume(topic, '%o %k %V')
  return {
    topics: topics.map(({ name, topicId }) => `${name} ${Buffer.from(topicId).toString('hex')}`).sort(),
    offsets: partitions.map(({ committedOffset }) => committedOffset),
    jobs: [ready, scheduled],
    users: (await cli.json<{ name: string }[]>('user', 'list')).map(({ name }) => name).sort(),
    records,
  }
}
