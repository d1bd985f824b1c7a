/** Broker processes that are set up by `stratalog security init`, and the CLI as their administrator runs it. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { issueBrokerCertificate } from '@stratalog/broker'
import { until } from '@stratalog/test-support'
import { BrokerProcess } from '../../cli/cluster/broker-process.ts'
import { type CommandInput, expectCommand, runCommand } from '../run-command.ts'
import { HOST, ProcessCluster, type Release } from './process-cluster.ts'

export const BROKER_IDS: readonly number[] = [1, 2, 3]
const CLUSTER_ID = 'secured'
const DAY_MS = 86_400_000

/** Starts a broker from its `broker.toml`. BrokerProcess overrides the addresses, so it is given those of the file. */
const FROM_CONFIG_FILE: Release = {
  start(options, signal) {
    const path = join(options.dataDir, '..', 'security', `broker-${options.brokerId}`, 'broker.toml')
    const text = readFileSync(path, 'utf8')
    const [, host, port] = /^listen = "(.*):(\d+)"/m.exec(text)!
    const { controllers: _, ...given } = options.settings ?? {}
    const settings = { ...given, 'peer.listen': /^peer\.listen = "(.*)"/m.exec(text)![1]! }
    const flags = ['--config', path]
    return BrokerProcess.start({ ...options, host: host!, port: Number(port), settings, flags }, signal)
  },
}

/** Generates the files, but starts no broker. */
export async function planSecured(brokerCount: number = BROKER_IDS.length): Promise<ProcessCluster> {
  const cluster = await ProcessCluster.plan({ brokerCount, release: FROM_CONFIG_FILE })
  const brokers = cluster.ids.flatMap((id) => ['--broker', `${id}=${cluster.addressOf(id)}`])
  await expectCommand(['security', 'init', '--dir', securityPath(cluster), '--cluster-id', CLUSTER_ID, ...brokers])
  return cluster
}

/** The directory that `security init` writes, or a file in it. */
export function securityPath(cluster: ProcessCluster, name = ''): string {
  return join(cluster.path, 'security', name)
}

/** Replaces a broker's certificate and key files. */
export function writeCertificate(cluster: ProcessCluster, brokerId: number, validityMs: number): void {
  const read = (name: string): string => readFileSync(securityPath(cluster, name), 'utf8')
  const ca = { certificate: read('ca.pem'), key: read('ca.key') }
  const identity = { brokerId, clusterId: CLUSTER_ID, hosts: [HOST], days: validityMs / DAY_MS }
  const { certificate, key } = issueBrokerCertificate(ca, identity)
  writeFileSync(securityPath(cluster, `broker-${brokerId}/broker.pem`), certificate)
  writeFileSync(securityPath(cluster, `broker-${brokerId}/broker.key`), key)
}

/** Runs a command, by default with the administrator's profile. Each run opens new connections. */
export async function attempt(
  cluster: ProcessCluster,
  args: readonly string[],
  options: CommandInput = {},
): Promise<{ status: number | null; text: string }> {
  const { status, stdout, stderr } = await runCommand(args, { ...asAdministrator(cluster), ...options })
  return { status, text: status === 0 ? String(stdout) : `${stdout}${stderr}` }
}

/** Like {@link attempt}, but asserts that the command succeeds. */
export async function succeed(
  cluster: ProcessCluster,
  args: readonly string[],
  options?: CommandInput,
): Promise<string> {
  return (await expectCommand(args, { ...asAdministrator(cluster), ...options })).stdout
}

/** Waits until the brokers that lead partitions, including the internal ones, are exactly `brokerIds`. */
export async function untilLeadersAre(cluster: ProcessCluster, brokerIds: readonly number[]): Promise<void> {
  let last = ''
  const areLeaders = async (): Promise<boolean> => {
    const { status, text } = await attempt(cluster, ['broker', 'list', '--output', 'json', '--timeout', '2000'])
    last = text
    if (status !== 0) return false
    const brokers = JSON.parse(text) as { brokerId: number; leaderCount: number }[]
    return brokers.every(({ brokerId, leaderCount }) => leaderCount > 0 === brokerIds.includes(brokerId))
  }
  await until(areLeaders, () => `the leaders are brokers ${brokerIds}: ${last}`)
}

function asAdministrator(cluster: ProcessCluster): CommandInput {
  return { env: { STRATALOG_PROFILE: securityPath(cluster, 'admin/client.env') } }
}
