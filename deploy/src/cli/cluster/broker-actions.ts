/** The subcommands of `stratalog broker`. */
import { pluralize } from '@stratalog/proto'
import { confirm } from '../confirm.ts'
import { printDone, printListing } from '../output/printer.ts'
import { formatNameList, waitUntilDone } from '../output/waiting.ts'
import { BROKER_COLUMNS } from './broker-table.ts'
import { partitionsOn, pendingDecommission, pendingDrain } from './broker-waits.ts'
import { type ClusterOptions, withClient } from './connect.ts'

interface MaintenanceOptions extends ClusterOptions {
  readonly dryRun?: true
  readonly wait?: true
}

export async function listBrokers(options: ClusterOptions): Promise<void> {
  const { brokers } = await withClient(options, ({ admin }) => admin.describeCluster())
  printListing(brokers, BROKER_COLUMNS, options.output)
}

export async function drainBroker(
  brokerId: number,
  options: MaintenanceOptions & { readonly force?: true },
): Promise<void> {
  const { dryRun: validateOnly, force, wait, output } = options
  await withClient(options, async ({ admin }) => {
    let broker = await admin.drainBroker(brokerId, { validateOnly, force })
    if (validateOnly) {
      printDone(`broker ${brokerId} can be drained`, { drained: false, brokerId, broker }, output)
      return
    }
    let soleReplicaPartitions: readonly string[] = []
    if (wait) ({ broker, soleReplicaPartitions } = await waitUntilDone(pendingDrain(admin, brokerId)))
    const leaderCount = broker?.leaderCount ?? 0
    const transferringText = `it still leads ${pluralize(leaderCount, 'partition')} and is transferring them`
    const leadershipText =
      soleReplicaPartitions.length > 0
        ? `it leads only ${formatNameList(soleReplicaPartitions)}, for which there is no other replica`
        : leaderCount === 0
          ? 'it leads no partitions'
          : transferringText
    printDone(`broker ${brokerId} is drained: ${leadershipText}`, { drained: true, brokerId, broker }, output)
  })
}

export async function undrainBroker(brokerId: number, options: ClusterOptions): Promise<void> {
  const broker = await withClient(options, ({ admin }) => admin.drainBroker(brokerId, { undo: true }))
  printDone(`broker ${brokerId} may lead again`, { drained: false, brokerId, broker }, options.output)
}

export async function decommissionBroker(
  brokerId: number,
  options: MaintenanceOptions & { readonly cancel?: true; readonly yes?: true },
): Promise<void> {
  const { cancel, dryRun: validateOnly, wait, yes, output } = options
  if (!cancel && !validateOnly) {
    const warning = `This moves all replicas off broker ${brokerId} and removes it from the cluster permanently.`
    await confirm(
      { warning, name: String(brokerId), declinedMessage: `broker ${brokerId} was not decommissioned` },
      yes === true,
    )
  }
  await withClient(options, async ({ admin, metadata }) => {
    // Fetch all broker addresses first. The bootstrap broker may be the one being removed, and will then exit.
    await metadata.refresh([])
    let broker = await admin.decommissionBroker(brokerId, { cancel, validateOnly })
    if (validateOnly) {
      printDone(`broker ${brokerId} can be decommissioned`, { decommissioning: false, brokerId, broker }, output)
      return
    }
    if (cancel) {
      printDone(`broker ${brokerId} stays in the cluster`, { decommissioning: false, brokerId, broker }, output)
      return
    }
    if (wait) {
      await waitUntilDone(pendingDecommission(admin, brokerId))
      broker = null
    }
    const sentence =
      broker === null
        ? `broker ${brokerId} has left the cluster; if it still runs, it exits by itself`
        : `broker ${brokerId} is being decommissioned: ${pluralize((await partitionsOn(admin, brokerId)).length, 'partition')} to be moved away`
    printDone(sentence, { decommissioning: true, removed: broker === null, brokerId, broker }, output)
  })
}
