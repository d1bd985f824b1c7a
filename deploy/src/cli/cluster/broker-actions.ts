/** The subcommands of `stratalog broker`. */
import type { BrokerConfigEntry, BrokerDescription } from '@stratalog/client'
import { pluralize } from '@stratalog/proto'
import { usageError } from '../../diagnostics/command-error.ts'
import { confirm } from '../confirm.ts'
import { printDone, printListing } from '../output/printer.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { type Column, leftColumn } from '../output/table.ts'
import { formatNameList, waitUntilDone } from '../output/waiting.ts'
import { printWarning } from '../output/warning.ts'
import { brokerColumns, HOST_COLUMN, isSameHost } from './broker-table.ts'
import { type DrainResult, partitionsOn, pendingDecommission, pendingDrain } from './broker-waits.ts'
import { type ClusterOptions, withClient } from './connect.ts'
import { drainAll, type HostOptions, selectBrokers, warnOfLastStandby, warnOfTooFewHosts } from './host-actions.ts'

interface ConfigureOptions extends ClusterOptions<'changed' | 'dryRun'> {
  readonly set?: Readonly<Record<string, string>>
  readonly unset?: readonly string[]
}

const SOURCES: Readonly<Record<BrokerConfigEntry['source'], string>> = {
  broker: 'this broker',
  'all-brokers': 'all brokers',
  start: 'startup',
  default: 'default',
}

const COLUMNS: readonly Column<BrokerConfigEntry>[] = [
  leftColumn('SETTING', ({ key }) => key),
  leftColumn('VALUE', ({ value }) => value ?? '(secret)'),
  leftColumn(
    'SOURCE',
    ({ source, documentation }) => SOURCES[source] + (documentation.startsWith('No effect') ? ' (no effect)' : ''),
  ),
  leftColumn('DYNAMIC', ({ changeable }) => (changeable ? 'yes' : 'no')),
]

export async function listBrokers(options: ClusterOptions): Promise<void> {
  const { brokers } = await withClient(options, ({ admin }) => admin.describeCluster())
  // The host is listed only if the address does not show it.
  const showsHost = brokers.some(({ hostName, address }) => !isSameHost(hostName, address?.host))
  const columns = brokerColumns(brokers)
  printListing(brokers, showsHost ? columns.toSpliced(2, 0, HOST_COLUMN) : columns, options.output)
}

export async function drainBroker(
  id: number | undefined,
  options: HostOptions<'dryRun' | 'wait' | 'force'>,
): Promise<void> {
  const { dryRun: validateOnly, force, wait, output } = options
  const brokerIds = await selectBrokers(id, options)
  await withClient(options, async ({ admin }) => {
    const brokers = await drainAll(admin, brokerIds, { validateOnly, force })
    for (const [index, brokerId] of brokerIds.entries()) {
      const drained = { broker: brokers[index] ?? null, soleReplicaPartitions: [] }
      const result = wait && !validateOnly ? await waitUntilDone(pendingDrain(admin, brokerId)) : drained
      const state = validateOnly ? 'can be drained' : `is drained: ${leadershipText(result)}`
      printDone(`broker ${brokerId} ${state}`, { drained: !validateOnly, brokerId, broker: result.broker }, output)
    }
  })
}

function leadershipText({ broker, soleReplicaPartitions }: DrainResult): string {
  if (soleReplicaPartitions.length > 0) {
    return `it leads only ${formatNameList(soleReplicaPartitions)}, for which there is no other replica`
  }
  const leaderCount = broker?.leaderCount ?? 0
  if (leaderCount === 0) return 'it leads no partitions'
  return `it still leads ${pluralize(leaderCount, 'partition')} and is transferring them`
}

export async function undrainBroker(id: number | undefined, options: HostOptions): Promise<void> {
  for (const brokerId of await selectBrokers(id, options)) {
    const broker = await withClient(options, ({ admin }) => admin.drainBroker(brokerId, { undo: true }))
    printDone(`broker ${brokerId} may lead again`, { drained: false, brokerId, broker }, options.output)
  }
}

export async function decommissionBroker(
  ids: readonly number[],
  options: HostOptions<'dryRun' | 'wait' | 'cancel' | 'yes'>,
): Promise<void> {
  const { host, cancel, dryRun: validateOnly, wait, yes, output } = options
  const brokerIds = [...new Set([...(await selectBrokers(ids[0], options)), ...ids])]
  if (!cancel && (host !== undefined || ids.length > 1)) await warnOfTooFewHosts(brokerIds, options)
  if (!cancel) await warnOfLastStandby(brokerIds, options)
  if (!cancel && !validateOnly) {
    const subject = host === undefined ? ids.map((id) => `broker ${id}`).join(' and ') : `host ${host}`
    const warning = `This moves all replicas off ${subject} and removes it from the cluster permanently.`
    const confirmation = { warning, name: host ?? ids.join(' '), declinedMessage: `${subject} was not decommissioned` }
    await confirm(confirmation, yes === true)
  }
  await withClient(options, async ({ admin, metadata }) => {
    // Fetch all broker addresses first. The bootstrap broker may be the one being removed, and will then exit.
    await metadata.refresh([])
    const brokers: (BrokerDescription | null)[] = []
    for (const brokerId of brokerIds) brokers.push(await admin.decommissionBroker(brokerId, { cancel, validateOnly }))
    for (const [index, brokerId] of brokerIds.entries()) {
      if (validateOnly || cancel) {
        const state = validateOnly ? 'can be decommissioned' : 'stays in the cluster'
        printDone(`broker ${brokerId} ${state}`, { decommissioning: false, brokerId, broker: brokers[index] }, output)
        continue
      }
      if (wait) await waitUntilDone(pendingDecommission(admin, brokerId))
      const broker = wait ? null : brokers[index]
      const sentence =
        broker === null
          ? `broker ${brokerId} has left the cluster; if it still runs, it exits by itself`
          : `broker ${brokerId} is being decommissioned: ${pluralize((await partitionsOn(admin, brokerId)).length, 'partition')} to be moved away`
      printDone(sentence, { decommissioning: true, removed: broker === null, brokerId, broker }, output)
    }
  })
}

/**
 * `stratalog broker config`: shows the settings of brokers, and changes them while they run.
 * @param brokerId undefined selects the cluster-wide settings.
 */
export async function configureBroker(brokerId: number | undefined, options: ConfigureOptions): Promise<void> {
  const { set, unset, changed, dryRun: validateOnly, output } = options
  const id = brokerId ?? null
  const subject = id === null ? 'all brokers' : `broker ${id}`
  if (set === undefined && unset === undefined) {
    if (validateOnly) throw usageError('nothing to check', 'specify --set name=value or --unset name')
    const entries = await withClient(options, ({ admin }) => admin.describeBrokerConfig(id))
    const shown = entries.filter(({ source }) => !changed || source !== 'default')
    if (id === null && shown.length === 0 && output === 'table') {
      writeOutput('no cluster-wide dynamic settings are set\n')
    } else printListing(shown, COLUMNS, output)
    return
  }
  await withClient(options, ({ admin }) => admin.alterBrokerConfig(id, { set, unset, validateOnly }))
  const changesText = [
    ...Object.entries(set ?? {}).map(([name, value]) => `${name}=${value}`),
    ...(unset ?? []).map((name) => `${name} at its startup value`),
  ].join(', ')
  const sentence = `${subject} ${validateOnly ? 'can have' : id === null ? 'have' : 'has'} ${changesText}`
  printDone(sentence, { changed: !validateOnly, brokerId: id, set: set ?? {}, unset: unset ?? [] }, output)
  if (id === null || !Object.keys(set ?? {}).some((name) => name.startsWith('topic.defaults.'))) return
  const message = `a topic default that is set for broker ${id} does not apply to the replicas on other brokers`
  printWarning({ code: 'DEFAULT_OF_ONE_BROKER', message, hint: 'omit the broker id to set it for all' }, output)
}
