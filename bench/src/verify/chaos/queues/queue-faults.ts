/** Faults for the `queues` scenario. They affect workers, brokers and their links, or the queue's coordinator. */

import { type GroupFaultContext, groupFaults } from '../groups/group-faults.ts'
import type { FaultKind } from '../nemesis/fault.ts'
import { NETWORK_FAULTS } from '../nemesis/network-faults.ts'
import { PROCESS_FAULTS } from '../nemesis/process-faults.ts'
import { isolationFaults } from '../network/link-rules.ts'

/** @param lockMs the job lock duration. It replaces a group's session timeout as the basis of fault durations. */
export function queueFaults(lockMs: number): Readonly<Record<string, FaultKind<GroupFaultContext>>> {
  return {
    ...groupFaults(lockMs),
    ...NETWORK_FAULTS,
    'brokers-kill': PROCESS_FAULTS['kill-all'],
    'coordinator-cut': {
      text: "the group's coordinator cut off from all other brokers, and not from its workers",
      brokersMin: 3,
      holdMsMin: 1500,
      holdMsMax: 8000,
      begin: async ({ cluster, coordinator }) => {
        const { brokerId, name } = coordinator()
        await cluster.proxy?.setRules(isolationFaults(brokerId, cluster.ids, { isCut: true }))
        return { detail: name, end: async () => cluster.proxy?.setRules([]) }
      },
    },
  }
}
