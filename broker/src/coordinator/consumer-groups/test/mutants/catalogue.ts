/**
 * Mutants (deliberate bugs for mutation testing) of the group coordinator, which the simulation must detect. Each lists
 * its name, the origin of the bug, the file to change, the text to find, and its replacement.
 */
import { defineMutant, type MutantDefinition } from 'raft-ts/testing'

export type GroupMutant = MutantDefinition<object>

export const GROUP_MUTANTS: readonly GroupMutant[] = [
  defineMutant(
    'gives-a-partition-away-early',
    'this project (reconciliation.ts)',
    'consumer-groups/reconciliation.ts',
    '    revoking: union(revoking, toRevoke),\n',
    '    revoking,\n',
  ),
  defineMutant(
    'takes-a-late-heartbeat-for-a-release',
    'this project (reconciliation.ts)',
    'consumer-groups/membership.ts',
    '  if (request.memberEpoch !== memberEpoch) {\n',
    '  if (request.memberEpoch > memberEpoch) {\n',
  ),
  defineMutant(
    'moves-an-offset-back',
    'this project (offsets.ts)',
    'consumer-groups/offsets.ts',
    '  if (offset < former.offset) return leaderEpoch > former.leaderEpoch && former.leaderEpoch >= 0\n',
    '',
  ),
  defineMutant(
    'forgets-what-classic-members-read',
    'this project (conversions.ts)',
    'classic-groups/conversions.ts',
    'group.ownerOf(topicId, partition) === undefined)\n',
    'group.ownerOf(topicId, partition) !== undefined)\n',
  ),
  defineMutant(
    'takes-what-a-cooperative-member-keeps',
    'this project (mixed-members.ts)',
    'classic-groups/mixed-members.ts',
    'revoking: intersection(revoking, owned) }',
    'revoking: intersection(revoking, new Map()) }',
  ),
  defineMutant(
    'never-classic-again',
    'Kafka, group.consumer.migration.policy',
    'classic-groups/conversions.ts',
    '  if (members.length === 0 || members.some(',
    '  if (members.length >= 0 || members.some(',
  ),
  defineMutant(
    'lets-members-sync-too-late',
    'Kafka, GroupMetadataManager.expirePendingSync',
    'classic-groups/classic-membership.ts',
    '  if (classic.syncDeadlineMs > nowMs) return\n',
    '  if (classic.syncDeadlineMs > 0) return\n',
  ),
  defineMutant(
    'applies-offsets-when-they-are-staged',
    'this project (staging.ts)',
    'consumer-groups/staging.ts',
    "  pending.put({ type: 'staged-offsets', groupId, producerId, producerEpoch, value })\n",
    `  pending.put({ type: 'staged-offsets', groupId, producerId, producerEpoch, value })
  for (const each of offsets) pending.putOffset(each.topicId, each.partition, each.value)\n`,
  ),
  defineMutant(
    'ends-the-next-transaction',
    'Kafka, KAFKA-17754',
    'consumer-groups/staging.ts',
    '    if (producerEpoch >= markerEpoch) continue\n',
    '',
  ),
  defineMutant(
    'loses-staged-offsets-at-a-checkpoint',
    'this project (group.ts)',
    'consumer-groups/group.ts',
    '    if (this.staged !== null) yield* this.staged.records()\n',
    '',
  ),
  defineMutant(
    'forgets-staged-offsets-with-their-member',
    'this project (group.ts)',
    'consumer-groups/group.ts',
    '    this.#removeOwner(member)\n    this.#hasChanged = true\n',
    `    this.#removeOwner(member)
    this.#hasChanged = true
    for (const { producerId, producerEpoch } of [...(this.staged ?? [])].filter((each) => each.memberId === memberId)) {
      this.apply({ type: 'staged-offsets', groupId: this.groupId, producerId, producerEpoch, value: null })
    }\n`,
  ),
  defineMutant(
    'lets-members-begin-before-a-transaction-ends',
    'Kafka, KIP-447',
    'consumer-groups/staging.ts',
    '  if (staged === null) return offsets\n',
    '  if (staged?.size !== 0) return offsets\n',
  ),
]

/** Mutants that are detected within half a minute. */
export const QUICK_GROUP_MUTANTS: readonly string[] = [
  'gives-a-partition-away-early',
  'never-classic-again',
  'ends-the-next-transaction',
]
