/** `stratalog broker config`: shows the settings of brokers, and changes them while they run. */

import type { BrokerConfigEntry } from '@stratalog/client'
import { usageError } from '../../diagnostics/command-error.ts'
import { printDone, printListing } from '../output/printer.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { type Column, leftColumn } from '../output/table.ts'
import { printWarning } from '../output/warning.ts'
import { type ClusterOptions, withClient } from './connect.ts'

interface ConfigureOptions extends ClusterOptions {
  readonly set?: Readonly<Record<string, string>>
  readonly unset?: readonly string[]
  readonly changed?: true
  readonly dryRun?: true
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

/** @param brokerId undefined selects the cluster-wide settings. */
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
