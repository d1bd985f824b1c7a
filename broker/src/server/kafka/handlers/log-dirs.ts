/** AlterReplicaLogDirs, which `kafka-reassign-partitions` sends for a plan that names log directories. */
import { resolve } from 'node:path'
import {
  AlterReplicaLogDirs,
  type AlterReplicaLogDirsRequest,
  type AlterReplicaLogDirsResponse,
  type Draft,
  KAFKA_ERRORS,
} from '@stratalog/kafka'
import { isStratalogError } from '@stratalog/proto'
import type { ReplicaApi } from '../../../service/cluster/replica-api.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'

type ErrorCodeOf = (path: string, topic: string, partition: number) => number

export function logDirHandlers(replicas: ReplicaApi): readonly KafkaHandler[] {
  return [
    kafkaHandler(AlterReplicaLogDirs, [1, 2], (context, request) =>
      buildResponse(request, errorCodeResolver(replicas, context)),
    ),
  ]
}

function errorCodeResolver(replicas: ReplicaApi, context: KafkaContext): ErrorCodeOf {
  try {
    const directory = replicas.directoryForMoves(context)
    const stored = new Set(directory.partitions.map(({ topic, partition }) => `${topic}/${partition}`))
    return (path, topic, partition) => {
      if (resolve(path) !== resolve(directory.path)) return KAFKA_ERRORS.LOG_DIR_NOT_FOUND
      // Kafka's tool retries this error until a reassignment has created the replica.
      return stored.has(`${topic}/${partition}`) ? KAFKA_ERRORS.NONE : KAFKA_ERRORS.REPLICA_NOT_AVAILABLE
    }
  } catch (error) {
    if (!isStratalogError(error, 'CLUSTER_AUTHORIZATION_FAILED')) throw error
    return () => KAFKA_ERRORS.CLUSTER_AUTHORIZATION_FAILED
  }
}

function buildResponse(
  { dirs }: AlterReplicaLogDirsRequest,
  errorCodeOf: ErrorCodeOf,
): Draft<AlterReplicaLogDirsResponse> {
  const results = dirs.flatMap(({ path, topics }) =>
    topics.map(({ name, partitions }) => ({
      topicName: name,
      partitions: partitions.map((partitionIndex) => ({
        partitionIndex,
        errorCode: errorCodeOf(path, name, partitionIndex),
      })),
    })),
  )
  return { results }
}
