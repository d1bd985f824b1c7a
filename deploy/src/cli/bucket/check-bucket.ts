/**
 * `stratalog bucket check`: tests the cluster's bucket from every live broker, or the store at a URL from this machine.
 * The URL is never sent to a broker.
 */
import { type CheckResult, checkStore, openStore, parseBucketUrl } from '@stratalog/bucket'
import type { BucketCheck } from '@stratalog/client'
import { StratalogError } from '@stratalog/proto'
import type { Command } from 'commander'
import { usageError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import type { OutputFormat } from '../output/failure.ts'
import { printListing } from '../output/printer.ts'
import { formatDuration } from '../output/quantity.ts'
import { type Column, leftColumn, rightColumn } from '../output/table.ts'
import { withJsonError } from './error-json.ts'

/** The key below which the test objects are written. */
const CHECK_DIRECTORY = 'checks'
const OUTPUT_OPTIONS: ReadonlySet<string> = new Set(['output', 'json'])

const STORE_COLUMNS: readonly Column<CheckResult>[] = [
  leftColumn('CHECK', ({ name }) => name),
  rightColumn('TIME', ({ durationMs }) => formatDuration(durationMs)),
  leftColumn('RESULT', ({ error }) => (error === null ? 'ok' : 'failed')),
]

const BROKER_COLUMNS: readonly Column<BucketCheck>[] = [
  rightColumn('BROKER', ({ brokerId }) => brokerId),
  leftColumn('BUCKET', ({ url }) => url ?? '-'),
  leftColumn('RESULT', ({ error }) => error?.message ?? 'ok'),
]

/** Prints the results. Errors: INVALID_CONFIG; the store's error from the first check that fails. */
export async function checkBucket(url: string | undefined, options: ClusterOptions, command: Command): Promise<void> {
  if (url === undefined) return await checkFromBrokers(options)
  const unused = command.options.find(
    (option) => !OUTPUT_OPTIONS.has(option.name()) && option.attributeName() in options,
  )
  if (unused !== undefined) {
    throw usageError(`${unused.long} has no effect with a URL`, "omit the URL to test the cluster's bucket")
  }
  await checkFromThisMachine(url, options.output)
}

async function checkFromThisMachine(url: string, output: OutputFormat): Promise<void> {
  const store = openStore(parseBucketUrl(url), { retryTimeoutMs: 0 })
  const results = await checkStore(store, CHECK_DIRECTORY).finally(() => store.close())
  printListing(results, STORE_COLUMNS, output, withJsonError)
  const failed = results.find(({ error }) => error !== null)
  if (failed !== undefined) throw failed.error
}

/** An unreachable broker is listed, but does not fail the check. */
async function checkFromBrokers(options: ClusterOptions): Promise<void> {
  const checks = await withClient(options, ({ admin }) => admin.bucket.check())
  printListing(checks, BROKER_COLUMNS, options.output, withJsonError)
  for (const { brokerId, error } of checks) {
    if (error === null || error.code === 'BROKER_NOT_AVAILABLE') continue
    const message = `broker ${brokerId} cannot use the bucket: ${error.message}`
    throw new StratalogError(error.code, message, { hint: error.hint })
  }
}
