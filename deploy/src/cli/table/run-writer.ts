/** `stratalog table run`: keeps tables current until it receives a signal. */
import { runTableWriter } from '@stratalog/consumer'
import { CommandError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { ignoreOutputErrors } from '../output/closed-output.ts'
import { formatNameList } from '../output/waiting.ts'
import { printWarning } from '../output/warning.ts'
import { type RegistryFlags, resolveSchemaRegistry } from '../schema/registry-options.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { type CatalogFlags, resolveCatalog } from './catalog-options.ts'
import { ADD_TABLE_HINT } from './next-steps.ts'
import { WriterLog } from './writer-log.ts'

interface RunOptions extends ClusterOptions<'once' | 'quiet'>, RegistryFlags, CatalogFlags {
  readonly name?: string
  readonly parallel?: number
}

const NO_TABLES = {
  code: 'NO_TABLES',
  message: 'no topic that this user may read has a table',
  hint: ADD_TABLE_HINT,
} as const

export async function runWriter(topics: readonly string[], options: RunOptions): Promise<void> {
  const { once = false, name, parallel: parallelism, quiet = false, output } = options
  const schemaRegistry = resolveSchemaRegistry(options) ?? undefined
  const log = new WriterLog(output, quiet)
  ignoreOutputErrors()
  using shutdown = new ShutdownSignal()
  await withClient(options, async (client) => {
    const { signal } = shutdown
    if (!once) log.printStart()
    await runTableWriter(client, {
      topics,
      name,
      parallelism,
      once,
      // The log collects the diverged tables, together with other losses.
      onIncomplete: 'ignore',
      schemaRegistry,
      catalog: resolveCatalog(options),
      signal,
      onEvent: (event) => log.print(event),
    })
  })
  if (once && !log.hasStartedTable) printWarning(NO_TABLES, output)
  if (!once || log.incompleteTopics.size === 0) return
  const message = `the rows of ${formatNameList([...log.incompleteTopics])} are committed, but may be wrong or incomplete`
  throw new CommandError('INCOMPLETE', message, 'see the warnings above')
}
