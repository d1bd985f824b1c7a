/**
 * The options of a broker simulation, drawn from its seed: cluster size, load, links, disks and faults.
 *
 * This is swarm testing, as in raft-ts: each seed enables only a subset of the faults. A subset can reach states that
 * are unlikely when all faults are mixed.
 */

import { Random } from 'raft-ts/testing'
import type { BalanceLimits } from '../../cluster/cluster-reconciler.ts'
import { type DiskOutageKind, drawDiskOutage } from './disk-outage-options.ts'
import type { IntentSimOptions } from './intent/intent-options.ts'
import { drawHasJournal, drawJournalOptions, type JournalSimOptions } from './journal/journal-options.ts'
import type { KeySimOptions } from './keys/key-options.ts'
import type { SchemaSimOptions } from './schemas/schema-options.ts'
import type { DiskSpeed } from './sim-disk.ts'
import type { SiteFaultKind, SiteSimOptions } from './sites/site-options.ts'
import type { TieringFaultKind, TieringSimOptions } from './tiering/tiering-options.ts'

/** All faults and administrative operations that the simulation injects. */
export const BROKER_FAULT_KINDS = [
  'kill',
  'restart',
  'power-loss',
  'power-loss-all',
  'stall',
  'slow-disk',
  'failing-disk',
  'full-disk',
  'wipe',
  'old-copy',
  'bit-flip',
  'cut-file',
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
  'topics',
  'move',
  'drain',
  'transfer',
  'failing-store',
  'slow-line',
  'balance',
  'hanging-disk',
  'clock-jump',
  'lost-rows',
  'deleted-journal',
  'corrupt-journal',
] as const

/**
 * One of {@link BROKER_FAULT_KINDS}, or `scattered-flips`. That fault is never drawn at random, because a cluster cannot
 * survive it together with the loss of a disk. Nor is `interrupted-move`, which needs five brokers. Faults of tiered storage need the option `tiering`.
 */
export type BrokerFaultKind =
  (typeof BROKER_FAULT_KINDS)[number] | 'scattered-flips' | 'interrupted-move' | TieringFaultKind | SiteFaultKind

/** The conditions on the links between brokers while no fault is active. */
export interface PeerLink {
  /** Probability that a message is lost. */
  readonly loss: number
  /** Probability that a message arrives twice. */
  readonly duplication: number
  /** Longest usual delay, ms; the shortest is 1. */
  readonly delayMaxMs: number
  /** Messages may overtake each other. */
  readonly reorders: boolean
  /**
   * The bandwidth of each link. Appends that exceed it are queued. This limit is not a fault, so it still applies after
   * all faults have ended.
   */
  readonly bytesPerSecond: number
}

/** The options of one run. All randomness in the run derives from `seed`. */
export interface BrokerSimOptions {
  readonly seed: number
  readonly brokerCount: number
  readonly controllerCount: number
  readonly topicCount: number
  readonly partitionsPerTopic: number
  /** The number of mostly idle partitions, in separate topics. A random subset of them is written occasionally. */
  readonly idlePartitionCount: number
  /** Whether brokers check with the controllers that their metadata is current, as they do when ACLs are enabled. */
  readonly tracksMetadataAge: boolean
  readonly replicationFactor: number
  /** The age at which the topics' segments are rolled. */
  readonly segmentMs: number
  /** Duration of the fault phase, virtual ms. */
  readonly faultyMs: number
  readonly producerCount: number
  /** Mean time between two batches of a producer, ms. */
  readonly produceEveryMs: number
  /** The maximum number of records in a batch. */
  readonly recordsMax: number
  readonly valueBytesMax: number
  /** Mean time between two transactions of a client, ms; 0 = there are none. */
  readonly transactionEveryMs: number
  /** Partitions of a compacted topic; 0 = none. Clients write transactions to them if transactions are enabled. */
  readonly compactedPartitionCount: number
  /** Mean time between two reads of a consumer, ms. */
  readonly readEveryMs: number
  readonly balance: BalanceLimits
  readonly disk: DiskSpeed
  readonly link: PeerLink
  /** The kinds of faults to inject. A kind that is listed several times is proportionally more likely. */
  readonly faults: readonly BrokerFaultKind[]
  /** Mean time between faults, ms. */
  readonly faultEveryMs: number
  /** The outage of a disk after the cluster has healed. It does not apply with `sites` or `intent`. Default: none. */
  readonly diskOutage?: DiskOutageKind | undefined
  /** Whether the fault phase ends with the loss of a majority and its recovery; see disaster.ts. Default false. */
  readonly hasDisaster?: boolean
  /** Whether it ends with older disks: of all brokers with `tiering` (tiering/rollback.ts), or of the active site. */
  readonly hasRollback?: boolean
  /** With `interrupted-move`: the highest feature level that brokers support until their first restart. */
  readonly initialFeatureLevel?: number | undefined
  /** If present, the brokers have a journal, and the rounds of their commit loop are events instead of microtasks. */
  readonly journal?: JournalSimOptions
  /** If present, the brokers have a bucket, and all topics are tiered. */
  readonly tiering?: TieringSimOptions
  /** If present, clients use the schema registry. It cannot be combined with `tiering`. */
  readonly schemas?: SchemaSimOptions
  /** If present, the topic of `compactedPartitionCount` has a key index, and clients read and append by key. */
  readonly keys?: KeySimOptions
  /** If present, the brokers are in two sites, and a disaster is the loss of one. */
  readonly sites?: SiteSimOptions
  /** If present, the run checks that the cluster converges to its desired state; see intent/intent-run.ts. */
  readonly intent?: IntentSimOptions
}

/** Whether retention or an operator may remove records before a consumer has read them. */
export function removesRecords({ tiering, faults, sites }: BrokerSimOptions): boolean {
  if (tiering === undefined) return sites !== undefined && sites.retentionBytes >= 0
  const hasRetention = tiering.retentionMs >= 0 || tiering.retentionBytes >= 0
  return hasRetention || faults.includes('delete-records') || faults.includes('disable-tiering')
}

const UNLIMITED = Number.POSITIVE_INFINITY

/** Draws the options of a seed. */
export function drawBrokerOptions(seed: number, hasJournal: boolean = drawHasJournal(seed)): BrokerSimOptions {
  const random = new Random(seed, 101)
  const brokerCount = random.pick([3, 3, 3, 3, 4, 5])
  return {
    seed,
    brokerCount,
    controllerCount: 3,
    topicCount: random.pick([1, 1, 2]),
    partitionsPerTopic: random.pick([1, 2, 3]),
    idlePartitionCount: 0,
    tracksMetadataAge: seed % 4 === 3,
    replicationFactor: 3,
    segmentMs: random.pick([2_000, 10_000, 3_600_000]),
    faultyMs: random.pick([20_000, 30_000, 60_000]),
    producerCount: random.pick([1, 2, 3]),
    produceEveryMs: random.pick([40, 100, 250]),
    recordsMax: random.pick([1, 3, 10]),
    valueBytesMax: random.pick([24, 100, 2000]),
    transactionEveryMs: 0,
    compactedPartitionCount: 0,
    readEveryMs: random.pick([100, 300, 1000]),
    balance: { movesMax: 2, lostBrokerMs: new Random(seed, 104).pick([0, 2000, 5000]) },
    disk: { syncMaxMs: random.pick([2, 10, 30]), slowReadRate: random.pick([0, 0.02, 0.1]) },
    link: {
      loss: random.pick([0, 0, 0.01, 0.05]),
      duplication: random.pick([0, 0, 0.05]),
      delayMaxMs: random.pick([2, 5, 20, 50]),
      reorders: random.chance(0.3),
      bytesPerSecond: new Random(seed, 102).pick([UNLIMITED, UNLIMITED, 1_000_000, 300_000]),
    },
    faults: drawFaults(random, new Random(seed, 103), hasJournal),
    faultEveryMs: random.pick([1000, 2000, 4000]),
    diskOutage: drawDiskOutage(seed),
    ...(hasJournal && { journal: drawJournalOptions(seed) }),
  }
}

const JOURNAL_FAULT_KINDS: readonly BrokerFaultKind[] = ['deleted-journal', 'corrupt-journal']

/** Fault kinds that are drawn from a separate random stream, so that they do not change a seed's other options. */
const SEPARATE_STREAM_KINDS: ReadonlySet<BrokerFaultKind> = new Set([
  'failing-store',
  'slow-line',
  'balance',
  'hanging-disk',
  'clock-jump',
  'lost-rows',
  ...JOURNAL_FAULT_KINDS,
])

function drawFaults(random: Random, separateRandom: Random, hasJournal: boolean): BrokerFaultKind[] {
  const faults: BrokerFaultKind[] = []
  for (const kind of BROKER_FAULT_KINDS) {
    if (!hasJournal && JOURNAL_FAULT_KINDS.includes(kind)) continue
    const source = SEPARATE_STREAM_KINDS.has(kind) ? separateRandom : random
    if (source.chance(0.4)) for (let weight = source.pick([1, 1, 2, 4]); weight > 0; weight--) faults.push(kind)
  }
  if (faults.length < 3) faults.push('kill', 'power-loss', 'isolate')
  return faults
}
