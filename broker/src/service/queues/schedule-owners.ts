/**
 * A schedule (a recurring job) keeps writing long after the request that created it. Each of its runs is therefore
 * authorized as the user who created it, the owner, and is charged to that user's quota.
 *
 * Schedules that were created below feature level 3 have no owner, and run without either check.
 */

import { hostOf } from '../../config/host-port.ts'
import type { DelayedJob, ScheduleOwner } from '../../coordinator/consumer-groups/group-records.ts'
import type { AccessCaller } from '../../security/access-control.ts'
import { principalText } from '../../security/principal.ts'
import { recordBytes } from '../record-bytes.ts'
import type { AuthenticationApi } from '../security/authentication-api.ts'
import type { ServiceContext } from '../service-context.ts'
import { isSchedule, type Recurrence } from './job-times.ts'

export interface ScheduleOwnersOptions extends ServiceContext {
  readonly login: Pick<AuthenticationApi, 'isOff' | 'hasUser'>
}

/** Quotas consider only this many leading characters of a client id. */
const CLIENT_ID_LENGTH_MAX = 256

export class ScheduleOwners {
  readonly #options: ScheduleOwnersOptions

  constructor(options: ScheduleOwnersOptions) {
    this.#options = options
  }

  /** Adds the caller as the owner if the job is a schedule. */
  assign<Job extends Recurrence & Pick<DelayedJob, 'owner'>>(caller: AccessCaller, job: Job): Job {
    if (!isSchedule(job)) return job
    // An empty address exempts the schedule from ACL checks, so that turning authorization on later does not stop the
    // schedules that anonymous clients have created.
    const address = this.#options.access.isEnforced ? caller.connection.clientAddress : ''
    const clientId = caller.clientId.slice(0, CLIENT_ID_LENGTH_MAX)
    const { name: user, isStoredUser = false } = caller.principal
    return { ...job, owner: { user, clientId, address, isStoredUser } }
  }

  /** Whether the job may be written to its queue now. A denial is written to the audit log. */
  mayRun(queue: string, { owner }: DelayedJob): boolean {
    if (owner === undefined) return true
    const { access, login, audit } = this.#options
    const caller = callerOf(owner)
    // ACLs outlive a removed user, so an ACL check alone would let that user's schedules keep running.
    if (owner.isStoredUser && !login.isOff && !login.hasUser(owner.user)) {
      audit.write({
        event: 'refused',
        principal: principalText(caller.principal),
        address: hostOf(owner.address),
        clientId: owner.clientId,
        details: { operation: 'write', topic: queue, reason: 'the owner of the schedule does not exist' },
      })
      return false
    }
    return owner.address === '' || access.authorizationError(caller, 'write', 'topic', queue) === null
  }

  /**
   * Charges one run of the schedule to its owner's write quota.
   * @returns the time in ms until the owner is within the quota again.
   */
  charge(job: DelayedJob): number {
    const { writeMeters } = this.#options.quotas
    return job.owner === undefined || !writeMeters.hasQuotas
      ? 0
      : writeMeters.spend(callerOf(job.owner), recordBytes(job))
  }
}

export function withoutOwner({ owner: _, ...job }: DelayedJob): DelayedJob {
  return job
}

function callerOf({ user, clientId, address }: ScheduleOwner): AccessCaller {
  return { principal: { kind: 'User', name: user }, clientId, connection: { clientAddress: address } }
}
