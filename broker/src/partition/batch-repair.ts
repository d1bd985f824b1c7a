/**
 * Repairs a corrupt log in place, with copies of only the corrupt batches from the other replicas.
 *
 * Corruption does not change what a replica knows about its log: its end offset and leader epochs. The replica
 * therefore keeps its identity and its vote, and never has less than it acknowledged. It is abandoned and rebuilt only
 * if it cannot be repaired and the other replicas are an intact majority, because it may hold the only intact copy of
 * other batches. See "Protocol-Aware Recovery for Consensus-Based Storage" (Alagappan et al., FAST 2018).
 */
import type { BatchQuery } from '../log/repair/batch-source.ts'
import type { CorruptRange, RepairTarget } from '../log/repair/corrupt-range.ts'
import { selectReplacement } from '../log/repair/replacement.ts'
import type { EventLog } from '../runtime/event-log.ts'

/** Limit on the copies in one response, unless a single batch is larger. */
const RESPONSE_BYTES_MAX = 4 * 1024 * 1024

export interface RepairedPartition {
  readonly topic: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
}

export interface CopiesResponse {
  /** Whole batches, beginning with the one that contains the requested offset; empty if the replica has none. */
  readonly batches: Buffer
  /** Whether the replica is a voter that knows of no corruption in its own log. */
  readonly isHealthy: boolean
}

/** The other replicas of this broker's partitions. */
export interface RepairPeers {
  /** The ids of the other brokers that hold a replica, and how many healthy ones can rebuild this broker's. */
  peersOf(partition: RepairedPartition): { readonly brokerIds: readonly number[]; readonly majority: number }
  /**
   * Requests copies of batches. Resolves with null if the broker does not respond.
   * @param query null to request only the replica's health.
   */
  fetchCopies(brokerId: number, partition: RepairedPartition, query: BatchQuery | null): Promise<CopiesResponse | null>
  readonly totals: RepairTotals
}

/** Counters since the broker started. */
export interface RepairTotals {
  /** Writes of repaired batches. */
  repairCount: number
  /** Bytes of batches received from other replicas. */
  fetchedBytes: number
}

export type RepairOutcome =
  /** At least one batch was replaced. More of the log may be corrupt. */
  | 'repaired'
  /** No corrupt batch was found, or the segment has changed. */
  | 'not-found'
  /** A replica that did not respond may have the batches. */
  | 'waiting'
  /** Another replica has the records, but in batches that cannot replace these. */
  | 'unusable-copy'
  /** Every other replica has responded, and none has an intact copy. */
  | 'no-copy'
  /** The log cannot be repaired in place, and the other replicas can rebuild it. */
  | 'rebuild'

export class BatchRepair {
  readonly #partition: RepairedPartition
  readonly #peers: RepairPeers
  readonly #logger: EventLog

  constructor({ topic, topicId, partition }: RepairedPartition, peers: RepairPeers, logger: EventLog) {
    this.#partition = { topic, topicId, partition }
    this.#peers = peers
    this.#logger = logger
  }

  /** Whether another broker holds a replica. */
  get hasPeers(): boolean {
    return this.#peers.peersOf(this.#partition).brokerIds.length > 0
  }

  /**
   * Makes one attempt to repair one corrupt range. Errors: those of `target`.
   * @param mayBeCompacted whether the replicas may hold different versions of a batch.
   * @param cause the detected corruption. It is logged, because it names the file and the failed check.
   */
  async attempt(target: RepairTarget, mayBeCompacted: boolean, cause: Error): Promise<RepairOutcome> {
    let range = await target.findRange()
    if (range === null) return 'not-found'
    let isAnyRepaired = false
    while (range !== null) {
      const responses: (CopiesResponse | null)[] = []
      const replacement = await this.#fetchReplacement(range, mayBeCompacted, responses)
      if (replacement === null) return isAnyRepaired ? 'repaired' : this.#outcomeWithoutRepair(responses)
      if (!(await target.write(replacement.batches, range.position))) return 'not-found'
      this.#peers.totals.repairCount++
      const { topic, partition } = this.#partition
      const fields = {
        topic,
        partition,
        offset: range.offset,
        repairedBytes: replacement.batches.length,
        reason: cause.message,
      }
      this.#logger.warn(fields, 'corrupt batches were repaired from another replica')
      isAnyRepaired = true
      range = replacement.rest
    }
    return 'repaired'
  }

  /** Decides on corruption that copies of batches cannot repair, such as a log that ends too early. */
  async assessRebuild(): Promise<RepairOutcome> {
    const { brokerIds } = this.#peers.peersOf(this.#partition)
    const responses = brokerIds.map((brokerId) => this.#peers.fetchCopies(brokerId, this.#partition, null))
    return this.#outcomeWithoutRepair(await Promise.all(responses))
  }

  /** Queries one replica after another, and adds their responses to `responses`, until one has a usable copy. */
  async #fetchReplacement(
    range: CorruptRange,
    mayBeCompacted: boolean,
    responses: (CopiesResponse | null)[],
  ): Promise<ReturnType<typeof selectReplacement>> {
    const { offset, endOffset, position, endPosition } = range
    const query = { offset, endOffset, maxBytes: Math.min(RESPONSE_BYTES_MAX, endPosition - position) }
    for (const brokerId of this.#peers.peersOf(this.#partition).brokerIds) {
      const response = await this.#peers.fetchCopies(brokerId, this.#partition, query)
      responses.push(response)
      if (response === null) continue
      this.#peers.totals.fetchedBytes += response.batches.length
      const replacement = selectReplacement(range, response.batches, mayBeCompacted)
      if (replacement !== null) return replacement
    }
    return null
  }

  #outcomeWithoutRepair(responses: readonly (CopiesResponse | null)[]): RepairOutcome {
    const healthyCount = responses.filter((response) => response?.isHealthy === true).length
    if (healthyCount >= this.#peers.peersOf(this.#partition).majority) return 'rebuild'
    if (responses.some((response) => response !== null && response.batches.length > 0)) return 'unusable-copy'
    return responses.includes(null) ? 'waiting' : 'no-copy'
  }
}
