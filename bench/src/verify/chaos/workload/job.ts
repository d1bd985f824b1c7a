/**
 * The workloads that the client processes of a fault-injection run execute, and the messages that
 * they exchange with the parent process. Partitions are numbered across all topics of the run.
 */
import type { LibraryName } from '../libraries/client-library.ts'

export interface RunPartition {
  /** Identifies the partition in the history, which is the recorded log of client operations. */
  readonly number: number
  readonly topic: string
  readonly partition: number
}

interface PartitionWorkload {
  readonly bootstrap: string
  readonly historyPath: string
  readonly partitions: readonly RunPartition[]
}

/** Runs several producers in one process. Each sends its own distinct values. */
export interface ProduceWorkload extends PartitionWorkload {
  readonly kind: 'produce'
  readonly library: LibraryName
  readonly producers: readonly {
    readonly producer: number
    readonly acks: 'all' | 'leader'
    /** Values per second. */
    readonly rate: number
    readonly deliveryTimeoutMs: number
    readonly valueBytesMin: number
    readonly valueBytesMax: number
  }[]
  /** The topics' record size limit. Producers occasionally exceed it, and expect a rejection. */
  readonly recordBytesMax: number
}

/** Runs several consumers in one process. Each reads all partitions, seeks occasionally, and queries end offsets. */
export interface ConsumeWorkload extends PartitionWorkload {
  readonly kind: 'consume'
  readonly library: LibraryName
  readonly consumers: readonly number[]
  /** The pause between two queries of an end offset, ms. It has a minimum, which is the default. */
  readonly endOffsetPollMs?: number
}

/** Reads all partitions from the beginning to their current end, and then exits. */
export interface FinalReadWorkload extends PartitionWorkload {
  readonly kind: 'final-read'
  readonly consumer: number
  readonly timeoutMs: number
}

/** Writes realistic records (see `input`) to the partitions of a topic in turn. */
export interface FeedWorkload {
  readonly kind: 'feed'
  readonly bootstrap: string
  readonly historyPath: string
  readonly topic: string
  readonly partitionCount: number
  readonly recordCount: number
  /** Records per second. */
  readonly rate: number
  /** A directory of `.log` files to take the records from; null = the demo's flight records. */
  readonly input: string | null
}

export interface GroupMemberWorkload {
  readonly kind: 'group-member'
  readonly library: LibraryName
  readonly bootstrap: string
  readonly historyPath: string
  readonly name: string
  readonly group: string
  readonly topic: string
  /** The static member's instance id, or null for a dynamic member. */
  readonly instanceId: string | null
  readonly sessionTimeoutMs: number
  readonly autoCommitIntervalMs: number
}

/** Enqueues numbered queue jobs. */
export interface PutJobsWorkload {
  readonly kind: 'put-jobs'
  readonly bootstrap: string
  readonly historyPath: string
  readonly queue: string
  /** Jobs per second. */
  readonly rate: number
  /** The number of the first job; `step` is the increment. */
  readonly first: number
  readonly step: number
}

export interface QueueWorkerWorkload {
  readonly kind: 'queue-worker'
  readonly bootstrap: string
  readonly historyPath: string
  readonly name: string
  readonly queue: string
  readonly lockMs: number
  /** Uses `take` instead of a handler. */
  readonly usesManualTake: boolean
}

interface TransactionWorkload extends PartitionWorkload {
  readonly name: string
  /** Identifies the client within the run. */
  readonly client: number
  /** Number of times that the client's process has been started. */
  readonly startCount: number
}

/** Runs transactions that write to several partitions. */
export interface SendTransactionsWorkload extends TransactionWorkload {
  readonly kind: 'send-transactions'
  readonly library: LibraryName
  /** Number of lanes: concurrent loops that each run one transaction after another. */
  readonly laneCount: number
  /** Mean time between two transactions of a lane, ms. */
  readonly pauseMs: number
  readonly deliveryTimeoutMs: number
}

/** Reads a topic as a member of a group, and writes to another in the same transactions. */
export interface CopyRecordsWorkload extends TransactionWorkload {
  readonly kind: 'copy-records'
  readonly library: 'stratalog' | 'java'
  readonly group: string
  /** The source topic. */
  readonly from: string
  /** The destination topic. */
  readonly to: string
  /** Fraction of the records that is copied, 0..1. */
  readonly share: number
  readonly sessionTimeoutMs: number
}

/** Reads order records and, for each order, writes a result to several topics, in transactions. */
export interface ServeOrdersWorkload {
  readonly kind: 'serve-orders'
  readonly bootstrap: string
  readonly historyPath: string
  readonly name: string
  /** Number of times that the service's process has been started. */
  readonly startCount: number
  readonly group: string
  /** The topic from which orders are read. */
  readonly orders: string
  /** The topics to which results are written. */
  readonly results: readonly string[]
  readonly sessionTimeoutMs: number
}

export type ClientWorkload =
  | ProduceWorkload
  | ConsumeWorkload
  | FinalReadWorkload
  | FeedWorkload
  | GroupMemberWorkload
  | PutJobsWorkload
  | QueueWorkerWorkload
  | SendTransactionsWorkload
  | CopyRecordsWorkload
  | ServeOrdersWorkload

/** A command to a client. */
export type ClientCommand = 'stop' | 'pause-at-commit'

export type ClientMessage =
  | { readonly kind: 'started' }
  /** The client has received its first record. */
  | { readonly kind: 'working' }
  /** The client is about to pause itself, as requested. */
  | { readonly kind: 'pausing' }
  | { readonly kind: 'done'; readonly counters: Readonly<Record<string, number>> }
  | { readonly kind: 'failed'; readonly message: string }

export interface RunningClient {
  /** Resolves if the client finishes its work, and rejects if it fails. */
  readonly ended: Promise<void>
  /** Makes the next transaction commit pause the process (SIGSTOP). */
  pauseAtCommit?(): void
  /** Closes the clients, and resolves with their counters. */
  stop(): Promise<Record<string, number>>
}
