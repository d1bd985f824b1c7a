/** Handlers that test, describe and sync the bucket of tiered storage. */
import type { BucketOperations } from '@stratalog/proto/http-api'
import { apiErrorOf } from '../error-response.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'

export function bucketHandlers({ services }: HandlerOptions): Handlers<BucketOperations> {
  const { bucket } = services
  return {
    describeBucket: async (call, { topic }) => {
      const { partitions, brokers } = await bucket.describe(call, topic ?? null)
      return {
        partitions: partitions.map((partition) => ({ ...partition, problems: [...partition.problems] })),
        brokers: brokers.map(({ brokerId, error, usage }) => ({
          brokerId,
          error: error && apiErrorOf(error),
          usage: usage && { ...usage, requests: [...usage.requests], problems: [...usage.problems] },
        })),
      }
    },
    checkBucket: async (call) => ({
      brokers: (await bucket.check(call)).map((each) => ({ ...each, error: each.error && apiErrorOf(each.error) })),
    }),
    syncBucket: async (call, { topic, timeoutMs }) => ({
      partitions: await bucket.sync(call, topic ?? null, timeoutMs),
    }),
  }
}
