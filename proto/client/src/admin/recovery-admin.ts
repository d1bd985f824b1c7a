/**
 * Disaster recovery: continues the controllers or partitions that have lost their majority from a surviving replica.
 * Acknowledged records may be lost, so a recovery is planned first, and runs only if its plan still holds.
 */
import { AdminService, checkOptions, type OptionNames, StratalogError, stratalog } from '@stratalog/proto'
import { sendChange, sendRequest } from '../calls/retried-call.ts'
import type { RpcCaller } from '../calls/rpc-caller.ts'
import { checkedString } from '../option-check.ts'
import type { CallOptions } from './admin-types.ts'

export interface RecoveryScope {
  /** Whether to recover the controllers too if they have no majority. Default false. */
  readonly includesControllers?: boolean | undefined
  /** Default: all topics. Cannot be combined with `includesControllers`. */
  readonly topic?: string | undefined
  /** Partitions of `topic`. Default: all. */
  readonly partitions?: readonly number[] | undefined
  /** Whether to plan without the bucket, and so give up the records that only it has. Default false. */
  readonly ignoresBucket?: boolean | undefined
  /** The site that becomes the active one, because the other is lost. Requires `includesControllers`. */
  readonly promotedSite?: string | undefined
}

/**
 * - `intact`: the partition continues from a surviving replica, or from the bucket.
 * - `corrupt`: it continues from a replica that has batches that cannot be read.
 * - `unusable`: it restarts empty, because the surviving replicas are too corrupt to use.
 * - `none`: it restarts empty, because no replica survives.
 */
export type RecoverySource = 'intact' | 'corrupt' | 'unusable' | 'none'

export interface PartitionRecoveryPlan {
  readonly topic: string
  readonly partition: number
  /** The broker whose replica becomes the only one. */
  readonly brokerId: number
  readonly source: RecoverySource
  /** Records below this offset are kept. Any from it on are lost, and their offsets are reused. */
  readonly endOffset: number
  /** The highest offset known to have been committed. If it exceeds `endOffset`, records are certainly lost. */
  readonly knownEndOffset: number
  /**
   * Set in a cluster with sites if the kept records from this offset on are not known to be committed. The lost site may
   * have acknowledged other records in their place.
   */
  readonly unconfirmedOffset?: number | undefined
  /**
   * Set if the source is a standby replica that may have been catching up with a compacted or checkpointed log. It can
   * then lack keys, groups or transactions that were written below `endOffset`.
   */
  readonly mayLackKeys?: boolean | undefined
  /** A standby's copy from before its rebuild, and the path in its data directory to which the recovery moves it. */
  readonly olderCopy?: { readonly brokerId: number; readonly directory: string } | undefined
  /** The greatest timestamp of the kept records, in ms since 1970; -1 if there is none. */
  readonly lastTimestampMs: number
  /**
   * Absent unless the bucket has history of the partition. If `isSource`, the partition continues from there, and the
   * surviving replicas are set aside.
   */
  readonly bucket?: { readonly endOffset: number; readonly isSource: boolean } | undefined
}

export interface RecoveryPlan {
  /** Pass it to {@link RecoveryAdmin.run}. */
  readonly planId: string
  readonly clusterId: string
  readonly survivorIds: readonly number[]
  /** The brokers that do not respond. If `controllers` is set, they are fenced and removed permanently. */
  readonly lostBrokerIds: readonly number[]
  /** The broker whose metadata is used, and the time of its last change; `null` if the controllers have a majority. */
  readonly controllers: { readonly brokerId: number; readonly lastTimestampMs: number } | null
  /**
   * Absent unless the recovery changes the active site, or ends a switch. It then fences the lost brokers.
   * `purgedTopics` are the deleted topics that can no longer be undeleted.
   */
  readonly promotion?: { readonly site: string; readonly purgedTopics: readonly string[] } | undefined
  /** The partitions that have no majority. */
  readonly partitions: readonly PartitionRecoveryPlan[]
  /** Partitions whose recovery was interrupted, and is completed by this one. */
  readonly resumedCount: number
  /** Partitions that keep their majority, and with it every acknowledged record. */
  readonly unaffectedCount: number
  /** The feature level to which the recovery raises the cluster; 0 if it stays the same. */
  readonly featureLevel: number
}

/** A group's offset that was beyond the end of a recovered partition. */
export interface LoweredOffset {
  readonly group: string
  readonly topic: string
  readonly partition: number
  readonly from: number
  readonly to: number
}

/** A transaction that had not ended in the surviving logs. */
export interface ResolvedTransaction {
  readonly producerId: number
  readonly transactionalId: string | null
  readonly outcome: 'committed' | 'aborted'
  /** Whether the transaction may have taken effect only in part. */
  readonly isIncomplete: boolean
  /** As `topic-partition`. */
  readonly partitions: readonly string[]
  readonly reason: string
}

export interface RecoveryReport {
  readonly loweredOffsets: readonly LoweredOffset[]
  readonly transactions: readonly ResolvedTransaction[]
}

const PARTITION_MAX = 2 ** 31 - 1
const SCOPE_NAMES: OptionNames<RecoveryScope> = {
  includesControllers: true,
  topic: true,
  partitions: 'list',
  ignoresBucket: true,
  promotedSite: true,
}
/** Brokers that have restarted open every log for the plan, so these defaults exceed the client's request timeout. */
const PLAN_TIMEOUT_MS = 360_000
const RUN_TIMEOUT_MS = 1_800_000

const SOURCES: ReadonlyMap<number, RecoverySource> = new Map([
  [stratalog.v1.RecoverySource.RECOVERY_SOURCE_INTACT, 'intact'],
  [stratalog.v1.RecoverySource.RECOVERY_SOURCE_CORRUPT, 'corrupt'],
  [stratalog.v1.RecoverySource.RECOVERY_SOURCE_UNUSABLE, 'unusable'],
])

/** Both calls require Alter on the cluster. */
export class RecoveryAdmin {
  readonly #client: RpcCaller

  constructor(client: RpcCaller) {
    this.#client = client
  }

  /**
   * Plans a recovery, and changes nothing. The default timeout is 6 minutes.
   * Errors: INVALID_REQUEST if the controllers have no majority and are not included; UNKNOWN_TOPIC_OR_PARTITION;
   * BUCKET_REQUEST_REJECTED if the history of a tiered partition cannot be read.
   */
  async plan(scope: RecoveryScope = {}, options: CallOptions = {}): Promise<RecoveryPlan> {
    const request = { scope: scopeMessage('plan', scope) }
    const timeoutMs = options.timeoutMs ?? PLAN_TIMEOUT_MS
    const response = await sendRequest(this.#client, AdminService.planRecovery, request, { ...options, timeoutMs })
    const { promotion, ...plan } = response
    return { ...plan, ...(promotion && { promotion }), partitions: plan.partitions.map(toPartitionPlan) }
  }

  /**
   * Runs the recovery that {@link plan} returned for the same scope. It continues if this call fails; plan and run it
   * again to resume. The default timeout is 30 minutes. Errors: INVALID_REQUEST if the plan no longer holds.
   */
  async run(scope: RecoveryScope, planId: string, options: CallOptions = {}): Promise<RecoveryReport> {
    const request = { scope: scopeMessage('run', scope), planId: checkedString('planId', planId) }
    const timeoutMs = options.timeoutMs ?? RUN_TIMEOUT_MS
    const report = await sendChange(this.#client, AdminService.runRecovery, request, { ...options, timeoutMs })
    return { ...report, transactions: report.transactions.map(toTransaction) }
  }
}

function scopeMessage(method: string, scope: RecoveryScope): stratalog.v1.RecoveryScope.$Properties {
  checkOptions(method, scope, SCOPE_NAMES)
  const { includesControllers = false, topic, partitions = [], ignoresBucket = false, promotedSite } = scope
  if (promotedSite === '') throw new StratalogError('INVALID_REQUEST', 'promotedSite is empty; it must name a site')
  // An empty name would select all topics.
  if (topic === '') throw new StratalogError('INVALID_TOPIC', 'topic is empty; omit it to recover all topics')
  for (const partition of partitions) {
    if (Number.isInteger(partition) && partition >= 0 && partition <= PARTITION_MAX) continue
    throw new StratalogError('INVALID_REQUEST', `partitions has ${partition}; each must be 0 to ${PARTITION_MAX}`)
  }
  return {
    includesControllers,
    topic: checkedString('topic', topic ?? ''),
    partitions: [...partitions],
    ignoresBucket,
    promotedSite: checkedString('promotedSite', promotedSite ?? ''),
  }
}

function toPartitionPlan(plan: stratalog.v1.PartitionRecoveryPlan): PartitionRecoveryPlan {
  const { unconfirmedCount, mayLackKeys, olderCopy, bucket, ...fields } = plan
  return {
    ...fields,
    source: SOURCES.get(plan.source) ?? 'none',
    ...(unconfirmedCount ? { unconfirmedOffset: plan.endOffset - unconfirmedCount } : {}),
    ...(mayLackKeys && { mayLackKeys }),
    ...(olderCopy && { olderCopy }),
    ...(bucket && { bucket }),
  }
}

function toTransaction(transaction: stratalog.v1.ResolvedTransaction): ResolvedTransaction {
  const { transactionalId, isCommitted, ...fields } = transaction
  return { ...fields, transactionalId: transactionalId || null, outcome: isCommitted ? 'committed' : 'aborted' }
}
