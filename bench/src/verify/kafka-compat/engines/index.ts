/** Checks data processing engines that are commonly used with Kafka, each against a cluster of three brokers. */
import type { Report } from '../report.ts'
import { checkConnect } from './connect.ts'
import { checkDebezium } from './debezium.ts'
import { checkMigration, checkMirrorMaker } from './mirror-maker.ts'
import { checkSpark } from './spark.ts'
import { checkTieredTopic } from './tiered-topic.ts'
import { checkTieredTransactions } from './tiered-transactions.ts'

const ENGINES: Readonly<Record<string, (report: Report) => Promise<void>>> = {
  spark: checkSpark,
  'tiered-topic': checkTieredTopic,
  'tiered-transactions': checkTieredTransactions,
  connect: checkConnect,
  debezium: checkDebezium,
  'mirror-maker': checkMirrorMaker,
  migration: checkMigration,
}

/** Runs the checks sequentially, because each needs a gigabyte of memory. A failed installation counts as a failure. */
export async function checkEngines(report: Report, isChosen: (name: string) => boolean): Promise<void> {
  for (const [name, check] of Object.entries(ENGINES)) {
    if (!isChosen(name)) continue
    try {
      await check(report)
    } catch (error) {
      report.failed(`${name} cannot be installed or started`, (error as Error).message)
    }
  }
}
