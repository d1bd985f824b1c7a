/** Applications that write and read continuously, and are occasionally restarted with different connection settings. */
import { setTimeout as delay } from 'node:timers/promises'
import { type Client, createClient } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { Kafka, logLevel } from 'kafkajs'

/** The connection settings of an application. */
export interface ConnectionSettings {
  readonly bootstrap: string
  /** Absent for a connection without TLS and authentication. */
  readonly secured?: { readonly ca: string; readonly user: string; readonly password: string }
}

/** Sends a record, and resolves when a majority of its replicas have it. */
type Send = (value: string) => Promise<void>
type DisposableSend = Send & AsyncDisposable
type OpenSender = (connectionSettings: ConnectionSettings, topic: string) => Promise<DisposableSend>

/**
 * Retries for two minutes, like Kafka's Java client. By default kafkajs gives up after ten seconds without a leader.
 */
const RETRY = { initialRetryTime: 300, maxRetryTime: 10_000, retries: 16 } as const
/** Time between two records of a writer. */
const SEND_INTERVAL_MS = 100

export function openClient({ bootstrap, secured }: ConnectionSettings): Client {
  if (secured === undefined) return createClient({ bootstrap })
  const { ca, user, password } = secured
  return createClient({ bootstrap, tls: { ca }, auth: { user, password } })
}

/** Stratalog's own producer, with its defaults: idempotent, acknowledged by a majority. */
export const openStratalogSender: OpenSender = async (connectionSettings, topic) => {
  const client = openClient(connectionSettings)
  const producer = createProducer(client)
  const send: Send = async (value) => void (await producer.send({ topic, value }))
  return Object.assign(send, {
    [Symbol.asyncDispose]: async () => {
      await producer.close()
      await client.close()
    },
  })
}

/** A kafkajs producer, which uses the Kafka protocol. */
export const openKafkaSender: OpenSender = async ({ bootstrap, secured }, topic) => {
  const security =
    secured === undefined
      ? {}
      : {
          ssl: { ca: [secured.ca] },
          sasl: { mechanism: 'scram-sha-512' as const, username: secured.user, password: secured.password },
        }
  const kafka = new Kafka({ brokers: bootstrap.split(','), logLevel: logLevel.NOTHING, retry: RETRY, ...security })
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1, allowAutoTopicCreation: false })
  await producer.connect()
  // kafkajs partitions a record again on each retry. Without a key, a retry could be written to a second partition.
  const send: Send = async (value) => void (await producer.send({ topic, acks: -1, messages: [{ key: value, value }] }))
  return Object.assign(send, { [Symbol.asyncDispose]: () => producer.disconnect() })
}

export class SteadyWriter {
  readonly #name: string
  readonly #topic: string
  readonly #open: OpenSender
  readonly #acknowledged: string[] = []
  #isStopping = false
  #writeLoop: Promise<void> = Promise.resolve()

  constructor(name: string, topic: string, open: OpenSender) {
    this.#name = name
    this.#topic = topic
    this.#open = open
  }

  get acknowledged(): readonly string[] {
    return this.#acknowledged
  }

  start(connectionSettings: ConnectionSettings): void {
    this.#isStopping = false
    this.#writeLoop = this.#write(connectionSettings)
    // `stop` rethrows the error.
    this.#writeLoop.catch(() => undefined)
  }

  /** Stops writing. Throws the error of the first record that failed. */
  async stop(): Promise<void> {
    this.#isStopping = true
    await this.#writeLoop
  }

  async #write(connectionSettings: ConnectionSettings): Promise<void> {
    await using send = await this.#open(connectionSettings, this.#topic)
    while (!this.#isStopping) {
      const value = `${this.#name} ${this.#acknowledged.length}`
      await send(value)
      this.#acknowledged.push(value)
      await delay(SEND_INTERVAL_MS)
    }
  }
}

/** A consumer that reads continuously as the only member of its group. */
export class SteadyReader {
  readonly #topic: string
  readonly #group: string
  readonly #values: string[] = []
  #stop: () => Promise<void> = async () => undefined
  #readLoop: Promise<void> = Promise.resolve()

  constructor(topic: string, group: string) {
    this.#topic = topic
    this.#group = group
  }

  /** The values read, in order of arrival. */
  get values(): readonly string[] {
    return this.#values
  }

  async start(connectionSettings: ConnectionSettings): Promise<void> {
    const client = openClient(connectionSettings)
    const consumer = createConsumer(client)
    const subscription = await consumer.subscribe({ group: this.#group, topics: [this.#topic], from: 'earliest' })
    this.#readLoop = subscription.run({ handler: ({ value }) => void this.#values.push(String(value)) })
    this.#readLoop.catch(() => undefined)
    this.#stop = async () => {
      await consumer.close()
      await client.close()
    }
  }

  /** Commits what was read and stops. Throws if the reader had already failed. */
  async stop(): Promise<void> {
    await this.#stop()
    await this.#readLoop
  }
}
