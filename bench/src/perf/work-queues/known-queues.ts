/** Work queue adapters by client name, loaded on first use. */
import type { OpenWorkQueue } from './work-queue.ts'

const QUEUES = {
  stratalog: async () => (await import('./stratalog-queue.ts')).openStratalogQueue,
  redis: async () => (await import('./redis-queues.ts')).openRedisStream,
  'redis-list': async () => (await import('./redis-queues.ts')).openRedisList,
  bullmq: async () => (await import('./bullmq-queue.ts')).openBullmqQueue,
  beanstalkd: async () => (await import('./beanstalkd-queue.ts')).openBeanstalkdQueue,
  rabbitmq: async () => (await import('./rabbitmq-queue.ts')).openRabbitmqQueue,
} satisfies Record<string, () => Promise<OpenWorkQueue>>

export type QueueName = keyof typeof QUEUES

export function isQueueName(name: string): name is QueueName {
  return name in QUEUES
}

export function loadWorkQueue(name: QueueName): Promise<OpenWorkQueue> {
  return QUEUES[name]()
}
