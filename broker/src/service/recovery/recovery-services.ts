/** The services of a disaster recovery, and their API for clients. */

import type { AccessControl } from '../../security/access-control.ts'
import { invalidField } from '../invalid-field.ts'
import type { RequestContext } from '../request-context.ts'
import { userOf } from '../user-of.ts'
import { ClusterRecovery, type RecoveryPlan, type RecoveryReport, type RecoveryScope } from './cluster-recovery.ts'
import type { GroupRecoveryOptions } from './group-recovery-host.ts'
import { RecoveryEffects } from './recovery-effects.ts'

/** Authorizes and validates the client requests that plan and run a disaster recovery. */
export class RecoveryApi {
  readonly #access: AccessControl
  readonly #recovery: ClusterRecovery

  constructor(access: AccessControl, recovery: ClusterRecovery) {
    this.#access = access
    this.#recovery = recovery
  }

  /** Requires Alter on the cluster, because the plan names every affected topic. */
  async plan(context: RequestContext, scope: RecoveryScope): Promise<RecoveryPlan> {
    this.#check(context, scope)
    return await this.#recovery.plan(scope)
  }

  /** Requires Alter on the cluster. */
  async run(context: RequestContext, scope: RecoveryScope, planId: string): Promise<RecoveryReport> {
    this.#check(context, scope)
    if (planId === '') throw invalidField('plan_id', 'plan_id is empty; it must be the id of a plan')
    return await this.#recovery.run(scope, planId, userOf(context))
  }

  #check(context: RequestContext, { includesControllers, topic, partitions, promotedSite }: RecoveryScope): void {
    this.#access.assertOnCluster(context, 'alter')
    if (promotedSite !== undefined && !includesControllers)
      throw invalidField('promoted_site', 'promoted_site requires includes_controllers')
    if (topic === null && partitions.length > 0) throw invalidField('partitions', 'partitions need a topic')
    if (topic !== null && includesControllers)
      throw invalidField('topic', 'a recovery of the controllers includes all topics, so topic must be empty')
  }
}

export class RecoveryServices {
  readonly effects: RecoveryEffects
  /** Performs no authorization, and is for the broker's own process. Clients use {@link api}. */
  readonly cluster: ClusterRecovery
  readonly api: RecoveryApi

  constructor(options: GroupRecoveryOptions) {
    this.effects = new RecoveryEffects(options)
    this.cluster = new ClusterRecovery({ ...options, effects: this.effects })
    this.api = new RecoveryApi(options.access, this.cluster)
  }
}
