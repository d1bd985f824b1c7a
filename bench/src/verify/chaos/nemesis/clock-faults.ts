/** Clock faults: the wall clocks of brokers and clients jump by an hour, each independently of the others. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { FakeClocks } from './fake-clocks.ts'
import { type FaultKind, pick } from './fault.ts'

export interface ClockFaultContext {
  readonly random: () => number
  /** Null only in runs without clock faults. */
  readonly clocks: FakeClocks | null
}

const HOUR_SECONDS = 3600
const CLOCK_OFFSETS_SECONDS = [-HOUR_SECONDS, 0, HOUR_SECONDS]
const JUMP_INTERVAL_MS_MAX = 1000

export const CLOCK_FAULTS: Readonly<Record<string, FaultKind<ClockFaultContext>>> = {
  'clock-jumps': {
    text: 'clocks of brokers and clients jump repeatedly, an hour ahead or behind, and stay there until the next such fault',
    holdMsMin: 2000,
    holdMsMax: 12_000,
    begin: async ({ clocks, random }) => {
      if (clocks === null) throw new Error('this run cannot set the clocks of brokers')
      const jump = (name: string): void => clocks.set(name, pick(random, CLOCK_OFFSETS_SECONDS))
      for (const name of clocks.names) jump(name)
      const stopping = new AbortController()
      const jumping = (async () => {
        while (!stopping.signal.aborted) {
          await sleep(random() * JUMP_INTERVAL_MS_MAX)
          jump(pick(random, clocks.names))
        }
      })()
      const end = async (): Promise<void> => {
        stopping.abort()
        await jumping
      }
      return { detail: `${clocks.names.length} clocks`, end }
    },
  },
}
