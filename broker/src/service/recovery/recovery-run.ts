/**
 * Carries out the plan of a disaster recovery.
 *
 * ```
 *  controllers ─> internal topics ─> lower group offsets ─> other partitions ─> resolve transactions ─> complete
 * ```
 * Offsets are lowered while their partitions still have no leader, so no new record can reuse an offset before that.
 * Every step is safe to repeat, and leaves its result in the metadata log. After an interruption, the next plan
 * therefore contains only the remaining work.
 */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { PlannedRecovery, Takeover } from '../../cluster/recovery/recovery-planning.ts'
import { MOVE_COUNT_MAX, type RecoveryCommand } from '../../controller/commands.ts'
import type { PartitionPlan, RecoveryPlan } from '../../controller/recovery/recovery-types.ts'
import { replicaOnBroker } from '../../metadata/metadata-image.ts'
import { isFenced } from '../../metadata/recovery-state.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import { sleepOn } from '../../runtime/clock.ts'
import type { ServiceContext } from '../service-context.ts'
import type { LoweredOffset, RecoveredEnd, RecoveryEffects, ResolvedTransaction } from './recovery-effects.ts'

export interface RecoveryReport {
  readonly loweredOffsets: readonly LoweredOffset[]
  readonly transactions: readonly ResolvedTransaction[]
}

export interface RecoveryRunOptions extends ServiceContext {
  readonly effects: Pick<RecoveryEffects, 'lowerOffsets' | 'resolveTransactions'>
  readonly isClosed: () => boolean
}

/** How long a step is retried. A broker with thousands of partitions needs a minute or two to open them. */
const STEP_TIMEOUT_MS = 300_000
const RETRY_MS = 200

export class RecoveryRun {
  readonly #options: RecoveryRunOptions
  readonly #plan: RecoveryPlan
  readonly #user: string | null

  /** @param user to whom the change history attributes the recovery. */
  constructor(options: RecoveryRunOptions, plan: RecoveryPlan, user: string | null) {
    this.#options = options
    this.#plan = plan
    this.#user = user
  }

  /** Errors: REQUEST_TIMED_OUT if a step makes no progress; SHUTTING_DOWN; the errors of the controller's decisions. */
  async run({ takeover, finalPartitions }: PlannedRecovery): Promise<RecoveryReport> {
    const { effects, assertStarted, logger } = this.#options
    const { planId, lostBrokerIds, promotion } = this.#plan
    const partitionCount = this.#plan.partitions.length
    logger.warn({ planId, lostBrokerIds, partitionCount, promotion, user: this.#user }, 'a recovery has begun')
    if (takeover !== null) await this.#recoverControllers(takeover)
    else if (promotion !== undefined)
      await this.#command('promoting the site', { type: 'promote-site', site: promotion.site, lostBrokerIds })
    const partitions = await this.#retry('fencing the bucket', finalPartitions)
    await this.#retry('waiting for this broker to start', async () => assertStarted())
    await this.#recoverPartitions(partitions.filter(({ topic }) => isInternalTopic(topic)))
    const others = partitions.filter(({ topic }) => !isInternalTopic(topic))
    // Data partitions that an interrupted run has recovered may have new records, so their offsets must not be lowered.
    const ends = [...this.#pendingEnds().filter(({ topic }) => isInternalTopic(topic)), ...others.map(endOf)]
    const loweredOffsets = await this.#retry('lowering group offsets', () => effects.lowerOffsets(ends))
    for (const lowered of loweredOffsets) logger.warn(lowered, 'a recovery has lowered the offset of a group')
    await this.#recoverPartitions(others)
    const transactions = await this.#retry('resolving transactions', () =>
      effects.resolveTransactions(this.#pendingEnds()),
    )
    for (const transaction of transactions) logger.warn(transaction, 'a recovery has resolved a transaction')
    await this.#removeFencedBrokers()
    await this.#command('completing the recovery', { type: 'complete-recovery' })
    logger.warn({ planId }, 'the recovery is complete')
    return { loweredOffsets, transactions }
  }

  async #recoverControllers({ survivors, term }: Takeover): Promise<void> {
    const { brokerId, recoveryParts } = this.#options
    const { lostBrokerIds, promotion } = this.#plan
    await recoveryParts.quorumMember.takeOverMetadata(replicaOnBroker(survivors, brokerId)!.generation, term)
    const command = { type: 'recover-controllers', controllerId: brokerId, survivors, lostBrokerIds } as const
    await this.#command('fencing the lost brokers', { ...command, ...(promotion && { promotedSite: promotion.site }) })
  }

  /** Resolves when all recovered partitions have leaders. */
  async #recoverPartitions(plans: readonly PartitionPlan[]): Promise<void> {
    for (let start = 0; start < plans.length; start += MOVE_COUNT_MAX) {
      const partitions = plans.slice(start, start + MOVE_COUNT_MAX).map((plan) => {
        const { topicId, partition, brokerId, sourceGeneration, endOffset, leaderEpoch } = plan
        return { topicId, partition, brokerId, sourceGeneration, endOffset, leaderEpoch }
      })
      await this.#command('recovering partitions', { type: 'recover-partitions', partitions })
    }
    await this.#retry('waiting for leaders', async () => this.#assertLeaders())
  }

  #assertLeaders(): void {
    const plannedEpochs = new Map(
      this.#plan.partitions.map((each) => [`${each.topicId}/${each.partition}`, each.leaderEpoch]),
    )
    for (const { topic, topicId, partition, leaderEpoch } of this.#pendingEnds()) {
      // An interrupted run has chosen a replica that is lost too. This run has yet to choose another.
      if ((plannedEpochs.get(`${topicId}/${partition}`) ?? 0) > leaderEpoch) continue
      const leader = this.#options.cluster.leaderOf(topicId, partition)
      if (leader.leaderId !== null && leader.leaderEpoch > leaderEpoch) continue
      throw new StratalogError('LEADER_NOT_AVAILABLE', `${topic}-${partition} has no leader`, { topic, partition })
    }
  }

  /** Frees the ids of the lost brokers that have no replica left. The controller removes the others later. */
  async #removeFencedBrokers(): Promise<void> {
    const { controller } = this.#options
    const { image } = controller()
    for (const { brokerId } of [...image.brokers.values()].filter((broker) => isFenced(image, broker))) {
      await this.#retry(`removing broker ${brokerId}`, () => controller().maybeRemoveBroker(brokerId))
    }
  }

  /** The partitions that this run, or an interrupted one, has recovered. */
  #pendingEnds(): (RecoveredEnd & { readonly leaderEpoch: number })[] {
    return [...this.#options.controller().image.topicsById.values()].flatMap(({ name: topic, topicId, partitions }) =>
      partitions.flatMap(({ partition, recovery }) =>
        recovery?.isPending
          ? [{ topic, topicId, partition, endOffset: recovery.endOffset, leaderEpoch: recovery.leaderEpoch }]
          : [],
      ),
    )
  }

  #command(step: string, command: RecoveryCommand): Promise<void> {
    const { controller } = this.#options
    return this.#retry(step, () => controller().changeAs(this.#user, () => controller().recover(command)))
  }

  async #retry<Result>(step: string, attempt: () => Promise<Result>): Promise<Result> {
    const { clock, isClosed } = this.#options
    const deadlineMs = clock.monotonicMs() + STEP_TIMEOUT_MS
    for (;;) {
      if (isClosed()) throw new StratalogError('SHUTTING_DOWN')
      try {
        return await attempt()
      } catch (cause) {
        if (!isStratalogError(cause) || !cause.retriable) throw cause
        if (clock.monotonicMs() > deadlineMs) throw stalledError(step, cause)
      }
      await sleepOn(clock, RETRY_MS)
    }
  }
}

function endOf({ topic, topicId, partition, endOffset }: PartitionPlan): RecoveredEnd {
  return { topic, topicId, partition, endOffset }
}

function stalledError(step: string, cause: StratalogError): StratalogError {
  const hint = 'Check the logs of the surviving brokers, then run the same command again to resume.'
  return new StratalogError('REQUEST_TIMED_OUT', `the recovery has stalled while ${step}: ${cause.message}`, {
    cause,
    hint,
  })
}
