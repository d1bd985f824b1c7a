/** The table writer that `dev` and `demo` run beside their brokers. It prints only warnings. */
import { createClient } from '@stratalog/client'
import { runTableWriter, type TableEvent } from '@stratalog/consumer'
import { asStratalogError } from '@stratalog/proto'
import type { OutputFormat } from '../output/printer.ts'
import { resolveCatalog } from './catalog-options.ts'
import { WriterLog } from './writer-log.ts'

/** Runs until it is disposed of. */
export function startLocalWriter(bootstrap: string, output: OutputFormat): AsyncDisposable {
  const controller = new AbortController()
  const client = createClient({ bootstrap, clientId: 'stratalog-table-writer' })
  const log = new WriterLog(output, true)
  // Heartbeats fail while brokers restart, which the cluster's supervisor reports.
  const onEvent = (event: TableEvent): void => void (event.topic !== null && log.print(event))
  const running = runTableWriter(client, {
    name: 'dev',
    parallelism: 1,
    catalog: resolveCatalog({}),
    onEvent,
    signal: controller.signal,
  }).catch((error: unknown) => log.print({ type: 'failed', topic: null, error: asStratalogError(error) }))
  return {
    async [Symbol.asyncDispose]() {
      controller.abort()
      await running
      await client.close()
    },
  }
}
