/** A table writer: it learns from the brokers which tables it owns, and keeps those current. */
import { type Client, delay, throwIfAborted } from '@stratalog/client'
import { asStratalogError, StratalogError } from '@stratalog/proto'
import type { TableEvent } from './table-events.ts'
import type { TableJobs } from './table-jobs.ts'
import { checkWriterOptions, type TableWriterOptions, type WriterSettings } from './writer-options.ts'

const HEARTBEAT_INTERVAL_MS = 2000
const LEAVE_TIMEOUT_MS = 1000

/**
 * Keeps the Iceberg tables of topics current until the signal aborts. Failures are reported as events, and retried.
 *
 * Errors: INVALID_CONFIG; UNSUPPORTED_FORMAT if an optional package is missing; a permanent error of the first request,
 * such as GROUP_AUTHORIZATION_FAILED. With `once`, also CANCELLED, the first error of any table, and TABLE_MISMATCH
 * for a diverged one.
 */
export async function runTableWriter(client: Client, options: TableWriterOptions = {}): Promise<void> {
  const settings = checkWriterOptions(options)
  await (settings.once ? runOnce(client, settings) : runUntilAborted(client, settings))
}

/** The code that writes tables is loaded only once there is a table. */
async function openJobs(client: Client, settings: WriterSettings): Promise<TableJobs> {
  return await (await import('./table-jobs.ts')).TableJobs.open(client, settings)
}

async function runOnce(client: Client, settings: WriterSettings): Promise<void> {
  const { name: writerName, topics, signal } = settings
  const { tables, rejected } = await client.admin.tables.heartbeat({ writerName, topics }, { signal })
  await leave(client, writerName)
  if (rejected[0] !== undefined) throw rejected[0].error
  if (tables.length === 0) return
  const divergences: (TableEvent & { readonly type: 'diverged' })[] = []
  const onEvent = (event: TableEvent): void => {
    if (event.type === 'diverged') divergences.push(event)
    settings.onEvent(event)
  }
  await using jobs = await openJobs(client, { ...settings, onEvent })
  await jobs.runOnce(tables, signal)
  throwIfAborted(signal)
  if (divergences[0] === undefined || settings.onIncomplete === 'ignore') return
  const { topic, reason } = divergences[0]
  const hint = "Repair it with `stratalog table resync`, or accept its rows with onIncomplete: 'ignore'."
  throw new StratalogError('TABLE_MISMATCH', `the table of ${topic} has diverged: ${reason}`, { topic, hint })
}

async function runUntilAborted(client: Client, settings: WriterSettings): Promise<void> {
  const { name: writerName, topics, onEvent, signal } = settings
  let jobs: TableJobs | null = null
  /** The messages of the last heartbeat's errors, by topic, so that each is reported once. */
  let reported = new Map<string | null, string>()
  const report = (failures: readonly { readonly topic: string | null; readonly error: StratalogError }[]): void => {
    for (const { topic, error } of failures) {
      if (reported.get(topic) !== error.message) onEvent({ type: 'failed', topic, error })
    }
    reported = new Map(failures.map(({ topic, error }) => [topic, error.message]))
  }
  try {
    for (let isFirst = true; !signal?.aborted && !client.closed; isFirst = false) {
      const heartbeat = { writerName, topics, errors: jobs?.errors ?? [] }
      const result = await client.admin.tables.heartbeat(heartbeat, { signal }).catch(asStratalogError)
      if (signal?.aborted) break
      if (result instanceof Error) {
        if (isFirst && !result.retriable) throw result
        // While no broker responds, the tables stay with their writers. A rejection ends this writer's ownership.
        if (!result.retriable) jobs?.assign([])
        report([{ topic: null, error: result }])
      } else {
        report(result.rejected)
        if (result.tables.length > 0) jobs ??= await openJobs(client, settings)
        jobs?.assign(result.tables)
      }
      // The delay rejects only if the signal aborts.
      await delay(HEARTBEAT_INTERVAL_MS, signal).catch(() => {})
    }
  } finally {
    await jobs?.[Symbol.asyncDispose]()
    await leave(client, writerName)
  }
}

/** If this fails, the brokers forget the writer after its timeout. */
async function leave(client: Client, writerName: string): Promise<void> {
  await client.admin.tables.heartbeat({ writerName, isLeaving: true }, { timeoutMs: LEAVE_TIMEOUT_MS }).catch(() => {})
}
