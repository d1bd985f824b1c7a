/** The administrative changes of the scenario `admin`: those that start a move, and those that interfere with one. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { WatchedPartition } from '../broker/cluster-health.ts'
import { type FaultContext, pick, shuffled } from '../nemesis/fault.ts'
import type { ChangeKind } from './change-counts.ts'
import type { Operator } from './operator.ts'

export interface AdminContext extends FaultContext {
  readonly operator: Operator
  /** Maximum time after a fault until all changes have ended and the cluster is healthy, ms. */
  readonly healthTimeoutMs: number
}

/** What a change applies to. */
export interface Subject extends WatchedPartition {
  /** The broker that receives the change. */
  readonly viaId: number
  /** The partition's brokers before the move. */
  readonly replicas: readonly number[]
  /** The brokers that the move in progress adds; empty if there is none. */
  readonly incoming: readonly number[]
}

/** Resolves to whether the change was accepted. */
export type Change = (context: AdminContext, subject: Subject) => Promise<boolean>

/** With five brokers, a higher factor would make the controller refuse most decommissions. */
const REPLICATION_FACTORS = [1, 2, 3, 4]
const REPLACE_ATTEMPT_COUNT = 3

/** Changes that move the partition to at least one other broker. */
export const STARTING_CHANGES = {
  move: (context, subject) => {
    const { random } = context
    // The leader is the first replica, and a move is harder without it.
    const kept =
      random() < 0.6 ? subject.replicas.slice(-1) : shuffled(random, subject.replicas).slice(0, pick(random, [1, 2]))
    return move('move', context, subject, [...otherBrokers(context, subject).slice(0, 3 - kept.length), ...kept])
  },
  'disjoint-move': (context, subject) =>
    move('disjoint-move', context, subject, otherBrokers(context, subject).slice(0, 3)),
  'single-replica-move': (context, subject) =>
    move('single-replica-move', context, subject, otherBrokers(context, subject).slice(0, 1)),
  'change-factor': (context, subject) =>
    changeFactor(context, subject, Math.min(4, subject.replicas.length + pick(context.random, [1, 2]))),
  decommission: ({ operator, random }, { replicas, viaId }) => operator.decommission(pick(random, replicas), viaId),
} as const satisfies Record<string, Change>

/** Changes that cancel or replace a move in progress. */
export const INTERFERING_CHANGES = {
  'cancel-move': cancelMove,
  'replace-move': async (context, subject) => {
    const replicas = shuffled(context.random, context.cluster.ids).slice(0, pick(context.random, [1, 2, 3, 3]))
    if (await move('replace-move', context, subject, replicas)) return true
    await cancelMove(context, subject)
    for (let attempt = 0; attempt < REPLACE_ATTEMPT_COUNT; attempt++) {
      if (await move('replace-move', context, subject, replicas)) return true
      await sleep(300)
    }
    return false
  },
  'change-factor': (context, subject) => changeFactor(context, subject, pick(context.random, REPLICATION_FACTORS)),
  decommission: (context, subject) => context.operator.decommission(involvedBroker(context, subject), subject.viaId),
  'cancel-decommission': async (context, subject) => {
    const { operator, random } = context
    const description = await operator.query(subject.viaId, (admin) => admin.describeCluster())
    const leavingId = description?.brokers.find(({ decommissioning }) => decommissioning)?.brokerId
    const brokerId = leavingId ?? involvedBroker(context, subject)
    if (leavingId === undefined) {
      if (!(await operator.decommission(brokerId, subject.viaId))) return false
      await sleep(random() * 1000)
    }
    return await operator.change('cancel-decommission', `of ${brokerId}`, subject.viaId, (admin) =>
      admin.decommissionBroker(brokerId, { cancel: true }),
    )
  },
} as const satisfies Record<string, Change>

export function move(
  kind: ChangeKind,
  { operator }: AdminContext,
  { topic, partition, viaId }: Subject,
  replicas: readonly number[],
): Promise<boolean> {
  return operator.change(kind, `of ${topic}-${partition} to ${replicas.join(',')}`, viaId, (admin) =>
    admin.movePartition({ topic, partition, replicas }),
  )
}

function cancelMove({ operator }: AdminContext, { topic, partition, viaId }: Subject): Promise<boolean> {
  return operator.change('cancel-move', `of ${topic}-${partition}`, viaId, (admin) =>
    admin.cancelMove(topic, partition),
  )
}

function changeFactor({ operator }: AdminContext, { topic, viaId }: Subject, factor: number): Promise<boolean> {
  return operator.change('change-factor', `of ${topic} to ${factor}`, viaId, (admin) =>
    admin.changeReplicationFactor({ name: topic, replicationFactor: factor }),
  )
}

/** The brokers without a replica in random order, except that the one that receives the change is the last. */
function otherBrokers({ cluster, random }: AdminContext, { replicas, viaId }: Subject): number[] {
  const others = shuffled(random, cluster.ids).filter((id) => !replicas.includes(id))
  return others.sort((left, right) => Number(left === viaId) - Number(right === viaId))
}

/** A broker of the partition, usually an incoming one. */
function involvedBroker({ random }: AdminContext, { replicas, incoming }: Subject): number {
  return pick(random, incoming.length > 0 && random() < 0.7 ? incoming : replicas)
}
