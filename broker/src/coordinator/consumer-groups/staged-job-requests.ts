/**
 * Writes transactional job acknowledgements to the group's log. Until the transaction ends, the queue withholds those
 * jobs from other workers. The queue learns the transaction's outcome before the group does (JobDispatch.endStaged).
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

  /** Whether the transaction may stage one more job. Errors: INVALID_REQUEST, PRODUCER_FENCED, OVERLOADED. */
  check(groupId: string, transaction: TransactionId): StratalogError | null {
    const group = this.#table.getOrCreate(groupId)
    if (group instanceof StratalogError) return group
    const { producerId, producerEpoch } = transaction
    const existing = group.staged?.get(producerId, producerEpoch) ?? NOTHING_STAGED
    return checkStaging(this.#table, group, transaction) ?? checkStagedLimits(group, transaction, existing)
  }

  /** The staged jobs of a topic, by transaction. */
  ofTopic(groupId: string, topicId: string): readonly JobStaging[] {
    return Array.from(this.#table.groups.get(groupId)?.staged ?? [], ({ producerId, producerEpoch, jobs = [] }) => {
      return { transaction: { producerId, producerEpoch }, jobs: jobs.filter((each) => each.topicId === topicId) }
    }).filter(({ jobs }) => jobs.length > 0)
  }

  /** Topics with jobs that the producer's transactions staged at epochs below `raisedEpoch`. */
  topicIds(groupId: string, producerId: number, raisedEpoch: number): readonly string[] {
    const transactions = this.#table.groups.get(groupId)?.staged?.ofProducer(producerId) ?? []
    const ended = transactions.filter(({ producerEpoch }) => producerEpoch < raisedEpoch)
    return [...new Set(ended.flatMap(({ jobs = [] }) => jobs.map(({ topicId }) => topicId)))]
  }

  /**
   * Marks a transaction as abandoned because a worker gave up one of its jobs. The transaction will never commit, but
   * blocks the job until it is aborted.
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
  const { offsets, memberId, jobs: former = [] } = staged?.get(producerId, producerEpoch) ?? NOTHING_STAGED
  const merged = [...former]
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

function mergeJobs(former: StagedJobs, { offsets }: StagedJobs): StagedJobs {
  return { ...former, offsets: [...new Set([...former.offsets, ...offsets])].sort((a, b) => a - b) }
}
