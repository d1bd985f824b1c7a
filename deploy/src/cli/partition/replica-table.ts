/** The table columns in which the CLI shows a partition's replicas. */
import type { ReplicaDescription } from '@stratalog/client'
import { type Column, leftColumn, rightColumn } from '../output/table.ts'

export const REPLICA_COLUMNS: readonly Column<ReplicaDescription>[] = [
  rightColumn('BROKER', ({ brokerId }) => brokerId),
  rightColumn('GENERATION', ({ generation }) => generation),
  leftColumn('ROLE', ({ role }) => role),
  rightColumn('END', ({ logEndOffset }) => logEndOffset ?? '?'),
  rightColumn('LAG', ({ lagOffsets }) => lagOffsets ?? '?'),
  leftColumn('LIVE', ({ live }) => (live ? 'yes' : 'no')),
  leftColumn('CAUGHT UP', ({ caughtUp }) => (caughtUp ? 'yes' : 'no')),
]

/** Ids of the brokers whose replica votes, is up and has the whole log. */
export function inSyncBrokerIds(replicas: readonly ReplicaDescription[]): number[] {
  return replicas
    .filter(({ role, live, caughtUp }) => (role === 'leader' || role === 'voter') && live && caughtUp)
    .map(({ brokerId }) => brokerId)
}
