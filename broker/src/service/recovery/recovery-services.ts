/** Creates the services of a disaster recovery. */
import type { AccessControl } from '../../security/access-control.ts'
import { ClusterRecovery, type ClusterRecoveryOptions } from './cluster-recovery.ts'
import { RecoveryApi } from './recovery-api.ts'
import { RecoveryEffects, type RecoveryEffectsOptions } from './recovery-effects.ts'

type RecoveryServicesOptions = RecoveryEffectsOptions &
  Omit<ClusterRecoveryOptions, 'effects'> & { readonly access: AccessControl }

export class RecoveryServices {
  readonly effects: RecoveryEffects
  /** Performs no authorization, and is for the broker's own process. Clients use {@link api}. */
  readonly cluster: ClusterRecovery
  readonly api: RecoveryApi

  constructor(options: RecoveryServicesOptions) {
    this.effects = new RecoveryEffects(options)
    this.cluster = new ClusterRecovery({ ...options, effects: this.effects })
    this.api = new RecoveryApi(options.access, this.cluster)
  }
}
