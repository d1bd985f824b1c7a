/**
 * Starts a competing system, such as Kafka, on this machine for a benchmark. A "load" is one client workload. It runs
 * either in a child process of this harness or in one of the system's own client programs.
 */
import type { ClientName } from '../clients/load-client.ts'
import type { LoadResult } from '../load/job.ts'
import { runLoad } from '../load/load-process.ts'
import type { CrashableSystem, RunningSystem, StartOptions, SystemLoad, SystemTopic } from '../systems/system.ts'
import { ServerGroup } from './server-group.ts'

export interface RunningCompetitor extends Pick<RunningSystem, 'deleteTopic' | 'clientAddress'> {
  /** The address that clients connect to; see `ClientTarget`. */
  readonly address: string
  readonly settings: RunningSystem['settings']
  readonly createTopic: (topic: SystemTopic) => Promise<void>
  /**
   * Returns the name of the server that leads partition 0 of the topic. Defined only for systems whose clients survive
   * the loss of a server.
   */
  readonly leaderOf?: (topic: string) => Promise<string>
  /** Waits until the topic's replicas have caught up; see `CrashableSystem`. */
  readonly untilReplicated?: (topic: string) => Promise<void>
  /** Runs a load for a system that was started with a null `client`. */
  readonly load?: RunningSystem['runLoad']
}

/**
 * Starts a competing system. `start` must add its servers to the group.
 *
 * If `start` rejects, all servers are stopped and the error is rethrown.
 *
 * @param client the client library for loads, or null if the system runs its own load programs
 */
export async function startCompetitor(
  client: ClientName | null,
  options: StartOptions,
  start: (servers: ServerGroup, options: StartOptions) => Promise<RunningCompetitor>,
): Promise<RunningSystem> {
  await using stack = new AsyncDisposableStack()
  const servers = stack.use(new ServerGroup())
  const {
    address,
    settings,
    createTopic,
    leaderOf,
    untilReplicated,
    load: runOwnLoad,
    ...rest
  } = await start(servers, options)
  stack.move()
  const load = async (load: SystemLoad, signal?: AbortSignal): Promise<LoadResult | null> =>
    client === null
      ? (runOwnLoad?.(load, signal) ?? null)
      : runLoad({ ...load, client, address, serverPids: servers.pids() }, options.nodeFlags, signal)
  const system: RunningSystem = {
    ...rest,
    settings,
    createTopic,
    runLoad: load,
    pids: () => servers.pids(),
    [Symbol.asyncDispose]: () => servers[Symbol.asyncDispose](),
  }
  if (leaderOf === undefined) return system
  const crashOperations = {
    leaderOf,
    kill: (name: string) => servers.kill(name),
    restart: async (name: string) => servers.restart(name),
  }
  return {
    ...system,
    ...crashOperations,
    ...(untilReplicated && { untilReplicated }),
  } satisfies CrashableSystem
}
