/** Replicas as rows of a table. */
import type { ReplicaDescription } from '@stratalog/client'
import { type Column, left, right } from '../output/table.ts'

export const REPLICA_COLUMNS: readonly Column<ReplicaDescription>[] = [
  right('BROKER', ({ brokerId }) => brokerId),
  right('COPY', ({ generation }) => generation),
  left('ROLE', ({ role }) => role),
  right('END', ({ logEndOffset }) => logEndOffset ?? '?'),
  right('LAG', ({ lagOffsets }) => lagOffsets ?? '?'),
  left('LIVE', ({ live }) => (live ? 'yes' : 'no')),
  left('CAUGHT UP', ({ caughtUp }) => (caughtUp ? 'yes' : 'no')),
]

/** Ids of the brokers whose replica votes, is up and has the whole log. */
export function inSync(replicas: readonly ReplicaDescription[]): number[] {
  return replicas
    .filter(({ role, live, caughtUp }) => (role === 'leader' || role === 'voter') && live && caughtUp)
    .map(({ brokerId }) => brokerId)
}
