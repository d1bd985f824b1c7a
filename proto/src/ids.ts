/**
 * Branded number types for identifiers.
 *
 * They cost nothing at run time and keep an offset from being passed as an epoch. Values are plain numbers below 2^53
 * (285 years of offsets at a million records a second); the wire's -1 for "none" becomes `null` when it is decoded.
 */
import { invariant } from './invariant.ts'

declare const brand: unique symbol
type Branded<Name extends string> = number & { readonly [brand]: Name }

/** Position of a record in one partition: an integer in 0..2^53-1. */
export type Offset = Branded<'Offset'>
/** The Raft term of a partition's leader, stamped on its batches. An int32; 0 means that there was no leader yet. */
export type LeaderEpoch = Branded<'LeaderEpoch'>
/** A broker of the cluster: int32 >= 0. */
export type BrokerId = Branded<'BrokerId'>

/** Throws InvariantError for anything but a safe integer >= 0. */
export function toOffset(value: number): Offset {
  invariant(Number.isSafeInteger(value) && value >= 0, () => `offset out of range: ${value}`)
  return value as Offset
}

export function toLeaderEpoch(value: number): LeaderEpoch {
  invariant(isInt32(value) && value >= 0, () => `leader epoch out of range: ${value}`)
  return value as LeaderEpoch
}

export function toBrokerId(value: number): BrokerId {
  invariant(isInt32(value) && value >= 0, () => `broker id out of range: ${value}`)
  return value as BrokerId
}

export function addOffset(offset: Offset, delta: number): Offset {
  return toOffset(offset + delta)
}

/** Turns a last (inclusive) offset into an end (exclusive). */
export function nextOffset(offset: Offset): Offset {
  return addOffset(offset, 1)
}

export interface TopicPartition {
  readonly topic: string
  /** int32 >= 0. */
  readonly partition: number
}

/** Returns `topic-partition`: the name of the partition's directory, and its key in logs and maps. */
export function topicPartitionKey(topic: string, partition: number): string {
  return `${topic}-${partition}`
}

function isInt32(value: number): boolean {
  return (value | 0) === value
}
