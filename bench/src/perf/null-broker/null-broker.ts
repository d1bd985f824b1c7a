/**
 * A broker in a separate process that acknowledges writes without validating or storing them. The rate that a producer
 * reaches with it is the client's own limit.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'

const EXTENSION = import.meta.filename.slice(-3)

export interface NullBroker {
  /** `host:port`, for `bootstrap`. */
  readonly address: string
  readonly pid: number
  readonly stop: () => Promise<void>
}

/**
 * Starts the null broker. It runs until `stop` is called or this process exits.
 *
 * @param partitionCount the number of partitions in every topic. Any topic that a client requests exists.
 */
export async function startNullBroker(partitionCount: number, nodeFlags: readonly string[] = []): Promise<NullBroker> {
  const child = fork(join(import.meta.dirname, `main${EXTENSION}`), [String(partitionCount)], {
    execArgv: [...process.execArgv, ...nodeFlags],
  })
  const exited = once(child, 'exit')
  const address = await Promise.race([
    once(child, 'message').then(([message]) => message as string),
    exited.then(([status]) => Promise.reject(new Error(`the null broker has exited with status ${status}`))),
  ])
  const stop = async (): Promise<void> => {
    if (child.connected) child.disconnect()
    await exited
  }
  return { address, pid: child.pid ?? 0, stop }
}
