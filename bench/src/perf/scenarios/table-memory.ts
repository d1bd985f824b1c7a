/** The scenario `table-memory`, for Stratalog only: the table writer's peak memory in backfills of two sizes. */
import { join } from 'node:path'
import { createClient } from '@stratalog/client'
import { z } from 'zod'
import { stratalogCluster } from '../systems/stratalog-system.ts'
import { createPageViewTopic, TOPIC, writeHistory } from '../tables/page-views.ts'
import { TableReader } from '../tables/table-reader.ts'
import { backfillFigures, runBackfill } from '../tables/writer-process.ts'
import { defineScenario, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  /** Of the smaller backfill. */
  recordCount: positiveInteger,
  threadCount: positiveInteger,
})

const CASES = [
  { cell: 'N records', factor: 1 },
  { cell: '10 N records', factor: 10 },
]

export const tableMemoryScenario = defineScenario(parametersSchema, ({ recordCount, threadCount }, context) =>
  runEachContender(context, async ({ system, directory }) => {
    const { bootstrap } = stratalogCluster(system)
    await using client = createClient({ bootstrap })
    using reader = await TableReader.start()
    await createPageViewTopic(system)
    const samples: ContenderSample[] = []
    let writtenCount = 0
    for (const { cell, factor } of CASES) {
      const rowCount = factor * Math.ceil(recordCount * context.scale)
      const location = join(directory, `table-${factor}`)
      context.onProgress(`  ${cell}: writing the topic`)
      await writeHistory(client, writtenCount, rowCount)
      writtenCount = rowCount
      await client.admin.alterTopicConfig(TOPIC, { set: { 'table.location': location } })
      context.onProgress(`  ${cell}: backfill`)
      const backfill = await runBackfill({ bootstrap, threadCount, nodeFlags: context.nodeFlags })
      await reader.verifyPageViews(location, rowCount)
      const figures = backfillFigures({ ...backfill, peakRssBytes: backfill.peakRssBytesAtExit }, rowCount)
      samples.push({ cell, figures: { ...figures, tableCommits: backfill.commitCount } })
    }
    return samples
  }),
)
