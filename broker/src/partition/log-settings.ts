/**
 * Applies the topic's settings to the log of an open replica.
 *
 * Invariant: with `flush.policy=replicated`, entries are acknowledged before they are synced. The log switches to this
 * policy only after the stored Raft state records it, so that after a power loss the replica knows that it may have
 * lost acknowledged entries.
 */
import type { PartitionConfig } from '../config/partition-config.ts'
import { logConfigOf } from '../log/log-config.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { RaftGroupState } from '../replication/raft-group-state.ts'

export class LogSettings {
  readonly #log: PartitionLog
  readonly #state: RaftGroupState
  #latestConfig: PartitionConfig | null = null

  constructor(log: PartitionLog, state: RaftGroupState) {
    this.#log = log
    this.#state = state
  }

  update(config: PartitionConfig): void {
    this.#latestConfig = config
    const canApplyPolicyNow = config.flushPolicy === 'fsync' || this.#state.acksBeforeSync
    const logConfig = logConfigOf(config)
    this.#log.updateConfig(canApplyPolicyNow ? logConfig : { ...logConfig, flushPolicy: 'fsync' })
    if (canApplyPolicyNow) return
    const onStored = (): void => {
      if (this.#latestConfig === config) this.#log.updateConfig(logConfigOf(config))
    }
    // Until the Raft state records the policy, the log keeps syncing before it acknowledges. A failure to store the
    // state is ignored here, because other code stops the replica in that case.
    this.#state.enableAcksBeforeSync().then(onStored, () => undefined)
  }
}
