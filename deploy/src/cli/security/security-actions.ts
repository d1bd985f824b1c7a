/** The subcommands of `stratalog security`, except those that revoke. `init` creates a cluster's CA and certificates. */

import { randomBytes } from 'node:crypto'
import { createClusterAuthority, issueBrokerCertificate } from '@stratalog/broker'
import { cli } from '@stratalog/proto/terminal-text'
import { usageError } from '../../diagnostics/command-error.ts'
import type { LocalOptions } from '../output/printer.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { parseBrokerHosts } from './broker-host.ts'
import { renderBrokerSettings } from './broker-settings.ts'
import { writeClient } from './client-directory.ts'
import { allBrokers, type ClusterFile, renderCluster, SecurityDirectory } from './security-directory.ts'
import { reportWritten } from './written-files.ts'

export { issueCertificates } from './issue-certificates.ts'
export { checkSecurity } from './security-check.ts'

interface InitOptions extends LocalOptions {
  readonly dir: string
  /** Validity period of the broker and client certificates. */
  readonly days: number
  /** The values of `--broker`, which name the cluster's initial brokers and their hosts. */
  readonly broker: readonly string[]
  readonly clusterId?: string
  readonly processes?: number
}

/** The first super user. */
const ADMIN = 'admin'
const PASSWORD_BYTES = 18

export async function initSecurity(options: InitOptions): Promise<void> {
  const { broker, clusterId = newClusterId(), processes, dir, days, output } = options
  if (!/^[\w-]{1,64}$/.test(clusterId)) {
    throw usageError(`invalid cluster id ${JSON.stringify(clusterId)}`, 'give up to 64 letters, digits, _ and -')
  }
  const cluster: ClusterFile = { clusterId, founders: parseBrokerHosts(broker, processes), joined: [] }
  const ca = createClusterAuthority(clusterId)
  const brokers = cluster.founders.map((each) => ({
    each,
    certificate: issueBrokerCertificate(ca, { ...each, clusterId, hosts: each.names, days }),
  }))
  const directory = new SecurityDirectory(dir)
  await directory.assertHasNoCa()
  await directory.hideFromGit()
  const password = randomBytes(PASSWORD_BYTES).toString('base64url')
  for (const { each, certificate } of brokers) {
    await directory.write(`broker-${each.brokerId}`, {
      'broker.key': certificate.key,
      'broker.pem': certificate.certificate,
      'ca.pem': ca.certificate,
      'admin.password': password,
      'broker.toml': renderBrokerSettings(each, cluster),
    })
  }
  await writeClient(directory, ca, cluster, { name: ADMIN, days, password })
  await directory.write('.', { 'cluster.json': renderCluster(cluster), 'ca.pem': ca.certificate })
  // `security init` refuses to run once the CA key exists. Writing the key last lets an interrupted run be repeated.
  await directory.write('.', { 'ca.key': ca.key })
  const brokerDirectories = brokers.map(({ each }) => `broker-${each.brokerId}`)
  reportWritten({ dir, clusterId, brokers: brokerDirectories, clients: [ADMIN], updated: [] }, output, [
    `Copy each broker's directory to its host, and start it there: stratalog broker --config broker.toml --data DIR`,
    `Then: ${cli`cluster health --profile ${dir}/${ADMIN}/client.env`}`,
    `Take ${dir}/ca.key off this host and keep it safe: it can issue a certificate for any identity.`,
  ])
}

function newClusterId(): string {
  return randomBytes(16).toString('hex')
}

/**
 * `stratalog security kubernetes-secret`: prints the brokers' certificates, keys and admin password as a Kubernetes
 * Secret. The pods of deploy/kubernetes mount that Secret.
 * Prints a manifest with the keys `broker-ID.FILE`. It contains neither the CA's key nor any client key.
 */
export async function printKubernetesSecret({ dir, name }: Readonly<Record<'dir' | 'name', string>>): Promise<void> {
  const directory = new SecurityDirectory(dir)
  const data: Record<string, string> = {}
  for (const { brokerId } of allBrokers(await directory.readCluster())) {
    const brokerDirectory = `broker-${brokerId}`
    // The directory of a decommissioned broker may have been deleted.
    if (!(await directory.has(brokerDirectory))) continue
    const add = (file: string, text: string): void => {
      data[`${brokerDirectory}.${file}`] = Buffer.from(text).toString('base64')
    }
    for (const file of ['broker.pem', 'broker.key', 'ca.pem'])
      add(file, await directory.read(`${brokerDirectory}/${file}`))
    // Every pod mounts this file, but only the cluster's initial brokers need the password, at their first start.
    add('admin.password', (await directory.readIfPresent(`${brokerDirectory}/admin.password`)) ?? '')
  }
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name }, type: 'Opaque', data }
  writeOutput(`${JSON.stringify(secret, null, 2)}\n`)
}
