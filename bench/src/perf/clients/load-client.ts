/** The client libraries that a load generator can use, by name. Each is imported on demand. */
import type { Client } from './client.ts'

const CLIENTS = {
  kafkajs: async () => (await import('./kafkajs-client.ts')).kafkajsClient,
  platformatic: async () => (await import('./platformatic-client.ts')).platformaticClient,
  beanstalkd: async () => (await import('./beanstalkd-client.ts')).beanstalkdClient,
  nats: async () => (await import('./nats-client.ts')).natsClient,
  rabbitmq: async () => (await import('./rabbitmq-client.ts')).rabbitmqClient,
  'rabbitmq-stream': async () => (await import('./rabbitmq-client.ts')).rabbitmqStreamClient,
  redis: async () => (await import('./redis-client.ts')).redisClient,
  stratalog: async () => (await import('./stratalog-client.ts')).stratalogClient,
} satisfies Record<string, () => Promise<Client>>

export type ClientName = keyof typeof CLIENTS

export function loadClient(name: ClientName): Promise<Client> {
  return CLIENTS[name]()
}
