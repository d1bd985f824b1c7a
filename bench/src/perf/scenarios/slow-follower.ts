/**
 * Slows a follower by alternately pausing and resuming it (SIGSTOP, SIGCONT). It responds late but stays in the
 * cluster.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { CrashableSystem } from '../systems/system.ts'

export interface PauseCycle {
  readonly stoppedMs: number
  readonly runningMs: number
}

/** Runs `work` while slowing down one server that does not lead partition 0 of the topic. */
export async function withSlowFollower<Result>(
  system: CrashableSystem,
  topic: string,
  { stoppedMs, runningMs }: PauseCycle,
  work: () => Promise<Result>,
): Promise<Result> {
  const leader = await system.leaderOf(topic)
  const follower = Object.entries(system.pids()).find(([name]) => name !== leader)
  if (follower === undefined) throw new RangeError('a slow follower needs contenders with several copies')
  const [, pid] = follower
  const workFinished = new AbortController()
  const pauseLoop = (async () => {
    while (!workFinished.signal.aborted) {
      process.kill(pid, 'SIGSTOP')
      await sleep(stoppedMs)
      process.kill(pid, 'SIGCONT')
      await sleep(runningMs)
    }
  })()
  try {
    return await work()
  } finally {
    workFinished.abort()
    await pauseLoop
  }
}
