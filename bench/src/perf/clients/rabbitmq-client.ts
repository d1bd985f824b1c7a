/**
 * Benchmark client for `rabbitmq-client`, which is loaded from the competitors' install directory.
 *
 * Queue `i` is declared on node `i % nodeCount`, which becomes its leader. It is written and read through that node, so
 * records are not forwarded. The window and prefetch sizes come from RabbitMQ's own benchmarks. AMQP has no batches.
 */
import { importCompetitorPackage } from '../competitors/install-directory.ts'
import { type Client, type ClientTarget, readByCallback, type ValueHandler } from './client.ts'
import { WindowWriter } from './window-writer.ts'

interface Connection {
  acquire(): Promise<Channel>
  close(): Promise<void>
  on(event: 'error', listener: (error: Error) => void): void
}

interface Channel {
  confirmSelect(): Promise<void>
  queueDeclare(options: object): Promise<unknown>
  basicQos(options: { readonly prefetchCount: number }): Promise<void>
  basicPublish(envelope: object, body: Buffer): Promise<void>
  basicConsume(options: object, take: (message: Message) => void): Promise<unknown>
  basicAck(options: { readonly deliveryTag: number; readonly multiple: true }): void
  close(): Promise<void>
}

interface Message {
  readonly deliveryTag: number
  readonly body: Buffer
}

/** Maximum number of unconfirmed publishes per queue. */
const WINDOW_MAX = 3000
const PREFETCH_COUNT = 3000
/** Records that one acknowledgement of a consumer covers. */
const RECORDS_PER_ACK = PREFETCH_COUNT / 4

export const rabbitmqClient: Client = {
  openWriter: async (target) => {
    const { channels, close } = await openChannels(target)
    await Promise.all(channels.map((channel) => channel.confirmSelect()))
    const envelopes = channels.map((_, partition) => ({
      routingKey: queueOf(target.topic, partition),
      durable: true,
    }))
    return new WindowWriter({
      partitionCount: target.partitionCount,
      inFlightRecordsMax: WINDOW_MAX * target.partitionCount,
      sendRecord: (partition, value) => channels[partition]!.basicPublish(envelopes[partition]!, value),
      close,
    })
  },
  openReader: async (target) => {
    const { channels, close } = await openChannels(target)
    const consume = async (channel: Channel, partition: number, deliver: ValueHandler): Promise<void> => {
      await channel.basicQos({ prefetchCount: PREFETCH_COUNT })
      const source = { queue: queueOf(target.topic, partition) }
      await channel.basicConsume(source, ({ deliveryTag, body }) => {
        if (deliveryTag % RECORDS_PER_ACK === 0) channel.basicAck({ deliveryTag, multiple: true })
        deliver(partition, body)
      })
    }
    return {
      read: (take) =>
        readByCallback(take, (deliver) =>
          Promise.all(channels.map((channel, partition) => consume(channel, partition, deliver))),
        ),
      [Symbol.asyncDispose]: close,
    }
  },
}

/** Declares a queue for each partition, with a replica on each of `replicaCount` nodes. */
export async function declareQueues(target: Omit<ClientTarget, 'batching'>, replicaCount: number): Promise<void> {
  const { channels, close } = await openChannels(target)
  const settings = {
    'x-queue-type': 'quorum',
    'x-quorum-initial-group-size': replicaCount,
    'x-queue-leader-locator': 'client-local',
  }
  for (const [partition, channel] of channels.entries()) {
    await channel.queueDeclare({ queue: queueOf(target.topic, partition), durable: true, arguments: settings })
  }
  await close()
}

function queueOf(topic: string, partition: number): string {
  return `${topic}-${partition}`
}

/** Opens a channel for each partition, over one connection to each node. */
async function openChannels({ address, partitionCount }: Omit<ClientTarget, 'batching'>): Promise<{
  readonly channels: readonly Channel[]
  readonly close: () => Promise<void>
}> {
  const { Connection } = await importCompetitorPackage<{ Connection: new (url: string) => Connection }>(
    'rabbitmq-client',
  )
  const connections = address.split(',').map((node) => new Connection(`amqp://guest:guest@${node}`))
  // A connection error also fails the pending calls. A reader has no pending call, and fails on its idle timeout.
  for (const connection of connections) connection.on('error', (error) => console.error(error))
  const channels: Channel[] = []
  for (let partition = 0; partition < partitionCount; partition++) {
    channels.push(await connections[partition % connections.length]!.acquire())
  }
  const close = async (): Promise<void> => {
    // Close the channels first: a connection does not close until its channels have.
    await Promise.all(channels.map((channel) => channel.close()))
    await Promise.all(connections.map((connection) => connection.close()))
  }
  return { channels, close }
}
