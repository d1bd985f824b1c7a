/** `stratalog table resync`. */
import { type ResyncPlan, resyncTable } from '@stratalog/consumer/tables'
import { formatCount, pluralize } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { CommandError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { confirm } from '../confirm.ts'
import { formatTimestamp } from '../input/timestamp.ts'
import { printDone } from '../output/printer.ts'
import { writeDiagnostic } from '../output/standard-streams.ts'
import { formatNameList } from '../output/waiting.ts'
import { printWarning } from '../output/warning.ts'
import { type RegistryFlags, resolveSchemaRegistry } from '../schema/registry-options.ts'
import { type CatalogFlags, resolveCatalog } from './catalog-options.ts'

type ResyncFlags = ClusterOptions<'accept' | 'yes'> & RegistryFlags & CatalogFlags

export async function resync(topic: string, options: ResyncFlags): Promise<void> {
  const { accept = false, yes = false, output } = options
  let droppedCount = 0
  const ask = async (plan: ResyncPlan): Promise<void> => {
    droppedCount = plan.droppedCount
    const summary = accept ? 'No rows are changed.' : planText(plan)
    if (output === 'table') writeDiagnostic(`${escapeLine(summary)}\n`)
    const declinedMessage = `the table of ${topic} was not changed`
    const loss = droppedCount > 0 ? ' Dropped rows cannot be recovered; --accept keeps them.' : ''
    await confirm({ warning: `This clears the diverged state.${loss}`, name: topic, declinedMessage }, yes)
  }
  const writer = { schemaRegistry: resolveSchemaRegistry(options) ?? undefined, catalog: resolveCatalog(options) }
  const { rowCount, divergence, writerError } = await withClient(options, (client) =>
    resyncTable(client, topic, { ...writer, accepts: accept, confirm: ask }),
  )
  if (writerError !== null) {
    const message = `the table's writer has failed, so a catalog may not show the repair yet: ${writerError.message}`
    printWarning({ code: writerError.code, message, hint: writerError.hint }, output)
  }
  if (divergence !== null) {
    const hint =
      'remove the cause, with Debezium by a new snapshot of all source tables, and try again, or keep the rows with --accept'
    const message = `the table of ${topic} is still diverged: ${divergence.reason}`
    throw new CommandError('BLOCKED', message, hint)
  }
  const sentence = `the table of ${topic} ${accept ? 'is no longer diverged' : 'is in sync'}, with ${pluralize(rowCount, 'row')}`
  printDone(sentence, { topic, rowCount, droppedCount }, output)
}

function planText({ rowCount, droppedCount, otherCount, snapshots }: ResyncPlan): string {
  const rows = `${formatCount(droppedCount)} of the table's ${pluralize(rowCount, 'row')}`
  if (snapshots.length === 0) return `The table is rebuilt from the log, which drops or reverts up to ${rows}.`
  const names = formatNameList(snapshots.map(({ table }) => table || 'the source table'))
  const time = formatTimestamp(Math.min(...snapshots.map(({ startMs }) => startMs)))
  const rest =
    otherCount === 0
      ? "The table gets the snapshot's columns and key."
      : `Other source tables keep ${pluralize(otherCount, 'row')}, and the columns stay.`
  return `This drops ${rows}: those that the snapshot of ${names} from ${time} lacks. Make sure that it had no filter. ${rest}`
}
