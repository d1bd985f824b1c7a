/** The error for a partition that its topic does not have. */
import { StratalogError } from '@stratalog/client'

/** @param count the topic's partition count. */
export function noSuchPartition(topic: string, partition: number, count: number): StratalogError {
  const message = `topic ${topic} has no partition ${partition}: it has ${count}, numbered from 0`
  return new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', message, { topic, partition })
}
