/** The settings of a Kafka node with tiered storage in a directory, from Kafka's guide "Tiered Storage". */
import type { TieringOptions } from '../../systems/system.ts'
import { KAFKA_TIERING_CLASS_PATH } from './kafka-recipe.ts'
import { majorityOf } from './node-properties.ts'

/** The intervals are shorter than Kafka's defaults of 30 s and 5 min, so that a run does not wait for them. */
export function tieringProperties(
  directory: string,
  { readBytesPerSecond }: TieringOptions,
  nodeCount: number,
): Record<string, string | number> {
  return {
    'remote.log.storage.system.enable': 'true',
    'remote.log.storage.manager.class.name': 'org.apache.kafka.server.log.remote.storage.LocalTieredStorage',
    'remote.log.storage.manager.class.path': KAFKA_TIERING_CLASS_PATH,
    'remote.log.metadata.manager.listener.name': 'PLAINTEXT',
    'rsm.config.dir': directory,
    'rlmm.config.remote.log.metadata.topic.replication.factor': nodeCount,
    'rlmm.config.remote.log.metadata.topic.min.isr': majorityOf(nodeCount),
    'rlmm.config.remote.log.metadata.topic.num.partitions': 1,
    'remote.log.manager.task.interval.ms': 1000,
    'log.retention.check.interval.ms': 1000,
    'log.initial.task.delay.ms': 1000,
    'log.segment.delete.delay.ms': 0,
    ...(readBytesPerSecond && { 'remote.log.manager.fetch.max.bytes.per.second': readBytesPerSecond }),
  }
}
