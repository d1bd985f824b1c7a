/**
 * Plans and runs the recovery from a lost majority. It works on any surviving broker, also on one that cannot finish
 * starting because the controllers have no majority. The caller must authorize the request.
 */

import * as v from '@badrap/valita'
import { joinFirst, StratalogError } from '@stratalog/proto'
import type { PlanningResult, RecoveryScope } from '../../cluster/recovery/recovery-planning.ts'
import type { RecoveryPlan } from '../../controller/recovery/recovery-types.ts'
import { list, wholeNumber } from '../../metadata/metadata-codec.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { PeerAddress } from '../../peer/peer-network.ts'
import { jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import type { RecoveryReport } from './recovery-run.ts'
import { RecoveryRun, type RecoveryRunOptions } from './recovery-run.ts'

export type { RecoveryScope } from '../../cluster/recovery/recovery-planning.ts'
export type { PartitionPlan, RecoveryPlan } from '../../controller/recovery/recovery-types.ts'
export type { RecoveryReport } from './recovery-run.ts'

const count = wholeNumber(0)
const number = v.number()
const text = v.string()
const scope = v.object({
  includesControllers: v.boolean(),
  topic: text.nullable(),
  partitions: list(count),
  ignoresBucket: v.boolean().optional(),
  promotedSite: text.optional(),
})

/** This and the next request go to the surviving broker that has the most up-to-date metadata log. */
const PLAN_RECOVERY: PeerRequestType<RecoveryScope, RecoveryPlan> = {
  kind: 'plan-recovery',
  timeoutMs: 330_000,
  request: jsonBody(scope),
  response: jsonBody(
    v.object({
      planId: text,
      clusterId: text,
      survivorIds: list(count),
      lostBrokerIds: list(count),
      controllers: v.object({ brokerId: count, lastTimestampMs: number }).nullable(),
      promotion: v.object({ site: text, purgedTopics: list(text) }).optional(),
      partitions: list(
        v.object({
          topic: text,
          topicId: text,
          partition: count,
          brokerId: count,
          source: v.union(v.literal('intact'), v.literal('corrupt'), v.literal('unusable'), v.literal('none')),
          sourceGeneration: count.nullable(),
          endOffset: count,
          knownEndOffset: count,
          unconfirmedOffset: count.optional(),
          mayLackKeys: v.boolean().optional(),
          olderCopy: v.object({ brokerId: count, directory: v.string() }).optional(),
          lastTimestampMs: number,
          leaderEpoch: count,
          bucket: v.object({ endOffset: count, isSource: v.boolean() }).optional(),
        }),
      ),
      resumedCount: count,
      unaffectedCount: count,
      featureLevel: count,
    }),
  ),
}

const RUN_RECOVERY: PeerRequestType<
  { readonly scope: RecoveryScope; readonly planId: string; readonly user: string | null },
  RecoveryReport
> = {
  kind: 'run-recovery',
  timeoutMs: 1_800_000,
  request: jsonBody(v.object({ scope, planId: text, user: text.nullable() })),
  response: jsonBody(
    v.object({
      loweredOffsets: list(v.object({ group: text, topic: text, partition: count, from: number, to: number })),
      transactions: list(
        v.object({
          producerId: count,
          transactionalId: text.nullable(),
          outcome: v.union(v.literal('committed'), v.literal('aborted')),
          isIncomplete: v.boolean(),
          partitions: v.array(text),
          reason: text,
        }),
      ),
    }),
  ),
}

/** Maximum number of partitions listed in an error. */
const LISTED_COUNT_MAX = 5

export class ClusterRecovery {
  readonly #options: RecoveryRunOptions
  /** The recovery in progress, or else the last one that succeeded. A retried request gets its result. */
  #latest: { readonly planId: string; readonly report: Promise<RecoveryReport>; isRunning: boolean } | null = null
  #isClosed = false

  constructor(options: Omit<RecoveryRunOptions, 'isClosed'>) {
    this.#options = { ...options, isClosed: () => this.#isClosed }
    options.requests.serve(PLAN_RECOVERY, (scope) => this.plan(scope, false))
    options.requests.serve(RUN_RECOVERY, ({ scope, planId, user }) => this.run(scope, planId, user, false))
  }

  /** Changes nothing. Errors: see RecoveryPlanning.plan. */
  async plan(scope: RecoveryScope, mayForward = true): Promise<RecoveryPlan> {
    const result = await this.#planLocally(scope, mayForward)
    return result.kind === 'planned'
      ? result.plan
      : await this.#options.requests.send(result.brokerId, PLAN_RECOVERY, scope)
  }

  /**
   * Plans the recovery again, and runs it if the plan still has this id. It continues if the caller disconnects.
   * Errors: as {@link plan} and RecoveryRun.run; INVALID_REQUEST if the plan has changed or another recovery runs.
   */
  async run(scope: RecoveryScope, planId: string, user: string | null, mayForward = true): Promise<RecoveryReport> {
    if (this.#latest?.isRunning) return await this.#joinRunning(planId)
    const result = await this.#planLocally(scope, mayForward)
    if (result.kind === 'forward')
      return await this.#options.requests.send(result.brokerId, RUN_RECOVERY, { scope, planId, user })
    if (this.#latest?.isRunning) return await this.#joinRunning(planId)
    if (result.plan.planId !== planId) {
      if (this.#latest?.planId === planId) return await this.#latest.report
      const hint = 'Run the command again to see the current plan.'
      throw new StratalogError('INVALID_REQUEST', 'the cluster has changed since the recovery was planned', { hint })
    }
    const latest = {
      planId,
      isRunning: true,
      report: new RecoveryRun(this.#options, result.plan, user).run(result),
    }
    this.#latest = latest
    try {
      return await latest.report
    } catch (error) {
      this.#latest = null
      throw error
    } finally {
      latest.isRunning = false
    }
  }

  /** The registered peer address of a broker; null if it is unknown. */
  peerAddressOf(brokerId: number): PeerAddress | null {
    const broker = this.#options.controller().image.brokers.get(brokerId)
    return broker === undefined ? null : { host: broker.peerHost, port: broker.peerPort }
  }

  /** Ends a recovery in progress at its next step. */
  close(): void {
    this.#isClosed = true
  }

  #joinRunning(planId: string): Promise<RecoveryReport> {
    if (this.#latest?.planId === planId) return this.#latest.report
    const hint = 'Wait for it to finish, then run the command again.'
    throw new StratalogError('INVALID_REQUEST', 'another recovery is in progress', { hint })
  }

  async #planLocally(scope: RecoveryScope, mayForward: boolean): Promise<PlanningResult> {
    const { planning } = this.#options.recoveryParts
    const result = await planning.plan(scope)
    if (result.kind === 'forward' && !mayForward)
      throw new StratalogError('LEADER_NOT_AVAILABLE', 'the surviving brokers do not agree on the newest metadata')
    if (result.kind === 'planned' && scope.topic !== null && result.plan.partitions.length > 0)
      await this.#assertCoordinatorsAvailable(result.plan)
    return result
  }

  /** Group offsets cannot be lowered while a partition of an internal topic has no majority and is not in the plan. */
  async #assertCoordinatorsAvailable({ partitions }: RecoveryPlan): Promise<void> {
    const { recoveryParts, controller } = this.#options
    const names: string[] = []
    for (const topic of [...controller().image.topicsByName.keys()].filter(isInternalTopic)) {
      const result = await recoveryParts.planning.plan({ includesControllers: false, topic, partitions: [] })
      for (const { partition } of result.kind === 'planned' ? result.plan.partitions : []) {
        if (!partitions.some((each) => each.topic === topic && each.partition === partition))
          names.push(`${topic}-${partition}`)
      }
    }
    if (names.length === 0) return
    const text = `group and transaction state has no majority either: ${joinFirst(names, LISTED_COUNT_MAX)}`
    throw new StratalogError('INVALID_REQUEST', text, { hint: 'Run `stratalog partition recover` without a topic.' })
  }
}
