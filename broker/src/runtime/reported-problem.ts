/** The problems that a broker reports about itself, each with its consequence. */
import type { Consequence } from '@stratalog/proto'

export interface ProblemRank {
  readonly consequence: Consequence
  /** The consequence in plain words, as complete sentences. */
  readonly effect: string
  /** Replaces the problem's text up to the first colon in its title. */
  readonly title?: string
  /** The command that shows the details. Default: the list of brokers. */
  readonly command?: string
}

export type ReportedProblemKind = keyof typeof RANKS

const RANKS = {
  'objects-lost': {
    command: 'stratalog bucket status',
    consequence: 'records-lost',
    title: 'tiered storage has lost objects',
    effect: 'Their records cannot be read unless a replica still has them, or the objects are restored.',
  },
  'history-diverged': {
    command: 'stratalog bucket status',
    consequence: 'records-lost',
    title: 'the bucket has records that the log has lost',
    effect:
      'Export them with `stratalog replay TOPIC --data URL`. Then `stratalog bucket sync TOPIC --overwrite` deletes them permanently, and resumes uploads.',
  },
  'replica-kept': {
    consequence: 'advisory',
    effect: 'It uses disk space, and may have records that the other replicas lack. Do not remove its files.',
  },
  'recovery-incomplete': {
    consequence: 'unavailable',
    effect: 'Until it is complete, partitions may have no leader and transactions may stay open.',
  },
  'metadata-stale': { consequence: 'unavailable', effect: 'Clients must use other brokers.' },
  'coordinator-failed': {
    consequence: 'unavailable',
    effect: 'The groups, queues, transactions or schemas of that partition cannot be used while this broker leads it.',
  },
  'key-index-failed': {
    command: 'stratalog key status TOPIC',
    consequence: 'unavailable',
    effect: 'Reads by key and conditional appends fail. Producers and consumers do not need the index.',
  },
  'certificate-rejected': { consequence: 'unavailable', effect: 'New connections with this certificate fail.' },
  'bucket-unreadable': {
    command: 'stratalog bucket status',
    consequence: 'unavailable',
    title: 'tiered storage cannot be read',
    effect: 'Records that are only in the bucket cannot be read. Writes and reads of recent records still work.',
  },
  'uploads-stopped': {
    command: 'stratalog bucket status',
    consequence: 'at-risk',
    title: 'tiered storage has stopped uploading',
    effect: "New records and changes exist only on the brokers' disks, which fill up.",
  },
  'replicas-lacking': { consequence: 'at-risk', effect: 'Until then, losing another disk can lose records.' },
  'expiry-delayed': {
    consequence: 'degraded',
    effect: 'No record is lost, but delayed jobs wait, and the disk keeps more data than it should.',
  },
  'clock-off': {
    consequence: 'degraded',
    effect: "Data is dated and expires by the cluster's time, but the broker may reject tokens and certificates.",
  },
  'store-stalled': {
    consequence: 'degraded',
    effect: 'The broker casts no votes and applies no metadata changes until its disk accepts writes.',
  },
  'resource-shortage': { consequence: 'degraded', effect: 'Reads and writes that open a file are delayed.' },
  'metadata-outdated': { consequence: 'degraded', effect: 'The broker may miss changes of topics, users and ACLs.' },
  'foreign-broker': { consequence: 'degraded', effect: 'The refused broker serves no replica of this cluster.' },
  'bucket-upkeep-failing': {
    command: 'stratalog bucket status',
    consequence: 'degraded',
    effect: 'No record is lost, but the disks or the bucket keep more data than they should.',
  },
  'certificate-outdated': { consequence: 'advisory', effect: 'Connections work until the certificate expires.' },
} as const

/** For a problem from a release that reports no kinds, or that has kinds which this one does not know. */
const UNKNOWN_RANK: ProblemRank = { consequence: 'degraded', effect: 'See the broker log for the consequences.' }

export interface ReportedProblem {
  readonly kind: ReportedProblemKind
  /** One sentence without a final period. A colon separates the summary from the details. */
  readonly text: string
}

export function reported(kind: ReportedProblemKind, ...texts: readonly string[]): ReportedProblem[] {
  return texts.map((text) => ({ kind, text }))
}

export function rankOf(kind: string | undefined): ProblemRank {
  return kind !== undefined && Object.hasOwn(RANKS, kind) ? RANKS[kind as ReportedProblemKind] : UNKNOWN_RANK
}
