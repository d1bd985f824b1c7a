/**
 * Checks that running producers continue, in order and without errors, in partitions that do not know them: after their
 * expiry, under a new leader, and in a re-created topic.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { type Client, createClient } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { DescribeProducers } from '@stratalog/kafka'
import { withRetries } from '../../with-retries.ts'
import { type ClientProgram, clientNames, prepareClient, stratalogProgram } from './client-programs.ts'
import type { Report } from './report.ts'
import { RawConnection } from './requests/raw-connection.ts'
import { startStratalog } from './servers.ts'

type ProducerKind = 'idempotent' | 'transactional'

/** More than the attempts of kafkajs, which sends each attempt of a record without a key to another partition. */
const PARTITION_COUNT = 8
/** Enough for more than five batches in each partition. */
const BURST_COUNT = 100
const BROKER_COUNT = 3
const PROGRAM_TIMEOUT_MS = 300_000
const SETTINGS = {
  'producer.id.expiration.ms': '3000',
  'retention.check.ms': '100',
  'auto.create.topics.enable': 'false',
}

export async function checkSequences(report: Report, isChosen: (name: string) => boolean): Promise<void> {
  const names = clientNames().filter((name) => /^(kafka-clients|confluent-kafka|kafkajs) /.test(name) && isChosen(name))
  const own = stratalogProgram()
  if (names.length === 0 && !isChosen(own.name)) return
  await using server = await startStratalog(BROKER_COUNT, SETTINGS)
  const check = (program: ClientProgram, kind: ProducerKind): Promise<void> =>
    report.check(`${program.name}, ${kind}, continues after its expiry, a new leader and a re-created topic`, () =>
      checkProducer(program, server.brokers, kind),
    )
  if (isChosen(own.name)) await check(own, 'idempotent')
  for (const name of names) {
    const program = await prepareClient(name).catch((error: Error) => report.skipped(name, error.message))
    if (program === undefined) continue
    await check(program, 'idempotent')
    await check(program, 'transactional')
  }
}

async function checkProducer(program: ClientProgram, brokers: string, kind: ProducerKind): Promise<void> {
  const topic = `${program.name}-${kind}`.replace(/\W+/g, '-')
  await using client = createClient({ bootstrap: brokers })
  const createTopic = () =>
    client.admin.createTopic({ name: topic, partitionCount: PARTITION_COUNT, replicationFactor: BROKER_COUNT })
  await createTopic()
  await using producer = new PipeProducer(program, [brokers, topic, ...(kind === 'transactional' ? [topic] : [])])
  // kafkajs can drop records of a request for several partitions after a leader change.
  const counts = program.name.startsWith('kafkajs') ? Array<number>(2 * PARTITION_COUNT).fill(1) : [BURST_COUNT]
  const sent: number[] = []
  const sendAndVerify = async (when: string): Promise<void> => {
    for (const count of counts) sent.push(...(await producer.send(count, when)))
    // A transaction becomes visible shortly after its commit.
    const partitions = await withRetries(async () => {
      const stored = await storedNumbers(client, topic)
      assert.deepEqual(ascending(stored.flat()), sent, `records are missing or duplicated ${when}`)
      return stored
    })
    assert.deepEqual(partitions, partitions.map(ascending), `the records are out of order ${when}`)
  }
  await sendAndVerify('at first')
  await untilExpired(brokers, topic)
  await sendAndVerify('after the expiry')
  await untilExpired(brokers, topic)
  await moveLeaders(client, topic, await leaderEpochMax(client, topic))
  await sendAndVerify('under new leaders')

  const oldEpoch = await leaderEpochMax(client, topic)
  await client.admin.deleteTopic(topic)
  await createTopic()
  // librdkafka ignores the leaders of a re-created topic while their epochs are below those of the deleted one.
  await moveLeaders(client, topic, oldEpoch)
  sent.length = 0
  await sendAndVerify('in the re-created topic')
}

async function leaderEpochMax({ admin }: Client, topic: string): Promise<number> {
  return Math.max(...(await admin.describePartitions({ topics: [topic] })).map(({ leaderEpoch }) => leaderEpoch))
}

/** Transfers each partition's leadership until its epoch is above `epoch`. */
async function moveLeaders({ admin }: Client, topic: string, epoch: number): Promise<void> {
  await withRetries(async () => {
    const behind = (await admin.describePartitions({ topics: [topic] })).filter((each) => each.leaderEpoch <= epoch)
    for (const { partition, leaderId } of behind)
      await admin.transferLeader(topic, partition, ((leaderId ?? 0) % BROKER_COUNT) + 1)
    if (behind.length > 0) throw new Error(`${topic} has leader epochs up to ${epoch}`)
  })
}

function ascending(numbers: readonly number[]): number[] {
  return numbers.toSorted((a, b) => a - b)
}

/** The committed values of each partition. */
async function storedNumbers(client: Client, topic: string): Promise<number[][]> {
  await using consumer = createConsumer(client)
  const partitions = Array.from({ length: PARTITION_COUNT }, (): number[] => [])
  for await (const { partition, value } of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' }))
    partitions[partition]!.push(Number(String(value)))
  return partitions
}

/** Waits until no broker reports a producer for the topic. */
async function untilExpired(brokers: string, topic: string): Promise<void> {
  const partitionIndexes = Array.from({ length: PARTITION_COUNT }, (_, index) => index)
  for (const address of brokers.split(',')) {
    using connection = await RawConnection.open(address)
    await withRetries(async () => {
      const { topics } = await connection.call(DescribeProducers, 0, { topics: [{ name: topic, partitionIndexes }] })
      if (topics[0]!.partitions.some(({ activeProducers }) => activeProducers.length > 0))
        throw new Error(`the producer of ${topic} has not expired`)
    })
  }
}

/** Runs the command `pipe` of a program, and has it write consecutive numbers. */
class PipeProducer implements AsyncDisposable {
  readonly #child
  readonly #closed: Promise<unknown>
  readonly #lines: AsyncIterator<string>
  #output = ''
  #nextNumber = 0

  constructor({ command: [program = '', ...command], env }: ClientProgram, args: readonly string[]) {
    const options = { env: { ...process.env, ...env }, timeout: PROGRAM_TIMEOUT_MS, killSignal: 'SIGKILL' } as const
    this.#child = spawn(program, [...command, 'pipe', ...args], options)
    this.#closed = once(this.#child, 'close')
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]()
    this.#child.stdin.on('error', () => {})
    this.#child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#output += text
    })
  }

  /** Resolves with the numbers once they are acknowledged. */
  async send(count: number, when: string): Promise<number[]> {
    const numbers = Array.from({ length: count }, () => this.#nextNumber++)
    this.#child.stdin.write(`${numbers.join(' ')}\n`)
    for (let line = await this.#lines.next(); line.done !== true; line = await this.#lines.next()) {
      if (line.value === 'acked') return numbers
      this.#output += `${line.value}\n`
    }
    await this.#closed
    throw new Error(`the producer has failed ${when}: ${this.#output.slice(-1500)}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#closed
  }
}
