/**
 * A system that can be measured: Stratalog, a competing system, or a baseline that shows the machine's own limit.
 *
 * A `SystemKind` knows whether it is installed and starts a `RunningSystem`: server processes with their data in one
 * directory. A *load* is a benchmark workload. It runs against the servers through one of the system's client libraries
 * or tools.
 */

import type { Recipe } from '../competitors/install.ts'
import type { LoadJob, LoadResult } from '../load/job.ts'

/** What an acknowledgement guarantees; see {@link DURABILITY_GUARANTEES}. Weakest first. */
export type DurabilityClass = (typeof DURABILITY_CLASSES)[number]
export const DURABILITY_CLASSES = [
  'no-guarantee',
  'single-memory',
  'single-fsync',
  'majority-memory',
  'majority-fsync',
] as const

export const DURABILITY_GUARANTEES: Readonly<Record<DurabilityClass, string>> = {
  'no-guarantee': 'an acknowledgement promises nothing',
  'single-memory': 'one replica, in memory',
  'single-fsync': 'one replica, fsynced',
  'majority-memory': 'a majority of replicas, in memory',
  'majority-fsync': 'a majority of replicas, fsynced',
}

export function isFsynced(durabilityClass: DurabilityClass): boolean {
  return durabilityClass === 'single-fsync' || durabilityClass === 'majority-fsync'
}

export function isReplicated(durabilityClass: DurabilityClass): boolean {
  return durabilityClass === 'majority-memory' || durabilityClass === 'majority-fsync'
}

export type Installation =
  { readonly kind: 'installed'; readonly version: string } | { readonly kind: 'missing'; readonly installWith: string }

export interface StartOptions {
  readonly durabilityClass: DurabilityClass
  /** Number of server processes, which is also the replication factor. It is 1 in the unreplicated classes. */
  readonly brokerCount: number
  /** An empty directory on the disk under test. */
  readonly directory: string
  readonly client: string
  /** Settings for Stratalog's brokers; see docs/config.md. */
  readonly brokerSettings: Readonly<Record<string, string>>
  /** Flags for every Node process that is started: brokers and load generators. */
  readonly nodeFlags: readonly string[]
  /** If set, Stratalog and Kafka have tiered storage in a subdirectory of `directory`. */
  readonly tiering?: TieringOptions | undefined
  /** If set, Stratalog and Kafka also accept TLS with this certificate. */
  readonly certificate?: ServerCertificate | undefined
  /** Whether Stratalog and Kafka apply retention within seconds. */
  readonly deletesPromptly?: boolean
  /** Stratalog and Kafka call it for each server's data directory before they use it. It may create the directory. */
  readonly prepareDataDirectory?: ((path: string) => Promise<void>) | undefined
}

export interface ServerCertificate {
  /** A PEM file with the key and the certificate. */
  readonly file: string
}

export interface TieringOptions {
  /** Limits each broker's reads from tiered storage. Default: no limit. */
  readonly readBytesPerSecond?: number | undefined
}

export interface SystemKind {
  /** Name in workload files: lower case letters and hyphens. */
  readonly name: string
  readonly title: string
  readonly classes: readonly DurabilityClass[]
  /** Clients through which loads can run; the first is the default. */
  readonly clients: readonly string[]
  /** How `npm run bench -- peers install` installs the system; null if nothing needs to be installed. */
  readonly recipe: Recipe | null
  /** @param client one of `clients`; default: the first */
  installation(client?: string): Promise<Installation>
  /** Resolves when the servers accept requests. When they cannot start, nothing is left running. */
  start(options: StartOptions): Promise<RunningSystem>
}

/** A load job without the fields that the system supplies: client, address and servers. */
export type SystemLoad = Omit<LoadJob, 'client' | 'address' | 'serverPids'>

/** A topic, a queue or a stream. */
export interface SystemTopic {
  readonly name: string
  readonly partitionCount: number
  /** Additional settings, under Kafka's names. Only for Stratalog and Kafka. */
  readonly configs?: Readonly<Record<string, string>>
}

/** The totals of Stratalog's brokers so far. An earlier release may lack them. */
export interface BrokerCounts {
  readonly raftMessages: number | undefined
  readonly allocatedBytes: number | undefined
}

/** A started system. Disposing of it stops its processes but keeps its directory. */
export interface RunningSystem extends AsyncDisposable {
  /** The settings that affect performance, for the report. */
  readonly settings: Readonly<Record<string, string | number | boolean>>
  /** Process ids of the servers by name, such as `broker 1`. */
  pids(): Readonly<Record<string, number>>
  createTopic(topic: SystemTopic): Promise<void>
  /** This and `clientAddress` exist for Stratalog and Kafka. */
  deleteTopic?(name: string): Promise<void>
  clientAddress?(usesTls: boolean): string
  counts?(): Promise<BrokerCounts>
  /** Runs a load in a separate process. Returns null if the client does not support the load. */
  runLoad(load: SystemLoad, signal?: AbortSignal): Promise<LoadResult | null>
}

/** A system whose servers can be killed. */
export interface CrashableSystem extends RunningSystem {
  /** Name of the server that leads partition 0 of the topic. */
  leaderOf(topic: string): Promise<string>
  kill(process: string): Promise<void>
  /** Restarts a killed server with its existing data. May resolve before the server responds. */
  restart(process: string): Promise<void>
  /**
   * Resolves when all replicas of the topic are live and caught up. If this method is absent, the caller waits for a
   * fixed time.
   */
  untilReplicated?(topic: string): Promise<void>
}

export function isCrashable(system: RunningSystem): system is CrashableSystem {
  return 'kill' in system
}
