/** The table columns in which the CLI shows a partition's replicas. */
import type { PartitionDescription, ReplicaDescription } from '@stratalog/client'
import { type Column, leftColumn, rightColumn } from '../output/table.ts'

type ReplicaRow = Omit<ReplicaDescription, 'role'> & { readonly role: string }
type WithStandbys = Pick<PartitionDescription, 'standbys'>

export const REPLICA_COLUMNS: readonly Column<ReplicaRow>[] = [
  rightColumn('BROKER', ({ brokerId }) => brokerId),
  rightColumn('GENERATION', ({ generation }) => generation),
  leftColumn('ROLE', ({ role }) => role),
  rightColumn('END', ({ logEndOffset }) => logEndOffset ?? '?'),
  rightColumn('LAG', ({ lagOffsets }) => lagOffsets ?? '?'),
  leftColumn('LIVE', ({ live }) => (live ? 'yes' : 'no')),
  leftColumn('CAUGHT UP', ({ caughtUp }) => (caughtUp ? 'yes' : 'no')),
]

export function describeLag({ brokerId, logEndOffset, lagOffsets }: ReplicaDescription): string {
  if (logEndOffset === null || lagOffsets === null) return `broker ${brokerId} has not started copying`
  return `broker ${brokerId} lacks ${lagOffsets} of ${logEndOffset + lagOffsets} offsets`
}

export function replicaRows({ replicas, standbys = [], leaderId }: PartitionDescription): ReplicaRow[] {
  // Only a leader knows which replicas are members.
  if (leaderId === null) return [...replicas, ...standbys].map((each) => ({ ...each, role: 'unknown' }))
  const standbyRows = standbys.map((each) => ({
    ...each,
    role: each.role === 'missing' ? 'missing standby' : 'standby',
  }))
  return [...replicas, ...standbyRows]
}

/** The column of standby replicas, if any of the partitions has one. */
export function standbyColumns(partitions: readonly WithStandbys[]): Column<WithStandbys>[] {
  if (partitions.every(({ standbys }) => standbys === undefined)) return []
  return [leftColumn('STANDBY', ({ standbys }) => standbys?.map(({ brokerId }) => brokerId).join(',') ?? 'none')]
}

/** Ids of the brokers whose replica votes, is up and has the whole log. */
export function inSyncBrokerIds(replicas: readonly ReplicaDescription[]): number[] {
  return replicas
    .filter(({ role, live, caughtUp }) => (role === 'leader' || role === 'voter') && live && caughtUp)
    .map(({ brokerId }) => brokerId)
}
