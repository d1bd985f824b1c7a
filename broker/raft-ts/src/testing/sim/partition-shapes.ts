/**
 * Shapes of network partitions, after Jepsen's nemeses: isolate, halves, majorities ring, bridge and one-way. Each
 * function cuts the links that form its shape.
 */
import type { NodeId } from '../../core/ids.ts'
import type { Random } from './random.ts'

/** Cuts one link in one direction. */
export type Cut = (from: NodeId, to: NodeId) => void

/** Cuts one node off from all others. */
export function isolate(ids: readonly NodeId[], victim: NodeId, cut: Cut): void {
  for (const id of ids) if (id !== victim) cutBothDirections(cut, id, victim)
}

/** Splits the nodes into two disconnected sides; the smaller one has at least one node. */
export function halves(ids: readonly NodeId[], random: Random, cut: Cut): void {
  const order = random.shuffled(ids)
  const size = Math.max(1, order.length >> 1)
  for (let i = 0; i < size; i++) for (let j = size; j < order.length; j++) cutBothDirections(cut, order[i]!, order[j]!)
}

/** Connects each node only to its neighbours in a ring, so that the nodes see different, overlapping majorities. */
export function ring(ids: readonly NodeId[], random: Random, cut: Cut): void {
  const order = random.shuffled(ids)
  const count = order.length
  const neighboursPerSide = Math.ceil(((count >> 1) + 1 - 1) / 2)
  for (let i = 0; i < count; i++) {
    for (let j = i + 1; j < count; j++) {
      const distance = Math.min(j - i, count - (j - i))
      if (distance > neighboursPerSide) cutBothDirections(cut, order[i]!, order[j]!)
    }
  }
}

/** Splits the nodes into two halves and one node that is connected to both. */
export function bridge(ids: readonly NodeId[], random: Random, cut: Cut): void {
  const order = random.shuffled(ids)
  const size = (order.length - 1) >> 1
  for (let i = 1; i <= size; i++)
    for (let j = size + 1; j < order.length; j++) cutBothDirections(cut, order[i]!, order[j]!)
}

/** Cuts either all outgoing or all incoming links of one node. */
export function oneWay(ids: readonly NodeId[], victim: NodeId, random: Random, cut: Cut): void {
  const cutsOutgoing = random.chance(0.5)
  for (const id of ids) {
    if (id === victim) continue
    if (cutsOutgoing) cut(victim, id)
    else cut(id, victim)
  }
}

function cutBothDirections(cut: Cut, a: NodeId, b: NodeId): void {
  cut(a, b)
  cut(b, a)
}
