/** Runs benchmark loads with Kafka client libraries, against any server that implements the Kafka protocol. */
import type { ClientName } from '../../clients/load-client.ts'
import type { LoadResult } from '../../load/job.ts'
import { runLoad } from '../../load/load-process.ts'
import type { SystemLoad } from '../../systems/system.ts'
import type { ClientProgram } from './client-programs.ts'
import { type ProgramLoadOptions, runProgramLoad } from './program-load.ts'

/**
 * Clients by the names used in workload files. A `program` is a separate executable. A `library` is a Node package that
 * runs in the benchmark's own load generator process.
 */
const CLIENTS = {
  java: { program: 'java' },
  'java-tls': { program: 'java', usesTls: true },
  platformatic: { library: 'platformatic' },
  kafkajs: { library: 'kafkajs' },
  librdkafka: { program: 'librdkafka' },
} satisfies Record<string, ProgramClient | { readonly library: ClientName }>

interface ProgramClient {
  readonly program: ClientProgram
  /** If set, client and inter-broker connections use TLS, with the files that `writeTlsFiles` creates. */
  readonly usesTls?: true
}

export type KafkaClient = keyof typeof CLIENTS
export const KAFKA_CLIENTS = Object.keys(CLIENTS) as KafkaClient[]

export function isKafkaClient(name: string): name is KafkaClient {
  return name in CLIENTS
}

export function usesTls(name: string): boolean {
  return isKafkaClient(name) && 'usesTls' in CLIENTS[name]
}

/** `kafkajs` sets timers with negative delays, and Node 24 warns about them in every process. */
const NODE_FLAGS = ['--disable-warning=TimeoutNegativeWarning']

/** Returns null if the client does not support the load. Rejects if a record is missing, repeated or out of order. */
export async function runKafkaLoad(
  name: KafkaClient,
  load: SystemLoad,
  options: Omit<ProgramLoadOptions, 'usesTls'> & { readonly nodeFlags: readonly string[] },
): Promise<LoadResult | null> {
  const client = CLIENTS[name]
  if (load.kafkaSettings !== undefined && !('program' in client && client.program === 'java')) return null
  if ('program' in client) return await runProgramLoad(client.program, load, { ...options, usesTls: usesTls(name) })
  const { address, serverPids, nodeFlags, signal } = options
  return await runLoad({ ...load, client: client.library, address, serverPids }, [...nodeFlags, ...NODE_FLAGS], signal)
}
