/**
 * The scenario `table-throughput`, for Stratalog only. The table writer and Iceberg's sink for Kafka Connect write the
 * same backlog of one topic to a table each, one after the other. DuckDB must find the same rows in both.
 */
import { deepStrictEqual } from 'node:assert'
import { join } from 'node:path'
import { createClient } from '@stratalog/client'
import { summarizeTable } from '@stratalog/iceberg'
import { z } from 'zod'
import { stratalogCluster } from '../systems/stratalog-system.ts'
import { CONTROL_TOPIC } from '../tables/connect-settings.ts'
import { ConnectSink } from '../tables/connect-sink.ts'
import { createPageViewTopic, writeHistory } from '../tables/page-views.ts'
import { TableDirectory } from '../tables/table-directory.ts'
import { TableReader } from '../tables/table-reader.ts'
import { backfillFigures, runBackfill } from '../tables/writer-process.ts'
import { defineScenario, positiveInteger } from './scenario.ts'
import { type ContenderSample, flushPageCache, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  /** Records that both tables get before the measurement. */
  warmUpCount: positiveInteger,
  recordCount: positiveInteger,
  /** The writer's threads, and the sink's tasks. */
  threadCount: positiveInteger,
})

export const tableThroughputScenario = defineScenario(parametersSchema, (parameters, context) =>
  runEachContender(context, async ({ system, directory, round }) => {
    const { bootstrap } = stratalogCluster(system)
    const { threadCount } = parameters
    const warmUpCount = Math.ceil(parameters.warmUpCount * context.scale)
    const recordCount = Math.ceil(parameters.recordCount * context.scale)
    const rowCount = warmUpCount + recordCount
    const writer = { bootstrap, threadCount, nodeFlags: context.nodeFlags }
    await using client = createClient({ bootstrap })
    await using table = new TableDirectory(join(directory, 'table'))
    await using sink = new ConnectSink({ bootstrap, taskCount: threadCount, directory: join(directory, 'connect') })
    await createPageViewTopic(system, { 'table.location': table.location })
    await system.createTopic({ name: CONTROL_TOPIC, partitionCount: 1 })

    context.onProgress('  warm-up')
    await writeHistory(client, 0, warmUpCount)
    await runBackfill(writer)
    await sink.start((await table.head()).metadata)
    await sink.pauseAt(warmUpCount)
    context.onProgress('  writing the backlog')
    await writeHistory(client, warmUpCount, rowCount)
    await flushPageCache()

    const cases = [
      { cell: 'table writer', table, measure: () => runBackfill(writer) },
      { cell: 'Kafka Connect sink', table: sink.table, measure: () => sink.finishAt(rowCount) },
    ]
    const samples: ContenderSample[] = []
    for (const { cell, table, measure } of round % 2 === 1 ? cases : cases.toReversed()) {
      context.onProgress(`  ${cell}`)
      const figures = backfillFigures(await measure(), recordCount)
      const tableBytesPerRow = summarizeTable(await table.head()).sizeBytes / rowCount
      samples.push({ cell, figures: { ...figures, tableBytesPerRow } })
      await flushPageCache()
    }

    context.onProgress('  verification with DuckDB')
    using reader = await TableReader.start()
    for (const each of cases) await reader.verifyPageViews(each.table.location, rowCount)
    deepStrictEqual(await reader.fingerprint(table.location), await reader.fingerprint(sink.table.location))
    return samples
  }),
)
