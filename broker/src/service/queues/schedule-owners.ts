/**
 * A schedule keeps writing long after the request that created it, so each run uses the permissions and the quota of its owner.
 *
 * Schedules that were created below feature level 3 have no owner, and run without either check.
 */
import { featureGate } from '../../config/feature-levels.ts'
import type { DelayedJob, ScheduleOwner } from '../../coordinator/consumer-groups/group-records.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { AccessCaller, AccessControl } from '../../security/access-control.ts'
import type { Quotas } from '../quotas.ts'
import { recordBytes } from '../record-bytes.ts'
import { isSchedule, type RunTimes } from './job-times.ts'

export interface ScheduleOwnersOptions {
  readonly access: Pick<AccessControl, 'refusal' | 'isEnforced'>
  readonly quotas: Pick<Quotas, 'written'>
  readonly image: () => Pick<MetadataImage, 'featureLevel'>
}

/** Quotas distinguish client ids by this many characters. */
const CLIENT_ID_LENGTH_MAX = 256

export class ScheduleOwners {
  readonly #options: ScheduleOwnersOptions

  constructor(options: ScheduleOwnersOptions) {
    this.#options = options
  }

  /** Whether the cluster's feature level allows storing owners. */
  get areStored(): boolean {
    return featureGate(() => this.#options.image().featureLevel).allows('schedule-owners')
  }

  /** Adds the caller as the owner if the job is a schedule. */
  assign<Job extends RunTimes & Pick<DelayedJob, 'owner'>>(caller: AccessCaller, job: Job): Job {
    if (!isSchedule(job) || !this.areStored) return job
    // Turning authorization on must not stop the schedules that anonymous clients created before.
    const address = this.#options.access.isEnforced ? caller.connection.clientAddress : ''
    const clientId = caller.clientId.slice(0, CLIENT_ID_LENGTH_MAX)
    return { ...job, owner: { user: caller.principal.name, clientId, address } }
  }

  /** Whether the job may be written to its queue now. A denial is written to the audit log. */
  mayRun(queue: string, { owner }: DelayedJob): boolean {
    if (owner === undefined || owner.address === '') return true
    return this.#options.access.refusal(callerOf(owner), 'write', 'topic', queue) === null
  }

  /** Counts one run. @returns the time until its owner is within the quota again, ms. */
  charge(job: DelayedJob): number {
    const { written } = this.#options.quotas
    return job.owner === undefined || !written.isUsed ? 0 : written.spend(callerOf(job.owner), recordBytes(job))
  }
}

export function withoutOwner({ owner: _, ...job }: DelayedJob): DelayedJob {
  return job
}

function callerOf({ user, clientId, address }: ScheduleOwner): AccessCaller {
  return { principal: { kind: 'User', name: user }, clientId, connection: { clientAddress: address } }
}
