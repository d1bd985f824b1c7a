/**
 * The basic types of Raft: node ids, group ids, log positions and terms.
 *
 * A *position* is the exclusive end of a prefix of the log: position p covers all offsets below p. Position 0 is the
 * empty log, and the commit position is the high watermark. If every entry covers one offset, a position equals the
 * classic Raft index, which counts from 1.
 */

/** The id of one replica of a group; integer >= 0. A replica whose disk was wiped must rejoin under a new id. */
export type NodeId = number

/** Identity of a Raft group. Compared with `===`, never interpreted. */
export type GroupId = string | number

/** Exclusive end of a prefix of the log; integer 0..2^53-1. */
export type Position = number

/** Election term; integer 0..2^31-1, 0 = before any election. */
export type Term = number

/** Stands for "no node" inside the core. Public types use `null` instead. */
export const NO_NODE: NodeId = -1

/** The largest term. Terms must fit in an int32, because formats such as Kafka's leader epoch store them as one. */
export const TERM_MAX: Term = 0x7fff_ffff

/** True for an integer that can name a log position. */
export function isPosition(value: unknown): value is Position {
  return Number.isSafeInteger(value) && (value as number) >= 0
}

/** True for an integer that can be a term, 0 included. */
export function isTerm(value: unknown): value is Term {
  return Number.isInteger(value) && (value as number) >= 0 && (value as number) <= TERM_MAX
}

/** True for an integer that can name a node. */
export function isNodeId(value: unknown): value is NodeId {
  return Number.isSafeInteger(value) && (value as number) >= 0
}
