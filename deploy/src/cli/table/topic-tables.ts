/** What the subcommands of `stratalog topic` report about a topic's table. */
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { type AdminClient, delay, isStratalogError, StratalogError, type TableInfo } from '@stratalog/client'
import { shellQuote } from '@stratalog/proto/terminal-text'
import { fallbackOnClusterError } from '../../diagnostics/command-error.ts'
import type { LocalOptions, OutputFormat } from '../output/printer.ts'
import { printWarning } from '../output/warning.ts'
import { START_WRITER_HINT } from './next-steps.ts'

export const TABLE_LOCATION = 'table.location'

/** The options with which a command sets topic configs. */
interface ConfigOptions extends LocalOptions<'dryRun'> {
  readonly config?: Readonly<Record<string, string>>
}

/** A running writer learns of a new table with its next heartbeat, which it sends every 2 s. */
const WRITER_WAIT_MS = 2500
const POLL_INTERVAL_MS = 250

/** Returns the tables of these topics. They only supplement a command's result, so a failure yields none. */
export async function findTables(admin: AdminClient, topics: readonly string[]): Promise<readonly TableInfo[]> {
  return await admin.tables.list({ topics }).catch(fallbackOnClusterError([]))
}

/** Awaits a change of configs. If the broker rejects a relative location, the error's hint has the absolute path. */
export async function withLocationHint<Result>({ config }: ConfigOptions, change: Promise<Result>): Promise<Result> {
  try {
    return await change
  } catch (error) {
    if (!isStratalogError(error, 'INVALID_CONFIG') || error.metadata['key'] !== TABLE_LOCATION) throw error
    const path = absolutePathOf(config?.[TABLE_LOCATION]?.trim() ?? '')
    if (path === null) throw error
    const hint = `Use --set ${TABLE_LOCATION}=${shellQuote(path)}, if the brokers and the writer can reach that directory.`
    throw new StratalogError(error.code, error.message, { cause: error, hint, metadata: error.metadata })
  }
}

/** Warns if the command has set a location and no writer takes the table. With JSON output it does not wait for one. */
export async function warnIfNoWriter(admin: AdminClient, topic: string, options: ConfigOptions): Promise<void> {
  if (!options.config?.[TABLE_LOCATION] || options.dryRun || options.output !== 'table') return
  const deadlineMs = performance.now() + WRITER_WAIT_MS
  for (let isLast = false; !isLast; await delay(POLL_INTERVAL_MS)) {
    isLast = performance.now() >= deadlineMs
    const [table] = await findTables(admin, [topic])
    if (table?.writerName !== null) return
  }
  const message = `the table of ${topic} gets no rows until a writer runs`
  printWarning({ code: 'NO_TABLE_WRITER', message, hint: START_WRITER_HINT }, options.output)
}

/** Warns if a change of the mode or the envelope has stopped the topic's table. */
export async function warnIfMismatched(
  admin: AdminClient,
  topic: string,
  changedKeys: readonly string[],
  output: OutputFormat,
): Promise<void> {
  if (!changedKeys.includes('table.mode') && !changedKeys.includes('table.envelope')) return
  const [table] = await findTables(admin, [topic])
  if (table?.error?.code !== 'TABLE_MISMATCH') return
  printWarning(table.error, output)
}

/** Returns null unless the location is a relative path, or one in the user's home directory. */
function absolutePathOf(location: string): string | null {
  if (/^~([\\/]|$)/.test(location)) return join(homedir(), location.slice(1))
  return /^($|[~\\/]|[a-z][a-z0-9+.-]*:)/i.test(location) ? null : resolve(location)
}
