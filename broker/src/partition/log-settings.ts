/**
 * Applies the topic's settings to the log of an open replica.
 *
 * Invariant: with `flush.policy=replicated`, entries are acknowledged before they are synced. That starts only after
 * the mode is recorded in the stored Raft state, so that after a power loss the replica knows that it may have lost
 * acknowledged entries.
 */
import type { PartitionConfig } from '../config/partition-config.ts'
import { logConfigOf } from '../log/log-config.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { RaftGroupState } from '../replication/raft-group-state.ts'

export class LogSettings {
  readonly #log: PartitionLog
  readonly #state: RaftGroupState
  #latest: PartitionConfig | null = null

  constructor(log: PartitionLog, state: RaftGroupState) {
    this.#log = log
    this.#state = state
  }

  update(config: PartitionConfig): void {
    this.#latest = config
    const isPolicySafe = config.flushPolicy === 'fsync' || this.#state.acksBeforeSync
    const logConfig = logConfigOf(config)
    this.#log.updateConfig(isPolicySafe ? logConfig : { ...logConfig, flushPolicy: 'fsync' })
    if (isPolicySafe) return
    const onStored = (): void => {
      if (this.#latest === config) this.#log.updateConfig(logConfigOf(config))
    }
    // Until this is stored, the log keeps syncing before it acknowledges. If the store fails, other code stops the
    // replica.
    this.#state.enableAcksBeforeSync().then(onStored, () => undefined)
  }
}
