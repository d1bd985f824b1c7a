/**
 * Writes the records of random schema chains to topics with tables, commits at random points, and checks that every way
 * of reading them gives the values that were written.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { Random } from '@stratalog/broker/simulation'
import { startTestBroker } from '@stratalog/broker/testing'
import { type Client, createClient, isStratalogError } from '@stratalog/client'
import { clusterSource, replay, runTableWriter } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { parseVerbatim } from '@stratalog/proto/exact-json'
import { parseSchema, RecordSchema, toJsonText } from '@stratalog/registry'
import { runCli } from '../chaos/recovery/cli-process.ts'
import { drawValue, type ModelValue, ValueChecker, type View } from './model-values.ts'
import { FORMATS, SchemaChain } from './schema-chain.ts'
import { schemaText } from './schema-text.ts'

export type Row = Readonly<Record<string, unknown>>

export interface ChainTopic {
  readonly name: string
  readonly chain: SchemaChain
  readonly tablePath: string
  /** Of each version; empty for plain JSON. */
  readonly schemas: { readonly id: number; readonly text: string; readonly schema: RecordSchema }[]
  /** In offset order. */
  readonly records: { readonly version: number; readonly value: ModelValue; readonly bytes: Buffer }[]
}

/** Another program that reads a topic once its table is current. */
export interface OutsideReader {
  readonly name: string
  readonly view: View
  /** Returns null if it cannot read the topic's format. */
  read(topic: ChainTopic, client: Client): Promise<readonly Row[] | null>
}

const VERSION_COUNT = 6

/** Each seed gives one chain for each format. */
export async function checkChains(
  directory: string,
  seeds: readonly number[],
  readers: readonly OutsideReader[] = [],
): Promise<void> {
  await using broker = await startTestBroker()
  await using client = createClient({ bootstrap: broker.bootstrap })
  const topics: ChainTopic[] = []
  for (const seed of seeds) {
    for (const format of FORMATS) {
      const random = new Random(seed)
      const name = `${format.toLowerCase()}_${seed}`
      const chain = new SchemaChain(format, random, VERSION_COUNT)
      topics.push({ name, chain, tablePath: join(directory, name), schemas: [], records: [] })
      await writeChain(client, topics.at(-1)!, random)
    }
  }
  const query = async (from: (topic: ChainTopic) => string, what: string, ...flags: string[]): Promise<void> => {
    const script = topics.map((topic) => `select '${topic.name}' as _topic, * from ${from(topic)} order by _offset;`)
    const rows = await linesOf(broker.bootstrap, 'sql', script.join('\n'), '--format', 'ndjson', ...flags)
    for (const topic of topics)
      checkRows(
        topic,
        rows.filter(({ _topic }) => _topic === topic.name),
        'columns',
        what,
      )
  }
  await checkConsumed(broker.bootstrap, topics)
  await query(({ name }) => name, 'sql without a table', '--no-table')
  await query(({ name }) => name, 'sql with a table and a tail')
  await runTableWriter(client, { once: true, parallelism: 1 })
  await query(({ name }) => name, 'sql with a current table')
  for (const topic of topics) await exportTopic(client, topic, [])
  await query(
    ({ tablePath }) => `read_parquet('${tablePath}-export/*/*/*.parquet', hive_partitioning = false)`,
    'an export',
  )
  for (const { name, view, read } of readers) {
    for (const topic of topics) {
      const rows = await read(topic, client)
      if (rows !== null) checkRows(topic, rows, view, name)
    }
  }
}

/** @param textFields those that the export has refused, because only some of their values are numbers. */
async function exportTopic(client: Client, topic: ChainTopic, textFields: readonly string[]): Promise<void> {
  const fields = ['*', ...textFields].map((name) => ({ name, type: name === '*' ? 'auto' : 'string' }) as const)
  const declared = textFields.length > 0 && { fields }
  const sink = { kind: 'files', dir: `${topic.tablePath}-export`, format: 'parquet', ...declared } as const
  try {
    await replay({ source: clusterSource(client), plan: { topics: [topic.name] }, sink, parallelism: 1 })
  } catch (error) {
    const field = isStratalogError(error, 'INVALID_CONFIG') ? error.metadata['field'] : undefined
    if (field === undefined || textFields.includes(field) || topic.chain.format !== 'PLAIN') throw error
    await exportTopic(client, topic, [...textFields, field])
  }
}

/** Most records have the latest version, and some come from producers that still have an earlier one. */
async function writeChain(client: Client, topic: ChainTopic, random: Random): Promise<void> {
  const { name, chain, schemas, records } = topic
  const { format, versions } = chain
  await client.admin.createTopic({ name, partitionCount: 1, configs: { 'table.location': topic.tablePath } })
  await using producer = createProducer(client)
  // A schema that another subject has registered first has a lower id than the earlier versions.
  for (const [index, type] of [...versions.entries()].toReversed()) {
    if (format === 'PLAIN' || random.chance(0.7)) continue
    const schema = schemaText(format, type, versions.slice(0, index))
    await client.schemas.register(`${name}-staging-${index}`, { schemaType: format, schema })
  }
  for (const [latest, type] of versions.entries()) {
    if (format !== 'PLAIN') {
      const source = { schemaType: format, schema: schemaText(format, type, versions.slice(0, latest)) }
      const id = await client.schemas.register(`${name}-value`, source)
      schemas.push({
        id,
        text: source.schema,
        schema: new RecordSchema(format, await parseSchema({ ...source, dependencies: [] })),
      })
    }
    for (let count = 0; count < 4; count++) {
      const version = count === 0 || random.chance(0.7) ? latest : random.below(latest + 1)
      const value = drawValue(chain, versions[version]!, random)
      const { id = 0, schema } = schemas[version] ?? {}
      const bytes = schema?.encoder(id)(parseVerbatim(value.json)) ?? Buffer.from(value.json)
      records.push({ version, value, bytes })
      await producer.send({ topic: name, value: bytes })
      if (random.chance(0.15)) await runTableWriter(client, { topics: [name], once: true, parallelism: 1 })
    }
  }
}

/** `consume` prints each record as its own version describes it. */
async function checkConsumed(bootstrap: string, topics: readonly ChainTopic[]): Promise<void> {
  const lines = await linesOf(
    bootstrap,
    'consume',
    ...topics.map(({ name }) => name),
    '--group',
    'g',
    '--format',
    'json',
  )
  for (const { name, schemas, records } of topics) {
    const found = lines.filter(({ topic }) => topic === name).map(({ value }) => value)
    const texts = found.map((value) => (typeof value === 'string' ? value : JSON.stringify(value)))
    const sameNumbers = (text: string): unknown =>
      JSON.parse(text.replace(/\.\d+Z/g, (time) => time.replace(/0*Z/, '')))
    assert.deepEqual(
      texts.map(sameNumbers),
      records.map(({ value }) => sameNumbers(value.json)),
      `consume of ${name}`,
    )
    for (const [offset, { version, bytes }] of records.entries()) {
      const decoded = schemas[version]?.schema.decode(bytes, [], 'value')
      if (decoded !== undefined) assert.equal(texts[offset], toJsonText(decoded.codec.type, decoded.value))
    }
  }
}

function checkRows(
  { name, chain, schemas, records }: ChainTopic,
  rows: readonly Row[],
  view: View,
  what: string,
): void {
  assert.equal(rows.length, records.length, `the rows of ${name} in ${what}`)
  const checker = new ValueChecker(chain)
  for (const [offset, row] of rows.toSorted((a, b) => Number(a['_offset']) - Number(b['_offset'])).entries()) {
    const { version, value } = records[offset]!
    try {
      // A version that restores an earlier schema has that schema's id, and with it its place in the subject.
      const registered = schemas.findIndex(({ id }) => id === schemas[version]!.id)
      checker.checkRecord(value, registered < 0 ? version : registered, row, view)
      if (view === 'latest' || chain.format === 'PLAIN') continue
      assert.deepEqual([row['_type'], Number(row['_schema_id'])], [chain.versions[0]!.name, schemas[version]!.id])
    } catch (cause) {
      const rowTexts = [`written with version ${version}: ${value.json}`, `read: ${JSON.stringify(row)}`]
      const context = [...rowTexts, ...schemas.map(({ text }) => text)].join('\n')
      throw new Error(`offset ${offset} of ${name} in ${what}: ${(cause as Error).message}\n${context}`)
    }
  }
}

async function linesOf(bootstrap: string, ...args: string[]): Promise<Row[]> {
  const { status, stdout, stderr } = await runCli(args, bootstrap)
  assert.equal(status, 0, stderr)
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : [parseVerbatim(line) as Row]))
}
