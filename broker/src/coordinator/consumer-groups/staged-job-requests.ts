/**
 * Writes transactional job acknowledgements to the group's log. A job that is acknowledged in an open transaction is
 * *staged*: until the transaction ends, the queue withholds it from other workers. The transaction's outcome is applied
 * to the queue first (JobDispatch.endStaged), and then to the group.
 */
import { StratalogError } from '@stratalog/proto'
import type { TransactionId } from '../transactions/transaction-types.ts'
import type { StagedJobs, StagedValue } from './group-records.ts'
import type { GroupTable } from './group-table.ts'
import type { PendingRecords } from './pending-records.ts'
import { transactionKey } from './staged-offsets.ts'
import { checkStagedLimits, checkStaging } from './staging.ts'

/** Jobs that a transaction stages. */
export interface JobStaging {
  readonly transaction: TransactionId
  /** Each partition at most once. */
  readonly jobs: readonly StagedJobs[]
}

const NOTHING_STAGED: StagedValue = { offsets: [], memberId: '' }

export class StagedJobRequests {
  readonly #table: GroupTable

  constructor(table: GroupTable) {
    this.#table = table
  }

  /** Returns null if the transaction may stage one more job; else INVALID_REQUEST, PRODUCER_FENCED or OVERLOADED. */
  check(groupId: string, transaction: TransactionId): StratalogError | null {
    const group = this.#table.getOrCreate(groupId)
    if (group instanceof StratalogError) return group
    const { producerId, producerEpoch } = transaction
    const existing = group.staged?.get(producerId, producerEpoch) ?? NOTHING_STAGED
    return checkStaging(group, transaction) ?? checkStagedLimits(group, transaction, existing)
  }

  /** The staged jobs of a topic, by transaction. */
  ofTopic(groupId: string, topicId: string): readonly JobStaging[] {
    return Array.from(this.#table.groups.get(groupId)?.staged ?? [], ({ producerId, producerEpoch, jobs = [] }) => {
      return { transaction: { producerId, producerEpoch }, jobs: jobs.filter((each) => each.topicId === topicId) }
    }).filter(({ jobs }) => jobs.length > 0)
  }

  /**
   * Returns the ids of the topics in which the producer has staged jobs at epochs below `raisedEpoch`.
   * @param raisedEpoch the producer epoch of a commit or abort marker, which is one above its transaction's epoch.
   */
  topicIds(groupId: string, producerId: number, raisedEpoch: number): readonly string[] {
    const transactions = this.#table.groups.get(groupId)?.staged?.ofProducer(producerId) ?? []
    const ended = transactions.filter(({ producerEpoch }) => producerEpoch < raisedEpoch)
    return [...new Set(ended.flatMap(({ jobs = [] }) => jobs.map(({ topicId }) => topicId)))]
  }

  /**
   * Marks a transaction as abandoned because a worker gave up one of its jobs. The transaction will never commit, but
   * the job stays blocked until the transaction is aborted.
   */
  abandon(groupId: string, transaction: TransactionId): void {
    const staged = this.#table.groups.get(groupId)?.staged ?? null
    if (staged?.get(transaction.producerId, transaction.producerEpoch) === undefined) return
    staged.abandoned.add(transactionKey(transaction))
  }
}

/** Adds jobs to the transaction's staged state. */
export function stageJobs(pending: PendingRecords, { transaction, jobs }: JobStaging): void {
  const { groupId, staged } = pending.group
  const { producerId, producerEpoch } = transaction
  const { offsets, memberId, jobs: existingJobs = [] } = staged?.get(producerId, producerEpoch) ?? NOTHING_STAGED
  const merged = [...existingJobs]
  for (const each of jobs) {
    const index = merged.findIndex(({ topicId, partition }) => topicId === each.topicId && partition === each.partition)
    if (index < 0) merged.push(each)
    else merged[index] = mergeJobs(merged[index]!, each)
  }
  pending.put({
    type: 'staged-offsets',
    groupId,
    producerId,
    producerEpoch,
    value: { offsets, memberId, jobs: merged },
  })
}

function mergeJobs(existingJobs: StagedJobs, { offsets }: StagedJobs): StagedJobs {
  return { ...existingJobs, offsets: [...new Set([...existingJobs.offsets, ...offsets])].sort((a, b) => a - b) }
}
