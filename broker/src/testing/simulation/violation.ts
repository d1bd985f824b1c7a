/** The error that the simulation throws or records when an invariant is violated. */

/** Every invariant that is checked. A comment covers the names up to the next one. "On disk" means what a power loss would leave. */
export type InvariantName =
  /** Only one process serves as the leader of a Raft group in a term. */
  | 'one-serving-leader-per-term'
  /** Per process; visible end <= high watermark <= log end. */
  | 'high-watermark-monotonic'
  | 'offsets-in-order'
  /** A leader shows at least as much to readers of committed transactions as any leader before. */
  | 'readable-end-monotonic'
  /** Offset, bytes and epoch of a committed batch never change and are the same on all replicas and for all readers. */
  | 'committed-immutable'
  /** What a leader reports as committed is on the disks of a majority of the voters. */
  | 'committed-durable'
  /** Each batch that is acknowledged to a producer or delivered to a consumer is on the disks of a majority. */
  | 'acknowledged-durable'
  | 'read-committed'
  /**
   * Whenever a broker removes or truncates a segment, every majority of the group's newest voters still includes a
   * replica with its committed batches. Retention has invariants of its own.
   */
  | 'deletion-spares-needed-copy'
  /** The metadata assigns a replica to every voter of a group's newest committed membership. */
  | 'voters-stay-assigned'
  /** An accepted append or a vote is on disk before the message is sent. */
  | 'promise-durable'
  | 'vote-durable'
  /** A replica stores that there is a change of the members before it adds the change to its log. */
  | 'members-durable'
  /** A follower serves committed records only as far as they are on its disk. */
  | 'served-within-flushed'
  /** A replay of the journal would write no batch that the replica's log has since lost to a truncation. */
  | 'replay-restores-log'
  /** Each sequence of a producer is in the log once, in order. */
  | 'dedupe-exact'
  | 'sequence-consecutive'
  /** No batch of a transaction follows its marker. */
  | 'marker-ends-writes'
  /**
   * While one clock is wrong by days, no broker expires data early, dates it back, or removes a record of a topic that
   * keeps a week.
   */
  | 'expires-on-time'
  /** At the same offset of the metadata log all brokers have the same image. */
  | 'metadata-agrees'
  /** With `--repairs`, no corrupt replica is rebuilt. */
  | 'repaired-in-place'
  /**
   * With `--disasters`, the plan keeps every committed batch that a survivor has, and all replicas end up with these
   * batches.
   */
  | 'recovery-uses-best-replica'
  | 'recovery-keeps-promise'
  | 'recovery-completes'
  /** A lost broker never rejoins after `cluster recover`, and keeps its old replicas after `partition recover`. */
  | 'lost-brokers-fenced'
  | 'lost-data-set-aside'
  /**
   * Empty controllers found no cluster while a contact has the metadata, and no producer id is issued twice, in any
   * history.
   */
  | 'founded-once'
  | 'producer-id-unique'
  /**
   * With `--tiering`, the greatest manifest has every record that a replica has removed, unless it expired or was
   * deleted.
   */
  | 'history-kept'
  | 'log-start-justified'
  /**
   * Every key that the greatest manifest names exists, and every manifest has exactly the committed records of its
   * range.
   */
  | 'manifest-complete'
  | 'manifest-committed'
  /** No key is written with two contents, and a broker deletes only keys of its own partitions. */
  | 'key-immutable'
  | 'deletes-own-keys'
  /**
   * Reads and time lookups skip and add nothing, wherever the records are, and a reader in the bucket detects no
   * truncation.
   */
  | 'reads-exact'
  | 'deleted-stays-deleted'
  | 'no-false-truncation'
  /** A leader knows all producers and deletions, even if it has copied only the tail. */
  | 'snapshot-complete'
  /** No object is deleted while a fork has yet to copy it. */
  | 'borrowed-objects-kept'
  /** A failure of the bucket never causes `OFFSET_OUT_OF_RANGE` or `PARTITION_DAMAGED`. */
  | 'bucket-errors-retriable'
  /**
   * With `--keys`, responses are linearizable: each agrees with a committed state that includes everything committed or
   * seen before its request.
   */
  | 'key-reads-current'
  | 'key-history-complete'
  | 'key-conflict-justified'
  /** Every append in the log met its condition, even if its client got no response. */
  | 'key-condition-holds'
  /** An append is in the log at most once, at the acknowledged offset, and never if its client saw a conflict. */
  | 'key-written-once'
  | 'key-conflict-unwritten'
  /** With `--schemas`, no id ever has two schemas, even after a permanent deletion or a recovery. */
  | 'schema-id-unique'
  /** Every acknowledged change is in the committed log, a version never changes its id, and a schema has one id. */
  | 'schema-kept'
  | 'schema-registered-once'
  /**
   * Responses are linearizable: each broker's copy is a committed state that includes every earlier response. Only a
   * schema that is found may come from an older copy.
   */
  | 'schema-never-denied'
  | 'schema-reads-current'
  | 'schema-copies-agree'
  /**
   * Each accepted or rejected version agrees with the level in force, by an independent check, and every reference
   * exists.
   */
  | 'schema-compatible'
  | 'schema-references-resolve'
  /** A fault never causes an error that clients would not retry. */
  | 'key-errors-retriable'
  | 'schema-errors-retriable'
  /**
   * With `--sites`, outside a switch or promotion, voters, leaders and the targets of moves are in the active site, and
   * standbys in the other.
   */
  | 'replicas-stay-in-site'
  | 'standby-never-votes'
  /** No leader reports a standby among its partition's replicas. */
  | 'standby-never-in-sync'
  /**
   * While the standby site of a healed cluster is cut off, slow or paused, writes are acknowledged within 900 ms, and
   * retention proceeds.
   */
  | 'standby-never-delays'
  /** A coordinator returns the last acknowledged commit, or one whose outcome is unknown. */
  | 'group-offsets-kept'
  /** No failed assertion and no unhandled error. */
  | 'core-invariant'
  /**
   * A replica of a compacted partition has the last committed value of each key, no aborted one, and the leader epoch
   * of each offset. Its mirror in the bucket has those values too.
   */
  | 'last-values-kept'
  /**
   * At the end, the log has every acknowledged batch, replicas are equal byte for byte, and the failure suite's checker
   * finds no anomaly.
   */
  | 'acknowledged-kept'
  | 'replicas-identical'
  | 'history'
  /** Once the faults end, brokers start and all work completes, also while one broker is down. */
  | 'progress-after-healing'
  | 'progress-without-a-broker'
  | 'starts-again'
  /**
   * While one disk hangs, crawls or refuses writes, every write and metadata change completes within 5 s, and that
   * broker soon leads nothing. No other disk is blamed, nor any if all are equally slow.
   */
  | 'progress-with-a-bad-disk'
  | 'disk-fault-justified'
  /** At the end, the bucket alone gives the committed history, and has no other key. */
  | 'bucket-converges'
  /**
   * With `--convergence`, all brokers apply the same topic defaults, and the cluster never claims a tolerance that the
   * model denies.
   */
  | 'one-configuration'
  | 'health-is-true'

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
