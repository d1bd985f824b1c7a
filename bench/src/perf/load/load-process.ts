/** Runs one benchmark load in a separate process, so that client, broker and harness do not share an event loop. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { whenAborted } from '@stratalog/proto/waiting'
import { withProfileSubdirectory } from '../profiles/profile-flags.ts'
import type { LoadJob, LoadResult } from './job.ts'

const EXTENSION = import.meta.filename.slice(-3)

/** A load that exceeds its time limits by this much is assumed to hang, and is killed. */
const OVERTIME_SECONDS = 120

/**
 * Runs the load and returns its measurements. Rejects if the load fails, so a run that lost a record reports none.
 *
 * @param nodeFlags Node flags for the load process, such as `--cpu-prof`
 * @param signal kills the process, which fails the run
 */
export async function runLoad(
  job: LoadJob,
  nodeFlags: readonly string[] = [],
  signal?: AbortSignal | undefined,
): Promise<LoadResult> {
  signal?.throwIfAborted()
  const child = fork(join(import.meta.dirname, `main${EXTENSION}`), {
    execArgv: [...process.execArgv, ...withProfileSubdirectory(nodeFlags, `client ${job.kind}`)],
    env: { ...process.env, UV_THREADPOOL_SIZE: '16' },
  })
  const killChild = (): void => void child.kill('SIGKILL')
  const stopListening = whenAborted(signal, killChild)
  // The time limit applies to the warm-up and to the measurement separately.
  const secondsMax = 2 * (job.secondsMax ?? Number.POSITIVE_INFINITY) + OVERTIME_SECONDS
  const killTimer = Number.isFinite(secondsMax) ? setTimeout(killChild, secondsMax * 1000) : undefined
  let result: LoadResult | null = null
  child.once('message', (message: LoadResult) => {
    result = message
  })
  child.send(job)
  const [status, killedBy] = await once(child, 'exit')
  stopListening()
  clearTimeout(killTimer)
  if (result === null) throw new Error(`${job.kind} failed (${killedBy ?? `exit status ${status}`})`)
  return result
}
