/**
 * The uniform assignor: as balanced as the subscriptions allow, across all topics, with as few moves as possible.
 *
 * 1. Members keep their previous partitions.
 * 2. If all subscribe to the same topics, members above their share release the surplus. Free partitions go to members
 * below their share, preferably in a rack with a replica. The counts then differ by at most one (uniform-equal.ts).
 * 3. Otherwise free partitions go to the least loaded subscriber. Then partitions move from more to less loaded members
 * until no single move improves the balance (uniform-mixed.ts).
 *
 * Racks determine which members get free partitions and which partitions are released first; no partition moves only
 * because of a rack. Modelled on Kafka's UniformAssignor.
 */
import type { Assignment } from '../assignment.ts'
import { type AssignorMember, subscribedTopics } from './assignor.ts'
import { PartitionPlan } from './partition-plan.ts'
import { balanceEqual } from './uniform-equal.ts'
import { balanceMixed } from './uniform-mixed.ts'

/** Computes the assignment, in O(n log n) of partitions and members if all subscribe to the same topics. */
export function assignUniform(members: readonly AssignorMember[]): readonly Assignment[] {
  const plan = new PartitionPlan(members, subscribedTopics(members))
  plan.keepPrevious()
  const [first] = members
  if (members.every(({ topics }) => topics === first!.topics)) balanceEqual(plan)
  else balanceMixed(plan)
  return plan.toAssignments()
}
