/**
 * Recognizes kafkajs, whose batches must not be rejected merely to learn whether an earlier one is outstanding.
 *
 * It has one Produce request in flight per broker, and renumbers each attempt, so nothing is outstanding. It also
 * partitions its records again: the retry of a record without a key goes to another partition, would be rejected there as
 * well, and can be lost if a part of the request has succeeded.
 *
 * kafkajs does not name itself. It sends Produce version 7, and batches with leader epoch 0, where Java's have -1. Old
 * releases of librdkafka do the same, but begin each connection with another version of ApiVersions.
 */
import { leaderEpochOf } from '@stratalog/proto/records'
import type { ClientConnection } from '../../service/request-context.ts'
import type { KafkaContext } from './handler.ts'

const KAFKAJS_API_VERSIONS_VERSION = 2
const KAFKAJS_PRODUCE_VERSION = 7

const otherClients = new WeakSet<ClientConnection>()

/** Call it for each ApiVersions request. kafkajs sends one only on its first connection. */
export function onApiVersions({ connection, apiVersion }: KafkaContext): void {
  if (apiVersion !== KAFKAJS_API_VERSIONS_VERSION) otherClients.add(connection)
}

/** @param batch a batch of the Produce request, as it was received. */
export function isSentAlone({ connection, apiVersion }: KafkaContext, batch: Buffer): boolean {
  return apiVersion === KAFKAJS_PRODUCE_VERSION && leaderEpochOf(batch, 0) === 0 && !otherClients.has(connection)
}
