/**
 * The order in which voters campaign when their leader's node is lost.
 *
 * All voters detect the loss at about the same time, so random timeouts would only prolong the time without a leader:
 * without this order, a quarter of the failovers took more than 0.7 s. The order is computed from the group's id and
 * the configuration, without messages. The first voter campaigns at its next tick, and each later one gives its
 * predecessors time to be elected. A voter stops waiting for its turn if it rejects a predecessor's vote request
 * because the predecessor's log is outdated. The hash of the group's id varies the order, so that the groups which a
 * lost node led get different leaders.
 *
 * Safety does not depend on this order: voters with different configurations may campaign at the same time. After a
 * split vote, the candidates campaign in this order again.
 */
import type { ConfState } from './conf-change.ts'
import type { GroupId, NodeId } from './ids.ts'
import { invariant } from './invariant.ts'

/**
 * Ticks between the campaigns of consecutive voters. This is enough for an election, including writing votes to disk.
 */
const STEP_TICKS = 3

/**
 * Returns the ticks until voter `id` campaigns to replace the leader `lostLeader`. The first in the order waits 1 tick.
 */
export function successionTicks(
  group: GroupId,
  { voters, votersOutgoing }: ConfState,
  lostLeader: NodeId,
  id: NodeId,
): number {
  const successors = [...new Set([...voters, ...votersOutgoing])]
    .filter((voter) => voter !== lostLeader)
    .sort((a, b) => a - b)
  const rank = successors.indexOf(id)
  invariant(rank >= 0, () => `node ${id} is not a voter, or is the lost leader`)
  // `| 0` keeps the result a small integer. V8 represents the remainder of a large number as a float, and storing one
  // in a timer field would change the layout of all nodes and deoptimize their code.
  const turn = ((rank + hashOf(String(group))) % successors.length) | 0
  return 1 + STEP_TICKS * turn
}

/** FNV-1a over UTF-16 units with MurmurHash3's final mix, which distributes consecutive ids evenly. */
function hashOf(text: string): number {
  let hash = 0x811c9dc5
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193)
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return (hash ^ (hash >>> 16)) >>> 0
}
