/** The schema chains with PyIceberg and DuckDB reading the tables, and with each format's own library. Needs Python. */
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { parseVerbatim } from '@stratalog/proto/exact-json'
import { TemporaryDirectory, testSeedRange } from '@stratalog/test-support'
import { installPythonPackage } from '../kafka-compat/python-packages.ts'
import { outputOf } from '../kafka-compat/run-process.ts'
import { Engine } from '../tables/engine.ts'
import { checkChains, type OutsideReader, type Row } from './check-chains.ts'

const REFERENCE = fileURLToPath(new URL('../../../programs/tables/latest_values.py', import.meta.url))
const SEEDS_PER_BROKER = 10

/** fastavro and Google's protobuf read every record with the latest version. */
async function referenceReader(): Promise<OutsideReader> {
  const env = { PYTHONPATH: await installPythonPackage('fastavro==1.14.0', 'protobuf==6.33.1') }
  const read: OutsideReader['read'] = async ({ chain: { format, versions }, schemas, records }) => {
    if (format !== 'AVRO' && format !== 'PROTOBUF') return null
    const input = JSON.stringify({
      format,
      message: versions[0]!.name,
      schemas: schemas.map(({ text, schema }) => schema.parsed.serializedText?.() ?? text),
      records: records.map(({ version, bytes }) => [version, bytes.toString('base64')]),
    })
    return parseVerbatim(await outputOf(['python3', '-B', REFERENCE], { env, input })) as Row[]
  }
  return { name: "the format's library", view: 'latest', read }
}

test("other engines, and each format's own library, find the same values after random schema changes", async (t) => {
  using directory = new TemporaryDirectory()
  await using pyiceberg = await Engine.start('pyiceberg', { directory: directory.path })
  await using duckdb = await Engine.start('duckdb', { directory: directory.path })
  const readers = [pyiceberg, duckdb].map((engine): OutsideReader => {
    const view = engine === pyiceberg ? 'pyiceberg' : 'columns'
    return { name: engine.name, view, read: ({ tablePath }) => engine.read({ path: tablePath }) }
  })
  readers.push(await referenceReader())
  for (const seeds = [...testSeedRange(SEEDS_PER_BROKER)]; seeds.length > 0;) {
    const some = seeds.splice(0, SEEDS_PER_BROKER)
    await t.test(`seeds ${some[0]} to ${some.at(-1)}`, () => checkChains(directory.path, some, readers))
  }
})
