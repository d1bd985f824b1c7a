/** Creates the services of a disaster recovery. */

import { ClusterRecovery } from './cluster-recovery.ts'
import type { GroupRecoveryOptions } from './group-recovery-host.ts'
import { RecoveryApi } from './recovery-api.ts'
import { RecoveryEffects } from './recovery-effects.ts'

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
