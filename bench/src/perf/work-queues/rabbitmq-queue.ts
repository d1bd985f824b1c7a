/**
 * The benchmark's work queue client for RabbitMQ's quorum queues, with publisher confirms. Both `takeOne` and `work`
 * consume with a prefetch limit, because `basic.get` is slower and RabbitMQ's manual advises against it. RabbitMQ does
 * not confirm consumer acknowledgements, so the client cannot tell when they are stored.
 */

import { withResolvers } from '@stratalog/proto'
import { importCompetitorPackage } from '../competitors/install-directory.ts'
import type { OpenWorkQueue } from './work-queue.ts'

interface Connection {
  acquire(): Promise<Channel>
  close(): Promise<void>
  on(event: 'error', listener: (error: Error) => void): void
}

interface Message {
  readonly deliveryTag: number
  readonly body: Buffer
}

interface Channel {
  confirmSelect(): Promise<void>
  basicQos(options: { readonly prefetchCount: number }): Promise<void>
  basicPublish(envelope: object, body: Buffer): Promise<void>
  basicConsume(options: object, take: (message: Message) => void): Promise<unknown>
  basicAck(options: { readonly deliveryTag: number }): void
  close(): Promise<void>
}

export const openRabbitmqQueue: OpenWorkQueue = async ({ address, queue: topic, concurrency }) => {
  const { Connection } = await importCompetitorPackage<{ Connection: new (url: string) => Connection }>(
    'rabbitmq-client',
  )
  const connection = new Connection(`amqp://guest:guest@${address.split(',')[0]}`)
  connection.on('error', (error) => console.error(error))
  // The queue of the topic's first partition.
  const queue = `${topic}-0`
  const publishChannel = await connection.acquire()
  await publishChannel.confirmSelect()
  const waitingTakers: ((message: Message) => void)[] = []
  const bufferedMessages: Message[] = []
  let consumeChannel: Promise<Channel> | null = null
  const consume = async (): Promise<Channel> => {
    const channel = await connection.acquire()
    await channel.basicQos({ prefetchCount: concurrency })
    await channel.basicConsume({ queue }, (message) => {
      const take = waitingTakers.shift()
      if (take === undefined) bufferedMessages.push(message)
      else take(message)
    })
    return channel
  }
  return {
    put: (value) => publishChannel.basicPublish({ routingKey: queue, durable: true }, value),
    takeOne: async () => {
      consumeChannel ??= consume()
      const channel = await consumeChannel
      const message = bufferedMessages.shift() ?? (await new Promise<Message>((resolve) => waitingTakers.push(resolve)))
      channel.basicAck({ deliveryTag: message.deliveryTag })
      return message.body
    },
    work: async (prefetchCount, handle) => {
      const channel = await connection.acquire()
      await channel.basicQos({ prefetchCount })
      const finished = withResolvers<void>()
      let isFinished = false
      await channel.basicConsume({ queue }, ({ deliveryTag, body }) => {
        // Ignore jobs that arrive after `handle` has returned false. RabbitMQ requeues them when the channel closes.
        if (isFinished) return
        channel.basicAck({ deliveryTag })
        isFinished = !handle(body)
        if (isFinished) finished.resolve()
      })
      await finished.promise
      await channel.close()
    },
    [Symbol.asyncDispose]: async () => {
      await (await consumeChannel)?.close()
      await publishChannel.close()
      await connection.close()
    },
  }
}
