/** `stratalog security issue`: certificates for new, moved and existing brokers and clients. */
import { issueBrokerCertificate } from '@stratalog/broker'
import { usageError } from '../../diagnostics/command-error.ts'
import type { LocalOptions, OutputFormat } from '../output/printer.ts'
import { printWarning } from '../output/warning.ts'
import { type BrokerHost, parseBrokerHosts } from './broker-host.ts'
import { addressSettings, renderBrokerSettings } from './broker-settings.ts'
import { checkClientName, renewClient, updateBootstrap, writeClient } from './client-directory.ts'
import { allBrokers, type ClusterFile, renderCluster, SecurityDirectory } from './security-directory.ts'
import { reportWritten } from './written-files.ts'

interface AddressChange {
  /** The generated values of the broker's address settings, by setting name, before and after the change. */
  readonly before: Readonly<Record<string, string>>
  readonly after: Readonly<Record<string, string>>
  /** The host names in the broker's certificate. */
  readonly names: BrokerHost['names']
}

interface UpdatedSettings {
  readonly text: string
  /** Settings that were not updated because they were edited by hand. Each is `name = "generated value"`. */
  readonly skipped: readonly string[]
}

interface IssueOptions extends LocalOptions<'renew'> {
  readonly dir: string
  readonly days: number
  readonly broker?: readonly string[]
  readonly client?: readonly string[]
  readonly processes?: number
}

export async function issueCertificates(options: IssueOptions): Promise<void> {
  const { broker = [], client: newClients = [], renew, dir, days, output } = options
  if (broker.length + newClients.length === 0 && !renew) {
    throw usageError('nothing to issue', 'name brokers with --broker and clients with --client, or use --renew')
  }
  if (options.processes !== undefined && broker.length === 0) {
    throw usageError('--processes needs --broker', 'name the hosts whose certificates are for several processes')
  }
  for (const name of newClients) checkClientName(name)
  const directory = new SecurityDirectory(dir)
  const [ca, previousCluster] = [await directory.readCa(), await directory.readCluster()]
  const namedBrokers = parseBrokerHosts(broker, options.processes).map((named) => ({
    processCount: allBrokers(previousCluster).find(({ brokerId }) => brokerId === named.brokerId)?.processCount,
    ...named,
  }))
  const cluster = withBrokers(previousCluster, namedBrokers)
  const { clusterId } = cluster
  // All certificates are issued before the first write, so that an invalid host name changes nothing.
  const issued = (renew ? allBrokers(cluster) : namedBrokers).map((each) => ({
    each,
    ...issueBrokerCertificate(ca, { ...each, clusterId, hosts: each.names, days }),
  }))
  for (const { each, key, certificate } of issued) {
    const brokerDirectory = `broker-${each.brokerId}`
    await directory.write(brokerDirectory, { 'broker.key': key, 'broker.pem': certificate })
    // Keep an existing `ca.pem`, because during a CA rotation it holds both CAs.
    if (!(await directory.has(`${brokerDirectory}/ca.pem`)))
      await directory.write(brokerDirectory, { 'ca.pem': ca.certificate })
    if (await directory.has(`${brokerDirectory}/broker.toml`)) continue
    await directory.write(brokerDirectory, { 'broker.toml': renderBrokerSettings(each, cluster) })
  }
  const existingClients = (await directory.listClients()).filter((name) => !newClients.includes(name))
  const changedSettingsFiles =
    broker.length === 0 && !renew ? [] : await updateBrokerSettings(directory, previousCluster, cluster, output)
  const changedProfiles = await Promise.all(
    existingClients.map((name) => updateBootstrap(directory, name, previousCluster, cluster)),
  )
  await directory.write('.', { 'cluster.json': renderCluster(cluster) })
  const renewed = renew ? existingClients : []
  for (const name of renewed) await renewClient(directory, ca, cluster, { name, days })
  for (const name of newClients) await writeClient(directory, ca, cluster, { name, days, password: null })

  const brokers = issued.map(({ each }) => `broker-${each.brokerId}`)
  const updated = [...changedSettingsFiles, ...changedProfiles.flat()]
  reportWritten({ dir, clusterId, brokers, clients: [...renewed, ...newClients], updated }, output, [
    ...(brokers.length === 0
      ? []
      : ['A running broker loads a new certificate within ten seconds after it is copied to its directory.']),
    ...(changedSettingsFiles.length === 0 ? [] : ['A changed broker.toml takes effect when that broker restarts.']),
  ])
}

/**
 * Updates the addresses in every broker's `broker.toml`, because each file also lists the controllers' addresses.
 *
 * @returns the paths that changed.
 */
async function updateBrokerSettings(
  directory: SecurityDirectory,
  before: ClusterFile,
  after: ClusterFile,
  output: OutputFormat,
): Promise<string[]> {
  const changed: string[] = []
  for (const previous of allBrokers(before)) {
    const broker = allBrokers(after).find(({ brokerId }) => brokerId === previous.brokerId)!
    const brokerDirectory = `broker-${broker.brokerId}`
    const path = `${brokerDirectory}/broker.toml`
    const original = await directory.readIfPresent(path)
    if (original === null) continue
    const { text, skipped } = updateAddresses(original, {
      before: addressSettings(previous, before),
      after: addressSettings(broker, after),
      names: broker.names,
    })
    if (skipped.length > 0) {
      const message = `${directory.path}/${path} has addresses that were edited by hand, and they were not updated`
      printWarning({ code: 'SETTINGS_NOT_UPDATED', message, hint: `check them against ${skipped.join(', ')}` }, output)
    }
    if (text === original) continue
    await directory.write(brokerDirectory, { 'broker.toml': text })
    changed.push(path)
  }
  return changed
}

/** Adds the named brokers to the cluster record. A broker that is already listed gets the new address. */
function withBrokers(cluster: ClusterFile, namedBrokers: readonly BrokerHost[]): ClusterFile {
  const { clusterId, founders, joined } = cluster
  const withNewAddress = (known: BrokerHost): BrokerHost =>
    namedBrokers.find(({ brokerId }) => brokerId === known.brokerId) ?? known
  const added = namedBrokers.filter(({ brokerId }) => allBrokers(cluster).every((known) => known.brokerId !== brokerId))
  return { clusterId, founders: founders.map(withNewAddress), joined: [...joined.map(withNewAddress), ...added] }
}

/**
 * Updates the addresses in an existing `broker.toml` to match the certificates, and preserves the operator's other
 * edits.
 */
function updateAddresses(original: string, { before, after, names }: AddressChange): UpdatedSettings {
  let text = original
  const skipped: string[] = []
  for (const [name, newValue] of Object.entries(after)) {
    const linePattern = new RegExp(`^([ \\t]*${name.replaceAll('.', '\\.')}[ \\t]*=[ \\t]*)"([^"\\n]*)"`, 'm')
    const current = linePattern.exec(text)?.[2]
    if (current === newValue) continue
    // An advertised host that the certificate does not name would fail TLS verification, so it is replaced even if it
    // was edited by hand.
    const isUnverifiable = current !== undefined && name.endsWith('advertised') && !names.includes(hostOf(current))
    if (current === before[name] || isUnverifiable)
      text = text.replace(linePattern, (_, start) => `${start}"${newValue}"`)
    else if (before[name] !== newValue) skipped.push(`${name} = "${newValue}"`)
  }
  return { text, skipped }
}

function hostOf(address: string): string {
  return address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
}
