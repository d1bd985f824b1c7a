/**
 * Tiered storage: tests the brokers' bucket, reports what is uploaded, and uploads on request. End offsets are
 * exclusive.
 */
import {
  AdminService,
  checkOptions,
  fromErrorDetail,
  type OptionNames,
  StratalogError,
  type stratalog,
} from '@stratalog/proto'
import { sendChange, sendRequest } from '../calls/retried-call.ts'
import type { RpcCaller } from '../calls/rpc-caller.ts'
import { nullIfNegative } from '../connection/address.ts'
import { checkedInteger, checkedString } from '../option-check.ts'
import type { CallOptions } from './admin-types.ts'

export interface BucketScope {
  /** Default: all tiered topics that the caller may describe. */
  readonly topic?: string | undefined
}

export interface BucketSyncScope extends BucketScope {
  /**
   * Whether to delete the records in the bucket that the logs lack or contradict, as they may after a restore from
   * snapshots. Requires `topic`, and Delete on it. Default false.
   */
  readonly overwrite?: boolean | undefined
}

export interface BucketCheck {
  readonly brokerId: number
  /** The broker's bucket; `null` if the broker is unreachable or has none. */
  readonly url: string | null
  /** `null` if the broker can use the bucket. BROKER_NOT_AVAILABLE if the broker is unreachable. */
  readonly error: StratalogError | null
}

export interface BucketDescription {
  /** By topic name, then partition. */
  readonly partitions: readonly TieredPartition[]
  /** All brokers, by id. */
  readonly brokers: readonly BucketBroker[]
}

export interface TieredPartition {
  readonly topic: string
  readonly partition: number
  readonly leaderId: number | null
  /** False if the history is only kept, as with `remote.log.copy.disable`. */
  readonly isUploadEnabled: boolean
  /** `null` if no leader reports the partition; `problems` then has the reason. */
  readonly status: TieredStatus | null
  /** The failures of all replicas, one sentence each. */
  readonly problems: readonly string[]
}

export interface TieredStatus {
  /** The first readable offset, wherever it is stored. */
  readonly logStartOffset: number
  /** The first offset on the leader's disk. */
  readonly localStartOffset: number
  /** The end of the history in the bucket; `null` before the first upload. */
  readonly remoteEndOffset: number | null
  readonly remoteBytes: number
  readonly objectCount: number
  /** An estimate of the committed bytes that are not uploaded yet. */
  readonly pendingBytes: number
  /** How long the oldest of those has waited, as far as the leader has seen. */
  readonly pendingAgeMs: number
}

export interface BucketBroker {
  readonly brokerId: number
  /** Set if the broker is unreachable or has no bucket. */
  readonly error: StratalogError | null
  /** `null` if `error` is set, or if the caller lacks Describe on the cluster. */
  readonly usage: BucketUsage | null
}

export interface BucketUsage {
  readonly url: string
  /** Memory of upload buffers and caches. */
  readonly memoryBytes: number
  readonly requests: readonly BucketRequestCount[]
  /** Failures that do not belong to one replica. */
  readonly problems: readonly string[]
}

/** The attempts of one kind of request with one outcome, since the broker started. */
export interface BucketRequestCount {
  /** `put`, `get`, `list` or `delete`. */
  readonly kind: string
  /** `ok`, `not-found`, `unavailable` or `rejected`. */
  readonly outcome: string
  readonly count: number
  /** Bytes transferred. */
  readonly bytes: number
}

export interface SyncedPartition {
  readonly topic: string
  readonly partition: number
  /** The end of the history in the bucket. */
  readonly remoteEndOffset: number
  /** Whether an open transaction has kept later records from being uploaded. */
  readonly hasOpenTransaction: boolean
}

const SYNC_NAMES: OptionNames<BucketSyncScope> = { topic: true, overwrite: true }
const SCOPE_NAMES: OptionNames<BucketScope> = { topic: true }
const SYNC_TIMEOUT_MS = { default: 600_000, min: 1, max: 3_600_000 }
/** The broker times out earlier by this margin, so that its error, which names the partition and the cause, arrives. */
const SYNC_MARGIN = { fraction: 0.2, msMax: 2000 }

/** All calls fail with INVALID_CONFIG if the cluster has no bucket. */
export class BucketAdmin {
  readonly #client: RpcCaller

  constructor(client: RpcCaller) {
    this.#client = client
  }

  /** Tests the bucket from every live broker, and returns one result per broker. Requires Alter on the cluster. */
  async check(options: CallOptions = {}): Promise<readonly BucketCheck[]> {
    const { brokers } = await sendChange(this.#client, AdminService.checkBucket, {}, options)
    return brokers.map(({ brokerId, url, error }) => ({
      brokerId,
      url: url || null,
      error: error ? fromErrorDetail(error) : null,
    }))
  }

  /** Errors: UNKNOWN_TOPIC_OR_PARTITION; INVALID_REQUEST if the topic is not tiered. */
  async describe(scope: BucketScope = {}, options: CallOptions = {}): Promise<BucketDescription> {
    const request = { topic: topicOf('describe', scope) }
    const { partitions, brokers } = await sendRequest(this.#client, AdminService.describeBucket, request, options)
    return { partitions: partitions.map(toPartition), brokers: brokers.map(toBroker) }
  }

  /**
   * Uploads the records that are committed now, and resolves when all are in the bucket. Requires Alter on each topic.
   * The default timeout is 10 minutes; uploads continue after it.
   * Errors: the store's; REQUEST_TIMED_OUT; INVALID_REQUEST if the topic is not tiered or its uploads are disabled.
   */
  async sync(scope: BucketSyncScope = {}, options: CallOptions = {}): Promise<readonly SyncedPartition[]> {
    const timeoutMs = checkedInteger('timeoutMs', options.timeoutMs, SYNC_TIMEOUT_MS)
    const marginMs = Math.floor(Math.min(SYNC_MARGIN.msMax, SYNC_MARGIN.fraction * timeoutMs))
    const topic = topicOf('sync', scope, SYNC_NAMES)
    const request = { topic, timeoutMs: timeoutMs - marginMs, overwrite: scope.overwrite === true }
    const { partitions } = await sendChange(this.#client, AdminService.syncBucket, request, { ...options, timeoutMs })
    return partitions
  }
}

function topicOf(method: string, scope: BucketScope, names = SCOPE_NAMES): string {
  checkOptions(method, scope, names)
  // An empty name would select all topics.
  if (scope.topic === '') throw new StratalogError('INVALID_TOPIC', 'topic is empty; omit it for all tiered topics')
  return checkedString('topic', scope.topic ?? '')
}

function toPartition(partition: stratalog.v1.TieredPartition): TieredPartition {
  const { leaderId, status } = partition
  return {
    ...partition,
    leaderId: nullIfNegative(leaderId),
    status: status && { ...status, remoteEndOffset: nullIfNegative(status.remoteEndOffset) },
  }
}

function toBroker({ brokerId, error, usage }: stratalog.v1.BucketBroker): BucketBroker {
  return { brokerId, error: error ? fromErrorDetail(error) : null, usage }
}
