/** `stratalog bucket check URL`: tests an object store from this machine. The URL is never sent to a broker. */
import { type CheckResult, checkStore, openStore, parseBucketUrl } from '@stratalog/bucket'
import type { OutputFormat } from '../output/failure.ts'
import { printListing } from '../output/printer.ts'
import { formatDuration } from '../output/quantity.ts'
import { type Column, leftColumn, rightColumn } from '../output/table.ts'

/** The key below which the test objects are written. */
const CHECK_DIRECTORY = 'checks'

const COLUMNS: readonly Column<CheckResult>[] = [
  leftColumn('CHECK', ({ name }) => name),
  rightColumn('TIME', ({ durationMs }) => formatDuration(durationMs)),
  leftColumn('RESULT', ({ error }) => (error === null ? 'ok' : 'failed')),
]

/** Prints the result of each check. Errors: INVALID_CONFIG; the store's error from the check that fails. */
export async function checkBucket(url: string, { output }: { readonly output: OutputFormat }): Promise<void> {
  const store = openStore(parseBucketUrl(url), { retryTimeoutMs: 0 })
  const results = await checkStore(store, CHECK_DIRECTORY).finally(() => store.close())
  printListing(results, COLUMNS, output, ({ name, durationMs, error }) => ({
    name,
    durationMs,
    error: error === null ? null : { code: error.code, message: error.message, hint: error.hint },
  }))
  const failed = results.find(({ error }) => error !== null)
  if (failed !== undefined) throw failed.error
}
