/**
 * Derives a simulation's options from its seed: the size of the group, its Raft options, and the faults.
 *
 * This is swarm testing: every seed draws its own mix. A run with only a few kinds of faults explores them more deeply
 * than a run with all kinds would. Mutually exclusive options are covered by different seeds.
 */
import type { RaftOptions } from '../../core/options.ts'
import { Random } from './random.ts'

/** The kinds of injected faults and administrative operations. */
export const FAULT_KINDS = [
  'crash',
  'power-loss',
  'wipe',
  'slow-disk',
  'failing-disk',
  'stall',
  'isolate',
  'halves',
  'ring',
  'bridge',
  'one-way',
  'flapping',
  'loss',
  'delay',
  'duplication',
  'skew',
  'membership',
  'transfer',
  'compaction',
  'campaign',
  'forget-leader',
  'priority',
] as const

/** One of {@link FAULT_KINDS}. */
export type FaultKind = (typeof FAULT_KINDS)[number]

/** Behaviour of the links when no fault is active. */
export interface LinkOptions {
  /** Probability that a message is lost. */
  readonly loss: number
  /** Probability that a message arrives twice. */
  readonly duplication: number
  /** Maximum delay of a message that is not `late`, in milliseconds; the minimum is 1. */
  readonly delayMaxMs: number
  /** Probability that a message arrives up to ten seconds late, perhaps after a restart of either side. */
  readonly late: number
  /** Whether the messages of one link stay in order, except for late messages and duplicates. */
  readonly ordered: boolean
}

/** The options of one run, all derived from `seed`. */
export interface SimOptions {
  readonly seed: number
  readonly voterCount: number
  readonly learnerCount: number
  /** Duration of the phase with faults, in virtual milliseconds. */
  readonly faultyMs: number
  readonly tickMs: number
  /** Options that all nodes share. */
  readonly raft: Partial<RaftOptions<number>>
  readonly electionTicks: number
  readonly heartbeatTicks: number
  /** Largest number of offsets that a proposal covers. */
  readonly spanMax: number
  /** Largest payload, in bytes. */
  readonly payloadMaxBytes: number
  /** Whether some nodes have a lower election priority. */
  readonly priorities: boolean
  /** Whether the storage also serves reads from writes in flight, instead of only from durable data. */
  readonly readsSeeCache: boolean
  /** Probability that a read of entries returns `pending`, as if the entries first had to be loaded from disk. */
  readonly coldReads: number
  /** Whether the storage knows only some of the boundaries between entries. */
  readonly coarseBoundaries: boolean
  /** Longest time to apply what was committed, in milliseconds; 0 = immediately. */
  readonly applyMaxMs: number
  /** Maximum duration of a sync when no disk fault is active, in milliseconds. */
  readonly syncMaxMs: number
  /** Whether one sync covers all writes that were queued during the previous sync. */
  readonly groupCommit: boolean
  /** Probability that a write in flight survives a crash, completely or in part. */
  readonly survival: number
  /** Whether entries are acknowledged before an fsync. At most a minority of voters loses such entries at once. */
  readonly memoryAcks: boolean
  /** Whether some lost messages are reported to their sender with `reportUnreachable`. */
  readonly reportsUnreachable: boolean
  /** Probability that the Raft option `canCampaign` returns false, which defers an election that is due. */
  readonly heldBack: number
  /** Whether a restarted node resumes at its applied position, instead of applying its log again. */
  readonly rememberApplied: boolean
  readonly link: LinkOptions
  /** The kinds of faults to inject. Listing a kind several times makes it more frequent. */
  readonly faults: readonly FaultKind[]
  /** Mean time between faults, in milliseconds. */
  readonly faultEveryMs: number
  readonly proposeEveryMs: number
  readonly readEveryMs: number
  /** Whether, after the faults, the group must become quiescent before anything more is proposed. */
  readonly restsFirst: boolean
}

/** Draws the options of a seed. */
export function drawOptions(seed: number): SimOptions {
  const random = new Random(seed, 1)
  const voterCount = random.pick([1, 2, 3, 3, 3, 3, 3, 3, 4, 5, 5, 5, 5, 6, 7])
  const learnerCount = Math.min(7 - voterCount, random.pick([0, 0, 0, 1, 1, 2]))
  const checkQuorum = !random.chance(0.15)
  const quiescent = random.chance(0.25)
  const syncMaxMs = random.pick([2, 10, 30, 150])
  const isIdle = quiescent && new Random(seed, 14).chance(0.2)
  return {
    seed,
    voterCount,
    learnerCount,
    faultyMs: 60_000,
    tickMs: 100,
    electionTicks: random.pick([5, 10, 10, 20]),
    heartbeatTicks: random.pick([1, 2, 2, 3]),
    raft: withSeparateDraws(seed, drawRaftOptions(random, checkQuorum, quiescent)),
    spanMax: random.pick([1, 1, 3, 20]),
    payloadMaxBytes: random.pick([0, 20, 200]),
    priorities: random.chance(0.3),
    readsSeeCache: random.chance(0.5),
    coldReads: random.pick([0, 0, 0.05, 0.3]),
    applyMaxMs: random.pick([0, 0, 20, 300]),
    syncMaxMs,
    // Slow syncs of one write at a time could not keep up with the load.
    groupCommit: syncMaxMs > 30 || random.chance(0.5),
    survival: random.pick([0, 0.5, 0.9]),
    memoryAcks: new Random(seed, 13).chance(0.2),
    reportsUnreachable: random.chance(0.4),
    heldBack: new Random(seed, 11).pick([0, 0, 0, 0.5]),
    rememberApplied: random.chance(0.5),
    link: drawLink(random),
    faults: drawFaults(random),
    faultEveryMs: random.pick([700, 1500, 3000, 5000]),
    proposeEveryMs: random.pick([50, 100, 100, 250, 1000]) * (isIdle ? 100 : 1),
    readEveryMs: random.pick([50, 200, 500]),
    coarseBoundaries: random.chance(0.3),
    restsFirst: isIdle,
  }
}

function drawRaftOptions(random: Random, checkQuorum: boolean, quiescent: boolean): Partial<RaftOptions<number>> {
  const maxBytesPerMessage = random.pick([0, 100, 1000, 1 << 20])
  return {
    preVote: !random.chance(0.2),
    checkQuorum,
    maxBytesPerMessage,
    maxInflightMessages: random.pick([1, 2, 8, 256]),
    maxInflightBytes: random.chance(0.3) ? Math.max(maxBytesPerMessage, 500) : Number.POSITIVE_INFINITY,
    maxUncommittedBytes: random.pick([1000, 1 << 20, Number.POSITIVE_INFINITY]),
    maxApplyingBytes: random.pick([1, 300, Number.POSITIVE_INFINITY]),
    leaderEntry: random.chance(0.5) ? 'always' : 'unless-empty',
    committed: random.chance(0.5) ? 'entries' : 'positions',
    catchUp: random.chance(0.5) ? 'snapshot' : 'start-position',
    applyBeforePersisted: random.chance(0.2),
    batchAppends: !random.chance(0.2),
    persistCommit: !random.chance(0.3),
    forwardProposals: random.chance(0.2),
    quiesceAfterTicks: quiescent ? random.between(3, 20) : 0,
  }
}

/**
 * Adds the options `commitNews` and `defersLeaderEntry`. They are drawn from separate random streams, so that they do
 * not change the other options of a seed.
 */
function withSeparateDraws(seed: number, raft: Partial<RaftOptions<number>>): Partial<RaftOptions<number>> {
  const isPiggybacked = raft.batchAppends !== false && new Random(seed, 10).chance(0.5)
  const deferredTicks = new Random(seed, 20).pick([0, 0, 0, 0, 3, 15])
  return {
    ...raft,
    commitNews: isPiggybacked ? 'carried' : 'at-once',
    defersLeaderEntry: (ticks) => ticks < deferredTicks,
  }
}

function drawLink(random: Random): LinkOptions {
  return {
    loss: random.pick([0, 0, 0.01, 0.1]),
    duplication: random.pick([0, 0, 0.05, 0.3]),
    delayMaxMs: random.pick([3, 20, 50, 200]),
    late: random.pick([0, 0, 0.005, 0.05]),
    ordered: random.chance(0.5),
  }
}

function drawFaults(random: Random): FaultKind[] {
  const faults: FaultKind[] = []
  for (const kind of FAULT_KINDS) {
    if (random.chance(0.4)) for (let weight = random.pick([1, 1, 2, 4]); weight > 0; weight--) faults.push(kind)
  }
  if (faults.length < 3) faults.push('crash', 'isolate', 'transfer')
  return faults
}
