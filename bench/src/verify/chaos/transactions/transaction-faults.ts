/** Faults for the `transactions` scenario. They affect clients, coordinators, or brokers and their links and clocks. */
import type { GroupFaultContext } from '../groups/group-faults.ts'
import { CLOCK_FAULTS, type ClockFaultContext } from '../nemesis/clock-faults.ts'
import { type FaultKind, injectKill, injectPause, pick, randomLeader } from '../nemesis/fault.ts'
import { queueFaults } from '../queues/queue-faults.ts'
import { TRANSACTION_TIMEOUT_MS } from './transaction-lane.ts'

export type TransactionFaultContext = GroupFaultContext & ClockFaultContext

/** @param sessionTimeoutMs the session timeout of the clients that are group members */
export function transactionFaults(
  sessionTimeoutMs: number,
): Readonly<Record<string, FaultKind<TransactionFaultContext>>> {
  return {
    ...CLOCK_FAULTS,
    ...queueFaults(sessionTimeoutMs),
    'client-hiccup-at-commit': {
      text: 'SIGSTOP of a client while it commits, for less than the transaction timeout',
      holdMsMin: 100,
      holdMsMax: TRANSACTION_TIMEOUT_MS / 2,
      begin: injectPauseAtCommit,
    },
    'client-pause-at-commit': {
      text: 'SIGSTOP of a client while it commits: when it resumes the cluster has aborted what was not decided',
      holdMsMin: TRANSACTION_TIMEOUT_MS,
      holdMsMax: TRANSACTION_TIMEOUT_MS * 1.5,
      begin: injectPauseAtCommit,
    },
    'client-kill-at-commit': {
      text: 'kill -9 of a client while it commits, started again later',
      holdMsMin: 100,
      holdMsMax: TRANSACTION_TIMEOUT_MS,
      begin: async ({ members, random }) => {
        const client = pick(random, members)
        await client.pauseAtCommit()
        return await injectKill(client)
      },
    },
    'coordinator-long-pause': {
      text: 'SIGSTOP of a coordinator for longer than the transaction timeout',
      holdMsMin: TRANSACTION_TIMEOUT_MS,
      holdMsMax: TRANSACTION_TIMEOUT_MS * 1.5,
      begin: async ({ coordinator }) => injectPause(coordinator()),
    },
    'coordinator-and-leader-kill': {
      text: 'kill -9 of a coordinator and of the leader of a partition simultaneously',
      holdMsMin: 500,
      holdMsMax: 6000,
      begin: async (context) => injectKill(...new Set([context.coordinator(), await randomLeader(context)])),
    },
  }
}

async function injectPauseAtCommit({ members, random }: GroupFaultContext) {
  const client = pick(random, members)
  await client.pauseAtCommit()
  return { detail: client.name, end: async () => client.resume() }
}
