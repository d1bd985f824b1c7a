/** Every system that the bench can measure, by name. */
import { beanstalkdSystem } from '../competitors/beanstalkd/beanstalkd-system.ts'
import { kafkaSystem } from '../competitors/kafka/kafka-system.ts'
import { natsSystem } from '../competitors/nats/nats-system.ts'
import { rabbitmqSystem } from '../competitors/rabbitmq/rabbitmq-system.ts'
import { redisSystem } from '../competitors/redis/redis-system.ts'
import { bareSystem } from './bare-system.ts'
import { nullBrokerSystem } from './null-broker-system.ts'
import { stratalogSystem } from './stratalog-system.ts'
import type { SystemKind } from './system.ts'

export const KNOWN_SYSTEMS: ReadonlyMap<string, SystemKind> = new Map(
  [
    stratalogSystem,
    bareSystem,
    nullBrokerSystem,
    kafkaSystem,
    natsSystem,
    rabbitmqSystem,
    redisSystem,
    beanstalkdSystem,
  ].map((kind) => [kind.name, kind]),
)
