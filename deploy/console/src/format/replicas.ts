/** Formats a topic's replication factor. */
import type { Topic } from '@stratalog/proto/http-api'
import { counted } from './numbers.ts'

/** `3 replicas`, or `1 to 3 replicas` if the partitions differ. */
export function replicasText({ replicationFactor: min, replicationFactorMax: max = min }: Topic): string {
  return `${min === max ? '' : `${min} to `}${counted(max, 'replica')}`
}
