/**
 * RabbitMQ's quorum queues, with publisher confirms. Both `takeOne` and `work` consume with a prefetch limit, because
 * `basic.get` is slower and RabbitMQ's manual advises against it. RabbitMQ does not confirm consumer acknowledgements,
 * so the client cannot tell when they are stored.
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

export const openRabbitmqQueue: OpenWorkQueue = async ({ address, queue: topic, lanes }) => {
  const { Connection } = await importCompetitorPackage<{ Connection: new (url: string) => Connection }>(
    'rabbitmq-client',
  )
  const connection = new Connection(`amqp://guest:guest@${address.split(',')[0]}`)
  connection.on('error', (error) => console.error(error))
  // The queue of the topic's first partition.
  const queue = `${topic}-0`
  const writing = await connection.acquire()
  await writing.confirmSelect()
  const waiting: ((message: Message) => void)[] = []
  const arrived: Message[] = []
  let reading: Promise<Channel> | null = null
  const consume = async (): Promise<Channel> => {
    const channel = await connection.acquire()
    await channel.basicQos({ prefetchCount: lanes })
    await channel.basicConsume({ queue }, (message) => {
      const take = waiting.shift()
      if (take === undefined) arrived.push(message)
      else take(message)
    })
    return channel
  }
  return {
    put: (value) => writing.basicPublish({ routingKey: queue, durable: true }, value),
    takeOne: async () => {
      reading ??= consume()
      const channel = await reading
      const message = arrived.shift() ?? (await new Promise<Message>((resolve) => waiting.push(resolve)))
      channel.basicAck({ deliveryTag: message.deliveryTag })
      return message.body
    },
    work: async (prefetchCount, handle) => {
      const channel = await connection.acquire()
      await channel.basicQos({ prefetchCount })
      const over = withResolvers<void>()
      let isOver = false
      await channel.basicConsume({ queue }, ({ deliveryTag, body }) => {
        // Jobs that arrive after the end are requeued when the channel is closed.
        if (isOver) return
        channel.basicAck({ deliveryTag })
        isOver = !handle(body)
        if (isOver) over.resolve()
      })
      await over.promise
      await channel.close()
    },
    [Symbol.asyncDispose]: async () => {
      await (await reading)?.close()
      await writing.close()
      await connection.close()
    },
  }
}
