/**
 * The types exchanged between the group membership state machine (Membership) and the driver that performs its I/O:
 * partitions, heartbeats and effects.
 */
import type { StratalogError, TopicPartition } from '@stratalog/proto'

export interface MemberPartition extends TopicPartition {
  /** 16 bytes; changes when the topic is re-created. */
  readonly topicId: Uint8Array
}

export function partitionKey({ topicId, partition }: Pick<MemberPartition, 'topicId' | 'partition'>): string {
  return `${Buffer.from(topicId).toString('hex')}/${partition}`
}

/** A heartbeat to send. It supersedes any earlier heartbeat that is still in flight. */
export interface Heartbeat {
  readonly id: number
  /** 0 = join, -1 = leave, -2 = leave temporarily, otherwise the member's epoch. */
  readonly memberEpoch: number
  /** Whether it includes the subscription, so that the coordinator responds with the full assignment. */
  readonly isFull: boolean
  /** Partitions that the member owns; null = unchanged since the last report. */
  readonly owned: readonly MemberPartition[] | null
}

export interface HeartbeatResponse {
  readonly memberEpoch: number
  /** 0 = unchanged. */
  readonly heartbeatIntervalMs: number
  /** null = unchanged. */
  readonly assignment: readonly MemberPartition[] | null
}

/** An action for the driver. Effects must be executed in the order in which they are returned. */
export type MemberEffect =
  | { readonly kind: 'send'; readonly heartbeat: Heartbeat }
  | { readonly kind: 'joined' }
  | { readonly kind: 'assign'; readonly partitions: readonly MemberPartition[] }
  /** Stop delivering these partitions; call `onProcessed` when the delivered records are processed. */
  | { readonly kind: 'revoke'; readonly partitions: readonly MemberPartition[] }
  /** Commit these partitions' processed offsets; call `onCommitted` when that has succeeded or failed permanently. */
  | { readonly kind: 'commit'; readonly partitions: readonly MemberPartition[] }
  /** Call the application's `onRevoked` hook for these partitions, then `onReleased`. */
  | { readonly kind: 'release'; readonly partitions: readonly MemberPartition[] }
  /** Other members may already own these: stop immediately and commit nothing. */
  | { readonly kind: 'lose'; readonly partitions: readonly MemberPartition[]; readonly reason: StratalogError }
  /** Deliver nothing until `resume`, because the group may have removed this member. */
  | { readonly kind: 'suspend' }
  | { readonly kind: 'resume' }
  | { readonly kind: 'fail'; readonly error: StratalogError }
  | { readonly kind: 'left' }
