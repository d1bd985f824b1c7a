/** The part of the Admin service that tests, describes and syncs the bucket of tiered storage. */
import { AdminService, type stratalog, toErrorDetail } from '@stratalog/proto'
import type { BucketApi, BucketBroker } from '../../service/bucket/bucket-api.ts'
import type { TieredPartition } from '../../service/bucket/tiered-partitions.ts'
import type { GrpcServer } from './grpc-server.ts'

export function bindBucket(server: GrpcServer, bucket: BucketApi): void {
  server.unary(AdminService.checkBucket, async (_, context) => ({
    brokers: (await bucket.check(context)).map(({ brokerId, url, error }) => ({
      brokerId,
      url: url ?? '',
      error: error && toErrorDetail(error),
    })),
  }))
  server.unary(AdminService.describeBucket, async ({ topic }, context) => {
    const { partitions, brokers } = await bucket.describe(context, topic || null)
    return { partitions: partitions.map(partitionMessage), brokers: brokers.map(brokerMessage) }
  })
  server.unary(AdminService.syncBucket, async ({ topic, timeoutMs, overwrite }, context) => ({
    partitions: await bucket.sync(context, topic || null, timeoutMs || null, overwrite),
  }))
}

function partitionMessage(partition: TieredPartition): stratalog.v1.TieredPartition.$Properties {
  const { leaderId, status, problems } = partition
  return {
    ...partition,
    leaderId: leaderId ?? -1,
    status: status && { ...status, remoteEndOffset: status.remoteEndOffset ?? -1 },
    problems: [...problems],
  }
}

function brokerMessage({ brokerId, error, usage }: BucketBroker): stratalog.v1.BucketBroker.$Properties {
  return {
    brokerId,
    error: error && toErrorDetail(error),
    usage: usage && { ...usage, requests: [...usage.requests], problems: [...usage.problems] },
  }
}
