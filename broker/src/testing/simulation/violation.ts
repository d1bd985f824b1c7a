/** The error that the simulation throws or records when an invariant is violated. */

/** Every invariant that is checked, by name. */
export type InvariantName =
  | 'one-serving-leader-per-term'
  | 'high-watermark-monotonic'
  | 'readable-end-monotonic'
  | 'offsets-in-order'
  | 'committed-immutable'
  | 'committed-durable'
  | 'acknowledged-durable'
  | 'acknowledged-kept'
  | 'deletion-spares-needed-copy'
  | 'voters-stay-assigned'
  | 'read-committed'
  | 'promise-durable'
  | 'vote-durable'
  | 'members-durable'
  | 'dedupe-exact'
  | 'sequence-consecutive'
  | 'served-within-flushed'
  | 'replicas-identical'
  | 'repaired-in-place'
  | 'recovery-uses-best-replica'
  | 'recovery-keeps-promise'
  | 'recovery-completes'
  | 'lost-brokers-fenced'
  | 'lost-data-set-aside'
  | 'founded-once'
  | 'producer-id-unique'
  | 'last-values-kept'
  | 'expires-on-time'
  | 'metadata-agrees'
  | 'history-kept'
  | 'manifest-complete'
  | 'manifest-committed'
  | 'key-immutable'
  | 'deletes-own-keys'
  | 'log-start-justified'
  | 'deleted-stays-deleted'
  | 'snapshot-complete'
  | 'borrowed-objects-kept'
  | 'reads-exact'
  | 'no-false-truncation'
  | 'bucket-errors-retriable'
  | 'bucket-converges'
  | 'schema-kept'
  | 'schema-id-unique'
  | 'schema-registered-once'
  | 'schema-never-denied'
  | 'schema-reads-current'
  | 'schema-compatible'
  | 'schema-references-resolve'
  | 'schema-copies-agree'
  | 'schema-errors-retriable'
  | 'key-reads-current'
  | 'key-history-complete'
  | 'key-condition-holds'
  | 'key-written-once'
  | 'key-conflict-justified'
  | 'key-conflict-unwritten'
  | 'key-errors-retriable'
  | 'replicas-stay-in-site'
  | 'standby-never-votes'
  | 'standby-never-in-sync'
  | 'standby-never-delays'
  | 'group-offsets-kept'
  | 'one-configuration'
  | 'health-is-true'
  | 'progress-after-healing'
  | 'progress-without-a-broker'
  | 'history'
  | 'starts-again'
  | 'core-invariant'

/** An invariant does not hold. */
export class InvariantViolation extends Error {
  override readonly name = 'InvariantViolation'
  readonly invariant: InvariantName

  constructor(invariant: InvariantName, detail: string, options?: ErrorOptions) {
    super(`${invariant}: ${detail}`, options)
    this.invariant = invariant
  }
}

/** Throws an {@link InvariantViolation} unless `condition` holds. `detail` is called only in that case. */
export function assertInvariant(condition: boolean, invariant: InvariantName, detail: () => string): asserts condition {
  if (!condition) throw new InvariantViolation(invariant, detail())
}
