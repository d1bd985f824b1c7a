/** The hosts of a recovery scenario, and the commands that an operator runs against them. */

import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { freePorts } from 'stratalog'
import type { BenchCluster } from '../broker/bench-cluster.ts'
import { FaultProxy } from '../network/fault-proxy.ts'
import { Host } from './host.ts'
import { type RunbookStep, runbookCommand } from './runbook.ts'

export type RecoveryCluster = BenchCluster<Host>

export interface RecoveryClusterOptions {
  readonly directory: string
  readonly log: (line: string) => void
}

export type Placeholders = Readonly<Record<string, string | number>>

export const SITES = { A: [1, 2, 3], B: [4, 5, 6] } as const

export interface SiteOptions {
  /** `secured`: TLS, authentication and ACLs. `proxied`: brokers connect through the cluster's proxy. */
  readonly network: 'secured' | 'proxied'
  readonly settings: Readonly<Record<string, string>>
}

const LOOPBACK = '127.0.0.1'
const SECURED_CLUSTER_ID = 'two-sites'
const CONTROLLER_COUNT = 3

/** Starts brokers 1 to `brokerCount`, of which the first three are controllers. */
export async function startHosts(cluster: RecoveryCluster, brokerCount: number): Promise<void> {
  const addresses = await freeAddresses(2 * brokerCount)
  const peerAddresses = addresses.slice(0, CONTROLLER_COUNT)
  const controllers = peerAddresses.map((address, index) => `${index + 1}@${address}`).join(',')
  for (let brokerId = 1; brokerId <= brokerCount; brokerId++) {
    const settings = brokerId <= CONTROLLER_COUNT ? { controllers } : { join: peerAddresses.join(',') }
    addHost(cluster, brokerId, addresses[brokerCount + brokerId - 1]!, addresses[brokerId - 1]!, settings).start()
  }
  await cluster.run(['cluster', 'ready', '--wait', '3m'])
  await cluster.waitForBrokers(brokerCount)
}

/** Starts the brokers of {@link SITES} with a shared bucket. Site A is active. */
export async function startSites(cluster: RecoveryCluster, { network, settings }: SiteOptions): Promise<void> {
  const ids = [...SITES.A, ...SITES.B]
  const ports = await freePorts(2 * ids.length, LOOPBACK)
  const addressAt = (index: number): string => `${LOOPBACK}:${ports[index]}`
  if (network === 'secured') await createCredentials(cluster, ids)
  const targets = ids.map((id) => ({ brokerId: id, listenPort: 0, port: ports[id - 1]! }))
  const proxy = network === 'proxied' ? await FaultProxy.start(targets) : null
  cluster.proxy = cluster.resources.adopt(proxy, () => proxy?.close())
  const advertised = (id: number): string => `${LOOPBACK}:${proxy?.portOf(id) ?? ports[id - 1]}`
  for (const [site, brokerIds] of Object.entries(SITES)) {
    for (const id of brokerIds) {
      addHost(cluster, id, addressAt(ids.length + id - 1), addressAt(id - 1), {
        'broker.site': site,
        'peer.advertised': advertised(id),
        controllers: SITES.A.map((each) => `${each}@${advertised(each)}`).join(','),
        'remote.storage.url': bucketUrlOf(cluster),
        ...(network === 'secured' && securitySettings(cluster, id)),
        ...settings,
      }).start()
    }
  }
  await cluster.waitForBrokers(ids.length)
}

export function bucketUrlOf({ directory }: RecoveryCluster): string {
  return `file://${resolve(directory, 'bucket')}`
}

/** Prepares a host with new addresses and no data, which takes the place of any earlier one with this broker id. */
export async function newHost(cluster: RecoveryCluster, brokerId: number): Promise<Host> {
  const [address, peerAddress] = await freeAddresses(2)
  return addHost(cluster, brokerId, address!, peerAddress!)
}

/** Runs a command of the runbook. @param scriptOptions options that only a script needs, such as `--yes`. */
export function follow(
  cluster: RecoveryCluster,
  step: RunbookStep,
  values: Placeholders = {},
  scriptOptions: readonly string[] = [],
): Promise<string> {
  return cluster.run([...runbookCommand(step, values), ...scriptOptions])
}

async function createCredentials(cluster: RecoveryCluster, brokerIds: readonly number[]): Promise<void> {
  const directory = join(cluster.directory, 'security')
  // Only the certificates are used, so the ports do not matter.
  const brokers = brokerIds.flatMap((id) => ['--broker', `${id}=${LOOPBACK}:${id}`])
  await cluster.run(['security', 'init', '--dir', directory, '--cluster-id', SECURED_CLUSTER_ID, ...brokers])
  const ca = await readFile(join(directory, 'ca.pem'), 'utf8')
  const password = (await readFile(join(directory, 'broker-1', 'admin.password'), 'utf8')).trim()
  cluster.clientOptions = { tls: { ca }, auth: { user: 'admin', password } }
  cluster.environment = { STRATALOG_TLS_CA: ca, STRATALOG_USER: 'admin', STRATALOG_PASSWORD: password }
}

function securitySettings({ directory }: RecoveryCluster, brokerId: number): Record<string, string> {
  const pathOf = (name: string): string => resolve(directory, 'security', `broker-${brokerId}`, name)
  return {
    'cluster.id': SECURED_CLUSTER_ID,
    tls: 'required',
    'peer.tls': 'required',
    'tls.cert.file': pathOf('broker.pem'),
    'tls.key.file': pathOf('broker.key'),
    'tls.ca.file': pathOf('ca.pem'),
    auth: 'required',
    authorization: 'on',
    'super.users': 'User:admin',
    'super.password.file': pathOf('admin.password'),
  }
}

function addHost(
  cluster: RecoveryCluster,
  brokerId: number,
  address: string,
  peerAddress: string,
  settings = {},
): Host {
  let number = 1
  while (existsSync(join(cluster.directory, `host-${number}`))) number++
  const directory = join(cluster.directory, `host-${number}`)
  return cluster.add(new Host({ brokerId, directory, address, peerAddress, settings }))
}

async function freeAddresses(count: number): Promise<string[]> {
  return (await freePorts(count, LOOPBACK)).map((port) => `${LOOPBACK}:${port}`)
}
