/** The sender's dependencies: time, metadata and streams. Simulations provide virtual ones. */
import type { BrokerAddress, WriteListeners } from '@stratalog/client'
import type { StratalogError, stratalog } from '@stratalog/proto'
import type { PartitionQueue } from './partition-queue.ts'

/** The leader of a partition according to the cached metadata. */
export type KnownLeader =
  | {
      readonly kind: 'leader'
      readonly broker: BrokerAddress
      /** A change of the epoch indicates an election. */
      readonly leaderEpoch: number
      readonly topicId: Uint8Array
    }
  | { readonly kind: 'unknown' }
  /** The topic is known and has no such partition. */
  | { readonly kind: 'missing'; readonly error: StratalogError }

export interface ProduceStream {
  /** Bytes received on the stream's connection, including ping responses. */
  readonly receivedBytes?: number
  /**
   * Sends the message. Returns false if no more should be written until `onDrain`. The listeners are called
   * asynchronously.
   */
  readonly write: (
    message: stratalog.v1.ProduceRequest.$Properties,
    bytes: number,
    listeners: WriteListeners,
  ) => boolean
  /** Half-closes the stream. `onEnd` follows once the broker has processed all messages. */
  readonly end: () => void
  /** Ends the stream; no handler is called any more. */
  readonly close: (options: { readonly discardConnection: boolean }) => void
}

export interface ProduceHandlers {
  readonly onMessage: (message: stratalog.v1.ProduceResponse) => void
  readonly onDrain: () => void
  readonly onEnd: (error: StratalogError | null) => void
}

export interface SenderEnvironment {
  /** Returns ms since 1970, unaffected by changes of the system time. */
  readonly now: () => number
  /** Calls back in a later turn of the event loop. */
  readonly soon: (callback: () => void) => void
  /** Calls back once after `ms`. Returns a function that cancels the timer. */
  readonly after: (ms: number, callback: () => void) => () => void
  /** Uniform in [0, 1). */
  readonly random: () => number
  /** Returns the partition's leader from the cached metadata, without a request. */
  readonly leaderOf: (topic: string, partition: number) => KnownLeader
  /**
   * Refreshes the metadata of these partitions. Resolves with `null` or the error, and never rejects. Backs off after
   * failures.
   */
  readonly refresh: (topic: string, partitions: readonly number[]) => Promise<StratalogError | null>
  /**
   * Waits until the partition has a newer leader than the known one, and resolves with true. Resolves with false after
   * `maxMs`, or if no broker can report the leader. Never rejects.
   * @param partitions further partitions whose leaders are updated.
   */
  readonly waitForNewLeader: (
    topic: string,
    partition: number,
    maxMs: number,
    partitions: readonly number[],
  ) => Promise<boolean>
  /** Marks a broker with overdue responses, so that other brokers are preferred for requests such as leader lookups. */
  readonly markSuspect: (broker: BrokerAddress) => void
  /** Adopts the leader named in an error. Returns whether it is newer than the known one. */
  readonly applyLeader: (error: StratalogError) => boolean
  /** Connects in advance to the brokers that may lead the partition next, to shorten a failover. */
  readonly preconnect: (topic: string, partition: number) => void
  /** Reports the topic's number of partitions according to a broker's response. */
  readonly applyPartitionCount: (topic: string, partitionCount: number) => void
  readonly openStream: (broker: BrokerAddress, handlers: ProduceHandlers) => ProduceStream
}

/** The queues that a sender takes batches from. */
export interface SenderQueues {
  /** The queues that have a batch waiting to be sent. The sender removes a queue from this set once it has none. */
  readonly active: Set<PartitionQueue>
  /** Number of batches that have neither been acknowledged nor failed yet. */
  readonly outstandingCount: number
  readonly queues: () => PartitionQueue[]
  readonly queuesOf: (topic: string) => PartitionQueue[]
}
