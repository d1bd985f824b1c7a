/** The client libraries that a load generator can use, by name. Each is imported on demand. */
import type { Client } from './client.ts'

const CLIENTS = {
  beanstalkd: async () => (await import('./beanstalkd-client.ts')).beanstalkdClient,
  nats: async () => (await import('./nats-client.ts')).natsClient,
  rabbitmq: async () => (await import('./rabbitmq-client.ts')).rabbitmqClient,
  redis: async () => (await import('./redis-client.ts')).redisClient,
  stratalog: async () => (await import('./stratalog-client.ts')).stratalogClient,
} satisfies Record<string, () => Promise<Client>>

export type ClientName = keyof typeof CLIENTS

export function loadClient(name: ClientName): Promise<Client> {
  return CLIENTS[name]()
}
