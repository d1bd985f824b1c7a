/** Options of a node, with defaults and ranges, checked at construction. */
import { type GroupId, isNodeId, isPosition, type NodeId, type Position } from './ids.ts'
import type { RaftStorage } from './storage.ts'
import type { TraceListener } from './trace.ts'

/** Sizes are in bytes, times in ticks: the caller decides how long a tick is. */
export interface RaftOptions<D> {
  /** This node; integer >= 0. */
  id: NodeId
  /** The id of the group. Messages for any other group are refused. Default 0. */
  group?: GroupId
  storage: RaftStorage<D>
  /** Ticks without a message from the leader before an election; 2..1e6. The actual wait is random in [n, 2n). */
  electionTicks: number
  /** Ticks between heartbeats; 1..electionTicks-1. */
  heartbeatTicks: number
  /** Returns numbers in [0, 1). The only source of randomness: equal numbers and inputs give equal outputs. */
  random: () => number
  /** Run a pre-vote before raising the term (dissertation 9.6). Default true. */
  preVote?: boolean
  /** A leader steps down if a majority has not responded within an election timeout. Default true. */
  checkQuorum?: boolean
  /** Maximum size of an append message, unless its first entry alone is larger; >= 0. Default 1 MiB. */
  maxBytesPerMessage?: number
  /** Append messages in flight to one follower; >= 1. Default 256. */
  maxInflightMessages?: number
  /** Bytes in flight to one follower; >= maxBytesPerMessage. Default unlimited. */
  maxInflightBytes?: number
  /** Maximum bytes of uncommitted proposals. Further proposals are refused as `overloaded`. Default unlimited. */
  maxUncommittedBytes?: number
  /** Maximum size of a proposal. A larger one is refused as `too-large`. Default unlimited. */
  maxProposalBytes?: number
  /**
   * Maximum bytes of committed entries that a Ready has returned but that are not yet reported as applied. At least one
   * entry is always returned. Default unlimited.
   */
  maxApplyingBytes?: number
  /** Maximum number of reads waiting for confirmation. Further reads are refused as `overloaded`. Default 100,000. */
  maxPendingReads?: number
  /**
   * How soon this node campaigns, 0..10. With 10 there is no extra delay, and each lower value waits longer. With 0,
   * meant for a node that is being drained, the node campaigns only after `campaign()` or a leadership transfer.
   * Priority does not affect how the node votes. Default 10.
   */
  priority?: number
  /**
   * Whether a new leader appends an empty entry for its term. With `unless-empty`, a leader whose log is empty skips
   * the entry and may serve immediately. It appends the entry later only if, when the group is about to become
   * quiescent (see `quiesceAfterTicks`), a follower reports a longer log. Default `always`.
   */
  leaderEntry?: 'always' | 'unless-empty'
  /**
   * What `Ready.committed` contains. With `positions`, it has only the committed range and its config entries, so
   * committed data is never read back from storage. Default `entries`.
   */
  committed?: 'entries' | 'positions'
  /**
   * What to send to a follower that is behind the start of the leader's log: the application's snapshot, or only the
   * start position. Default `snapshot`.
   */
  catchUp?: 'snapshot' | 'start-position'
  /**
   * Return committed entries before this node has them on disk. Application state derived from them, especially the
   * configuration, must not become durable before the entries. Default false.
   */
  applyBeforePersisted?: boolean
  /** `lease` serves reads without contacting a majority, relying on clocks; needs checkQuorum. Default `quorum`. */
  readOnly?: 'quorum' | 'lease'
  /**
   * Combine the proposals made between two Readys into one append per follower. If false, each proposal is sent
   * separately, as the conformance scripts expect. Default true.
   */
  batchAppends?: boolean
  /**
   * How followers learn of a new commit position. With `at-once`, the leader sends an empty append if it has nothing
   * else to send. With `carried`, the position waits for the next append or heartbeat, which saves two messages per
   * peer and entry. `carried` requires `batchAppends`. Default `at-once`.
   */
  commitNews?: 'at-once' | 'carried'
  /**
   * For this many ticks after sending a peer an append or a heartbeat, the leader skips further heartbeats to it,
   * unless there is a new commit position or a read to confirm. 0..electionTicks-1. With the default of 0, every peer
   * gets a heartbeat every `heartbeatTicks`.
   */
  contactTicks?: number
  /**
   * Request a write when only the commit position has changed. If false, the commit position is written with the next
   * term, vote or configuration change, and is learned from the leader after a restart. Default true.
   */
  persistCommit?: boolean
  /** Followers forward proposals to the leader instead of refusing them. Default false. */
  forwardProposals?: boolean
  /** A leader that is no longer a voter steps down. Default true. */
  stepDownOnRemoval?: boolean
  /**
   * Check proposed membership changes against the current configuration. Disable it only to test the checks that run
   * when a change is applied. Default true.
   */
  validateConfChanges?: boolean
  /**
   * Ticks after which an idle group with equal logs becomes quiescent: no heartbeats, no election timers. The caller
   * must then watch the nodes itself and call `peerLost` and `peerFound`. 0 = never. Default 0.
   */
  quiesceAfterTicks?: number
  /**
   * Returns whether this node may campaign when its election timeout expires. Returning false
   * delays the election by a tick or two. A host with thousands of groups can use it to limit concurrent elections,
   * which would otherwise take longer than the election timeout and repeat forever. Default: always true.
   */
  canCampaign?: () => boolean
  /**
   * Returns whether a new leader keeps waiting for a proposal to be the first entry of its term, instead of appending an
   * empty one. It is not ready meanwhile. For hosts that need entries at given positions. Default: always false.
   * @param ticks since the election.
   */
  defersLeaderEntry?: (ticks: number) => boolean
  /**
   * For hosts that report entries as persisted before they are fsynced: returns whether a power loss now would lose
   * such entries. Only data entries may be reported early, never a hard state, a truncation, a snapshot or a membership
   * change. Default: always false.
   */
  hasUnsyncedEntries?: () => boolean
  /**
   * Whether a peer is behind a long or narrow link. Its probes carry no entries, because a probe that takes longer than
   * a heartbeat is sent again. Default: always false.
   */
  isDistant?: (id: NodeId) => boolean
  /**
   * A node that may have lost entries (see `hasUnsyncedEntries`) is recovering, and its vote does not count. After this
   * many ticks without a leader, it ends its recovery and votes normally, based on its remaining log. 1..1e9. Default:
   * 30 times `electionTicks`.
   */
  recoveryTicks?: number
  /** Position up to which the application has applied. Default: the start of the log. */
  applied?: Position
  onTrace?: TraceListener
}

/** Options that differ between the groups of a host. */
type NodeOption =
  | 'id'
  | 'group'
  | 'storage'
  | 'priority'
  | 'canCampaign'
  | 'defersLeaderEntry'
  | 'hasUnsyncedEntries'
  | 'isDistant'
  | 'applied'
  | 'onTrace'

/** Options that groups share, with every default filled in. */
export type Settings = Readonly<Required<Omit<RaftOptions<never>, NodeOption>>>

/** Options with every default filled in. */
export type ResolvedOptions<D> = Required<Pick<RaftOptions<D>, Exclude<NodeOption, 'onTrace' | 'applied'>>> & {
  readonly settings: Settings
  readonly onTrace: TraceListener | null
  readonly applied: Position | null
}

/** A missing or invalid option, with its valid range. */
export class RaftOptionsError extends Error {
  override readonly name = 'RaftOptionsError'
  readonly option: string

  constructor(option: string, allowed: string, value: unknown) {
    super(`raft option ${option} must be ${allowed}, not ${String(value)}`)
    this.option = option
  }
}

/** Highest {@link RaftOptions.priority}. */
export const PRIORITY_MAX = 10

/** Fills in defaults and checks ranges. */
export function resolveOptions<D>(options: RaftOptions<D>): ResolvedOptions<D> {
  const settings: Settings = {
    electionTicks: options.electionTicks,
    heartbeatTicks: options.heartbeatTicks,
    random: options.random,
    preVote: options.preVote ?? true,
    checkQuorum: options.checkQuorum ?? true,
    maxBytesPerMessage: options.maxBytesPerMessage ?? 1 << 20,
    maxInflightMessages: options.maxInflightMessages ?? 256,
    maxInflightBytes: options.maxInflightBytes ?? Number.POSITIVE_INFINITY,
    maxUncommittedBytes: options.maxUncommittedBytes ?? Number.POSITIVE_INFINITY,
    maxProposalBytes: options.maxProposalBytes ?? Number.POSITIVE_INFINITY,
    maxApplyingBytes: options.maxApplyingBytes ?? Number.POSITIVE_INFINITY,
    maxPendingReads: options.maxPendingReads ?? 100_000,
    leaderEntry: options.leaderEntry ?? 'always',
    committed: options.committed ?? 'entries',
    catchUp: options.catchUp ?? 'snapshot',
    applyBeforePersisted: options.applyBeforePersisted ?? false,
    readOnly: options.readOnly ?? 'quorum',
    batchAppends: options.batchAppends ?? true,
    commitNews: options.commitNews ?? 'at-once',
    contactTicks: options.contactTicks ?? 0,
    persistCommit: options.persistCommit ?? true,
    forwardProposals: options.forwardProposals ?? false,
    stepDownOnRemoval: options.stepDownOnRemoval ?? true,
    validateConfChanges: options.validateConfChanges ?? true,
    quiesceAfterTicks: options.quiesceAfterTicks ?? 0,
    recoveryTicks: options.recoveryTicks ?? 30 * options.electionTicks,
  }
  const resolved: ResolvedOptions<D> = {
    id: options.id,
    group: options.group ?? 0,
    storage: options.storage,
    priority: options.priority ?? PRIORITY_MAX,
    canCampaign: options.canCampaign ?? ((): boolean => true),
    defersLeaderEntry: options.defersLeaderEntry ?? ((): boolean => false),
    hasUnsyncedEntries: options.hasUnsyncedEntries ?? ((): boolean => false),
    isDistant: options.isDistant ?? ((): boolean => false),
    applied: options.applied ?? null,
    onTrace: options.onTrace ?? null,
    settings: internSettings(settings),
  }
  for (const [name, value] of Object.entries(options)) {
    checkOption(name in settings || name in resolved, name, 'omitted, because there is no such option', value)
  }
  checkNode(resolved)
  checkTimes(settings)
  checkLimits(settings)
  return resolved
}

/** Settings of the most recently created node. */
let latestSettings: Settings | null = null

/** Reuses the previous settings object if it is equal, because a host may have thousands of groups. */
function internSettings(settings: Settings): Settings {
  const known = latestSettings
  const names = Object.keys(settings) as (keyof Settings)[]
  if (known !== null && names.every((name) => settings[name] === known[name])) return known
  latestSettings = settings
  return settings
}

function checkNode(o: ResolvedOptions<unknown>): void {
  checkOption(isNodeId(o.id), 'id', 'an integer >= 0', o.id)
  checkOption(typeof o.group === 'string' || typeof o.group === 'number', 'group', 'a string or number', o.group)
  checkOption(typeof o.storage === 'object' && o.storage !== null, 'storage', 'a RaftStorage', o.storage)
  checkOption(isIntegerInRange(o.priority, 0, PRIORITY_MAX), 'priority', `0..${PRIORITY_MAX}`, o.priority)
  checkOption(o.applied === null || isPosition(o.applied), 'applied', 'a position', o.applied)
}

function checkTimes(o: Settings): void {
  checkOption(typeof o.random === 'function', 'random', 'a function', o.random)
  checkOption(isIntegerInRange(o.electionTicks, 2, 1e6), 'electionTicks', '2..1000000', o.electionTicks)
  checkOption(
    isIntegerInRange(o.heartbeatTicks, 1, o.electionTicks - 1),
    'heartbeatTicks',
    '1..electionTicks-1',
    o.heartbeatTicks,
  )
  checkOption(
    isIntegerInRange(o.contactTicks, 0, o.electionTicks - 1),
    'contactTicks',
    '0..electionTicks-1',
    o.contactTicks,
  )
  checkOption(isIntegerInRange(o.quiesceAfterTicks, 0, 1e9), 'quiesceAfterTicks', '0..1e9', o.quiesceAfterTicks)
  checkOption(isIntegerInRange(o.recoveryTicks, 1, 1e9), 'recoveryTicks', '1..1e9', o.recoveryTicks)
  checkOption(
    o.readOnly === 'quorum' || o.quiesceAfterTicks === 0,
    'quiesceAfterTicks',
    '0 with lease reads',
    o.quiesceAfterTicks,
  )
  checkOption(
    o.commitNews === 'at-once' || o.batchAppends,
    'commitNews',
    "'at-once' when batchAppends is off",
    o.commitNews,
  )
  checkOption(o.readOnly === 'quorum' || o.checkQuorum, 'readOnly', "'quorum' when checkQuorum is off", o.readOnly)
}

function checkLimits(o: Settings): void {
  checkOption(o.maxBytesPerMessage >= 0, 'maxBytesPerMessage', '>= 0', o.maxBytesPerMessage)
  checkOption(isIntegerInRange(o.maxInflightMessages, 1, 2 ** 31), 'maxInflightMessages', '>= 1', o.maxInflightMessages)
  checkOption(
    o.maxInflightBytes >= o.maxBytesPerMessage,
    'maxInflightBytes',
    '>= maxBytesPerMessage',
    o.maxInflightBytes,
  )
  checkOption(o.maxUncommittedBytes > 0, 'maxUncommittedBytes', '> 0', o.maxUncommittedBytes)
  checkOption(o.maxProposalBytes > 0, 'maxProposalBytes', '> 0', o.maxProposalBytes)
  checkOption(o.maxApplyingBytes > 0, 'maxApplyingBytes', '> 0', o.maxApplyingBytes)
  checkOption(isIntegerInRange(o.maxPendingReads, 1, 2 ** 31), 'maxPendingReads', '>= 1', o.maxPendingReads)
}

function isIntegerInRange(value: number, min: number, max: number): boolean {
  return Number.isInteger(value) && value >= min && value <= max
}

function checkOption(ok: boolean, option: string, allowed: string, value: unknown): void {
  if (!ok) throw new RaftOptionsError(option, allowed, value)
}
