/**
 * The faults that are injected into a consumer group scenario. They affect members, brokers or the group's coordinator.
 * Their durations depend on the session timeout.
 */
import type { ChaosBroker } from '../broker/chaos-broker.ts'
import {
  type FaultContext,
  type FaultKind,
  killed,
  paused,
  pick,
  rollingRestart,
  shuffled,
  stopped,
} from '../nemesis/fault.ts'
import { PROCESS_FAULTS } from '../nemesis/process-faults.ts'
import type { GroupMember } from './members.ts'

export interface GroupFaultContext extends FaultContext {
  readonly members: readonly GroupMember[]
  /** Returns the group's coordinator, or any broker if the group has none. */
  readonly coordinator: () => ChaosBroker
}

type GroupFaults = Readonly<Record<string, FaultKind<GroupFaultContext>>>

const SEVERAL = 3
const SLACK_MS = 1000

export function groupFaults(sessionTimeoutMs: number): GroupFaults {
  const around = { holdMsMin: sessionTimeoutMs / 10, holdMsMax: sessionTimeoutMs + SLACK_MS }
  const beyond = { holdMsMin: sessionTimeoutMs + SLACK_MS, holdMsMax: sessionTimeoutMs * 1.5 + SLACK_MS }
  const within = { holdMsMin: sessionTimeoutMs / 10, holdMsMax: sessionTimeoutMs / 2 }
  return {
    'member-kill': {
      ...around,
      text: 'kill -9 of a member, started again later',
      begin: ({ members, random }) => killed(pick(random, members)),
    },
    'member-kill-several': {
      ...around,
      text: 'kill -9 of three members simultaneously',
      begin: ({ members, random }) => killed(...shuffled(random, members).slice(0, SEVERAL)),
    },
    'member-pause': {
      ...beyond,
      text: 'SIGSTOP of a member past its session timeout, then SIGCONT',
      begin: async ({ members, random }) => paused(pick(random, members)),
    },
    'member-pause-several': {
      ...beyond,
      text: 'SIGSTOP of three members past their session timeout',
      begin: async ({ members, random }) => paused(...shuffled(random, members).slice(0, SEVERAL)),
    },
    'member-hiccup': {
      ...within,
      text: 'SIGSTOP of a member for less than its session timeout',
      begin: async ({ members, random }) => paused(pick(random, members)),
    },
    'member-restart': {
      ...within,
      text: 'a member closed gracefully, restarted within the session timeout',
      begin: ({ members, random }) => stopped(pick(random, members)),
    },
    'member-away': {
      ...beyond,
      text: 'a member closed gracefully, restarted after the session timeout',
      begin: ({ members, random }) => stopped(pick(random, members)),
    },
    'members-roll': {
      ...within,
      text: 'every member closed gracefully and restarted, one after another',
      begin: ({ members, random }) => rollingRestart(shuffled(random, members)),
    },
    'broker-kill': PROCESS_FAULTS.kill,
    'leader-kill': PROCESS_FAULTS['kill-leader'],
    'broker-kill-twice': PROCESS_FAULTS['kill-twice'],
    'broker-pause': PROCESS_FAULTS.pause,
    'broker-hiccup': PROCESS_FAULTS.hiccup,
    'broker-stop': PROCESS_FAULTS.stop,
    'coordinator-kill': {
      ...around,
      text: "kill -9 of the group's coordinator",
      begin: ({ coordinator }) => killed(coordinator()),
    },
    'coordinator-pause': {
      ...around,
      text: "SIGSTOP of the group's coordinator: when it resumes it does not know that another broker has taken over",
      begin: async ({ coordinator }) => paused(coordinator()),
    },
    'coordinator-and-member-kill': {
      ...around,
      text: "kill -9 of the group's coordinator and of a member simultaneously",
      begin: ({ coordinator, members, random }) => killed(coordinator(), pick(random, members)),
    },
  }
}
