/**
 * The faults that are injected into a consumer group scenario. They affect members, brokers or the group's coordinator.
 * Their durations depend on the session timeout.
 */
import type { ChaosBroker } from '../broker/chaos-broker.ts'
import {
  type FaultContext,
  type FaultKind,
  injectKill,
  injectPause,
  injectStop,
  pick,
  rollingRestart,
  shuffled,
} from '../nemesis/fault.ts'
import { PROCESS_FAULTS } from '../nemesis/process-faults.ts'
import type { GroupMember } from './members.ts'

export interface GroupFaultContext extends FaultContext {
  readonly members: readonly GroupMember[]
  /** Returns the group's coordinator, or any broker if the group has none. */
  readonly coordinator: () => ChaosBroker
}

type GroupFaults = Readonly<Record<string, FaultKind<GroupFaultContext>>>

const MULTI_FAULT_MEMBER_COUNT = 3
const TIMEOUT_MARGIN_MS = 1000

const BROKER_FAULTS = {
  'broker-kill': PROCESS_FAULTS.kill,
  'leader-kill': PROCESS_FAULTS['kill-leader'],
  'broker-kill-twice': PROCESS_FAULTS['kill-twice'],
  'broker-pause': PROCESS_FAULTS.pause,
  'broker-hiccup': PROCESS_FAULTS.hiccup,
  'broker-stop': PROCESS_FAULTS.stop,
}

export function groupFaults(sessionTimeoutMs: number): GroupFaults {
  // Each of these ranges bounds how long a fault lasts.
  const holdUpToSessionExpiry = { holdMsMin: sessionTimeoutMs / 10, holdMsMax: sessionTimeoutMs + TIMEOUT_MARGIN_MS }
  const holdPastSessionTimeout = {
    holdMsMin: sessionTimeoutMs + TIMEOUT_MARGIN_MS,
    holdMsMax: sessionTimeoutMs * 1.5 + TIMEOUT_MARGIN_MS,
  }
  const holdWithinSessionTimeout = { holdMsMin: sessionTimeoutMs / 10, holdMsMax: sessionTimeoutMs / 2 }
  return {
    'member-kill': {
      ...holdUpToSessionExpiry,
      text: 'kill -9 of a member, started again later',
      begin: ({ members, random }) => injectKill(pick(random, members)),
    },
    'member-kill-several': {
      ...holdUpToSessionExpiry,
      text: 'kill -9 of three members simultaneously',
      begin: ({ members, random }) => injectKill(...shuffled(random, members).slice(0, MULTI_FAULT_MEMBER_COUNT)),
    },
    'member-pause': {
      ...holdPastSessionTimeout,
      text: 'SIGSTOP of a member past its session timeout, then SIGCONT',
      begin: async ({ members, random }) => injectPause(pick(random, members)),
    },
    'member-pause-several': {
      ...holdPastSessionTimeout,
      text: 'SIGSTOP of three members past their session timeout',
      begin: async ({ members, random }) =>
        injectPause(...shuffled(random, members).slice(0, MULTI_FAULT_MEMBER_COUNT)),
    },
    'member-hiccup': {
      ...holdWithinSessionTimeout,
      text: 'SIGSTOP of a member for less than its session timeout',
      begin: async ({ members, random }) => injectPause(pick(random, members)),
    },
    'member-restart': {
      ...holdWithinSessionTimeout,
      text: 'a member closed gracefully, restarted within the session timeout',
      begin: ({ members, random }) => injectStop(pick(random, members)),
    },
    'member-away': {
      ...holdPastSessionTimeout,
      text: 'a member closed gracefully, restarted after the session timeout',
      begin: ({ members, random }) => injectStop(pick(random, members)),
    },
    'members-roll': {
      ...holdWithinSessionTimeout,
      text: 'every member closed gracefully and restarted, one after another',
      begin: ({ members, random }) => rollingRestart(shuffled(random, members)),
    },
    ...BROKER_FAULTS,
    'coordinator-kill': {
      ...holdUpToSessionExpiry,
      text: "kill -9 of the group's coordinator",
      begin: ({ coordinator }) => injectKill(coordinator()),
    },
    'coordinator-pause': {
      ...holdUpToSessionExpiry,
      text: "SIGSTOP of the group's coordinator: when it resumes it does not know that another broker has taken over",
      begin: async ({ coordinator }) => injectPause(coordinator()),
    },
    'coordinator-and-member-kill': {
      ...holdUpToSessionExpiry,
      text: "kill -9 of the group's coordinator and of a member simultaneously",
      begin: ({ coordinator, members, random }) => injectKill(coordinator(), pick(random, members)),
    },
  }
}
