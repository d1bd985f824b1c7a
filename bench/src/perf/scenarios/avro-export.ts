/**
 * The scenario `avro-export`, for Stratalog only. A topic of Avro records is exported to Parquet by a replay, and by a
 * Python consumer. DuckDB must find the same rows in all outputs, and the exact totals of what was written.
 */
import { deepStrictEqual } from 'node:assert'
import { delimiter, join } from 'node:path'
import { createClient } from '@stratalog/client'
import { clusterSource, replay } from '@stratalog/consumer'
import { z } from 'zod'
import { installPythonPackage } from '../../verify/kafka-compat/python-packages.ts'
import { outputOf } from '../../verify/kafka-compat/run-process.ts'
import { type Measurement, Meter } from '../load/meter.ts'
import { writeOrders } from '../replay/avro-orders.ts'
import { stratalogCluster } from '../systems/stratalog-system.ts'
import { defineScenario, MILLION, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  recordCount: positiveInteger,
  partitionCount: positiveInteger.default(4),
  /** The thread counts with which to replay. */
  threads: z.array(positiveInteger).default([1]),
})

type Times = Pick<Measurement, 'seconds' | 'cpuSeconds'>

const TOPIC = 'orders'
const PYTHON_PACKAGES = ['confluent-kafka==2.16.2', 'fastavro==1.14.0', 'pyarrow==27.0.0', 'duckdb==2.0.1']
const DRIVERS_DIRECTORY = join(import.meta.dirname, '../../../drivers')
const PYTHON_TIMEOUT_MS = 1_800_000

export const avroExportScenario = defineScenario(parametersSchema, async (parameters, context) => {
  const runDriver = await preparePython()
  return await runEachContender(context, async ({ system, directory, round }) => {
    const { bootstrap } = stratalogCluster(system)
    const recordCount = Math.ceil(parameters.recordCount * context.scale)
    await system.createTopic({ name: TOPIC, partitionCount: parameters.partitionCount })
    await using client = createClient({ bootstrap })
    const totals = await writeOrders(client, TOPIC, recordCount)
    const pythonFile = join(directory, 'python.parquet')
    const directoryOf = (threadCount: number): string => join(directory, `replay-${threadCount}`)
    const cases: [string, () => Promise<Times>][] = [
      ...parameters.threads.map((count): [string, () => Promise<Times>] => [
        `replay x${count}`,
        () => measureReplay(bootstrap, directoryOf(count), count),
      ]),
      ['Python consumer', async () => (await runDriver('avro_export.py', bootstrap, TOPIC, pythonFile)) as Times],
    ]
    const samples: ContenderSample[] = []
    for (const [cell, measure] of round % 2 === 1 ? cases : cases.toReversed()) {
      context.onProgress(`  ${cell}`)
      const { seconds, cpuSeconds } = await measure()
      const readCpuSecondsPerMillion = cpuSeconds / (recordCount / MILLION)
      samples.push({ cell, figures: { readRecordsPerSecond: recordCount / seconds, readCpuSecondsPerMillion } })
    }
    context.onProgress('  verification with DuckDB')
    const patterns = parameters.threads.map((count) => join(directoryOf(count), 'topic=*/part=*/*.parquet'))
    const expected = Object.fromEntries(Object.entries(totals).map(([name, total]) => [name, String(total)]))
    deepStrictEqual(await runDriver('avro_export_check.py', pythonFile, ...patterns), expected)
    return samples
  })
})

/** Installs the packages, and returns a function that runs a driver and parses its output. */
async function preparePython(): Promise<(driver: string, ...args: string[]) => Promise<unknown>> {
  const directories: string[] = []
  for (const requirement of PYTHON_PACKAGES) directories.push(await installPythonPackage(requirement))
  const options = { env: { PYTHONPATH: directories.join(delimiter) }, timeoutMs: PYTHON_TIMEOUT_MS }
  return async (driver, ...args) =>
    JSON.parse(await outputOf(['python3', join(DRIVERS_DIRECTORY, driver), ...args], options))
}

async function measureReplay(bootstrap: string, dir: string, parallelism: number): Promise<Times> {
  const meter = new Meter()
  await using client = createClient({ bootstrap })
  const sink = { kind: 'files', dir, format: 'parquet', compression: 'zstd' } as const
  await replay({ source: clusterSource(client), plan: { topics: [TOPIC] }, sink, parallelism })
  return meter.read()
}
