/** The faults of the tiering scenario: those of broker processes, and those of the S3 server. */
import { type FaultContext, type FaultKind, injectKill, injectPause, randomLeader } from '../chaos/nemesis/fault.ts'
import { PROCESS_FAULTS } from '../chaos/nemesis/process-faults.ts'
import type { FaultyStore } from './store-server.ts'

export interface StoreFaultContext extends FaultContext {
  readonly store: FaultyStore
}

const DURATION = { holdMsMin: 500, holdMsMax: 3000 } as const

export const STORE_FAULTS: Readonly<Record<string, FaultKind<StoreFaultContext>>> = {
  'kill-leader': { ...PROCESS_FAULTS['kill-leader'], ...DURATION },
  'kill-all': PROCESS_FAULTS['kill-all'],
  pause: { ...PROCESS_FAULTS.pause, holdMsMax: DURATION.holdMsMax },
  'kill-store': {
    ...DURATION,
    text: 'kill -9 of the S3 server',
    begin: ({ store }) => injectKill(store),
  },
  'pause-store': {
    ...DURATION,
    text: 'SIGSTOP of the S3 server',
    begin: async ({ store }) => injectPause(store),
  },
  'kill-store-and-leader': {
    ...DURATION,
    text: 'kill -9 of the S3 server and of the leader of a partition',
    begin: async (context) => injectKill(context.store, await randomLeader(context)),
  },
}
