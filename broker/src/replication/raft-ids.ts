/**
 * Converts between Raft's positions, terms and node ids and the log's offsets, epochs and replicas. All such
 * conversions belong in this file.
 *
 * A Raft position is the exclusive end of a prefix of the log: position p is the log that ends at offset p. The commit
 * position is thus the high watermark, and an entry [base, end) is the batch of the offsets base..end-1. A term is a
 * leader epoch. Conversions change only the type, never the value.
 *
 * A Raft node is one replica of a partition: its broker and its generation. A replica that has lost data (a wiped,
 * corrupt or restored disk) may have cast votes and acknowledged entries that it no longer knows, so it never returns
 * as the same node. Its replacement has the next generation and joins as a learner.
 * node id = generation * 65,536 + broker id
 */
import {
  type BrokerId,
  invariant,
  type LeaderEpoch,
  type Offset,
  toBrokerId,
  toLeaderEpoch,
  toOffset,
} from '@stratalog/proto'
import type { NodeId, Position, Term } from 'raft-ts'

export const BROKER_ID_MAX = 0xffff
/** Keeps node ids within int32, their type in Kafka's control records. */
export const GENERATION_MAX = 0x7fff

const GENERATION_STEP = BROKER_ID_MAX + 1

export interface ReplicaId {
  readonly brokerId: number
  /** 0 for the first replica on the broker, increased each time it is lost. */
  readonly generation: number
}

/** Converts a position to an end offset; for the commit position this is the high watermark. */
export function endOffsetAt(position: Position): Offset {
  return toOffset(position)
}

/** @param endOffset exclusive. */
export function positionAt(endOffset: Offset): Position {
  return endOffset
}

export function leaderEpochOfTerm(term: Term): LeaderEpoch {
  return toLeaderEpoch(term)
}

export function termOfLeaderEpoch(epoch: LeaderEpoch): Term {
  return epoch
}

export function brokerOfNode(node: NodeId): BrokerId {
  return toBrokerId(node % GENERATION_STEP)
}

export function nodeOfReplica({ brokerId, generation }: ReplicaId): NodeId {
  invariant(brokerId >= 0 && brokerId <= BROKER_ID_MAX, () => `broker id ${brokerId} is out of range`)
  invariant(generation >= 0 && generation <= GENERATION_MAX, () => `generation ${generation} is out of range`)
  return generation * GENERATION_STEP + brokerId
}

export function replicaOfNode(node: NodeId): ReplicaId {
  return { brokerId: brokerOfNode(node), generation: Math.floor(node / GENERATION_STEP) }
}
