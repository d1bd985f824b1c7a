/** The rows of the workload `features`: each way to use a feature, beside the tool that its user would otherwise take. */
import type { FeatureBed, Usage } from './feature-bed.ts'

type Measure = (bed: FeatureBed) => Promise<Usage>

export interface FeatureRow {
  readonly name: string
  readonly peer: string
  readonly measure: Measure
  readonly measurePeer: Measure
}

const INDEXED = { 'key.index': 'true' }
const UNCOMPRESSED = { codec: 'none' } as const
const GROUPING = 'select state, count(*), avg(price) from % group by state'
const PIPE = 'kcat into DuckDB'
const RARE_TEXT = 'ITEM-777'
const DUCKDB_FORMATS = {
  ndjson: 'json',
  csv: 'csv',
  parquet: 'parquet, compression zstd',
  arrow: 'parquet, compression uncompressed',
}

function row(name: string, measure: Measure, peer: string, measurePeer: Measure): FeatureRow {
  return { name, peer, measure, measurePeer }
}

/** @param query `%` stands for the records. */
function duckdb(query: string): Measure {
  return (bed) => bed.task('duckdb', '', query.replace('%', `read_json('${bed.valueFile}')`))
}

function copyQuery(bed: FeatureBed, format: keyof typeof DUCKDB_FORMATS): string {
  return `copy (from %) to '${bed.output}' (format ${DUCKDB_FORMATS[format]})`
}

/** The settings let kcat fetch as fast as it can, and stop soon after the end. */
function kcatReadArgs(topic: string): string[] {
  const settings = ['fetch.wait.max.ms=10', 'queued.min.messages=10000000', 'queued.max.messages.kbytes=1000000']
  return ['-Cet', topic, ...settings.map((each) => `-X${each}`)]
}

function kcatRead(...args: string[]): Measure {
  return async (bed) => bed.kcat(...kcatReadArgs(await bed.topic()), ...args)
}

/** Like {@link duckdb}, but it reads the topic too, as a user without our commands would. */
function pipedDuckdb(query: string): Measure {
  const piped = query.replace('%', "read_ndjson('/dev/stdin')")
  return async (bed) => bed.kcatInto(kcatReadArgs(await bed.topic()), 'duckdb', piped)
}

const sending =
  (serializer: string): Measure =>
  async (bed) =>
    bed.task('send', await bed.newTopic(), serializer)
const reading =
  (serializer: string, stored: string = serializer): Measure =>
  async (bed) =>
    bed.task('read', await bed.serializedTopic(stored), serializer)
const search =
  (filter: string): Measure =>
  async (bed) =>
    bed.task('search', await bed.topic(), filter)
const sql =
  (query: string): Measure =>
  async (bed) =>
    bed.cli('sql', query.replace('%', await bed.topic()))
const consume =
  (format: string): Measure =>
  async (bed) =>
    bed.cli('consume', await bed.topic(), '--format', format)
const produce =
  (...args: string[]): Measure =>
  async (bed) =>
    bed.cli('produce', await bed.newTopic(), '--file', bed.valueFile, ...args)
const redisGet: Measure = (bed) => bed.task('getFromRedis', '', '', bed.options.redisAddress)
const kafkajsSend: Measure = async (bed) => bed.task('sendWithKafkajs', await bed.newTopic())
const kafkajsRead: Measure = async (bed) => bed.task('readWithKafkajs', await bed.topic({}, UNCOMPRESSED))
const download: Measure = async (bed) => {
  const url = `http://${bed.options.address}/v1/topics/${await bed.topic()}/records.ndjson`
  return await bed.whileBusy(() => bed.run('curl', '-sSf', '--noproxy', '*', url))
}
const writeTable: Measure = async (bed) => {
  const topic = await bed.newTopic({ 'table.location': bed.output })
  await bed.kcat('-Pt', topic, '-l', bed.valueFile)
  return await bed.cli('table', 'run', topic, '--once')
}

export const FEATURE_ROWS: readonly FeatureRow[] = [
  row('key lookup', async (bed) => bed.task('get', await bed.topic(INDEXED)), 'Redis', redisGet),
  row(
    'key lookup, 1 MB zstd batches',
    async (bed) => bed.task('get', await bed.topic(INDEXED, { codec: 'zstd', batchBytes: 1e6 })),
    'Redis',
    redisGet,
  ),
  row('send JSON', sending('json'), 'KafkaJS', kafkajsSend),
  row('read JSON', async (bed) => bed.task('read', await bed.topic({}, UNCOMPRESSED), 'json'), 'KafkaJS', kafkajsRead),
  row('send JSON Schema', sending('jsonSchema'), 'Ajv', sending('ajv')),
  row('read JSON Schema', reading('jsonSchema'), 'Ajv', reading('ajv', 'jsonSchema')),
  row('send Avro', sending('avro'), 'avsc', sending('avsc')),
  row('read Avro', reading('avro'), 'avsc', reading('avsc', 'avro')),
  row('HTTP write', async (bed) => bed.task('postPages', await bed.newTopic()), 'KafkaJS', kafkajsSend),
  row('HTTP pages', async (bed) => bed.task('readPages', await bed.topic({}, UNCOMPRESSED)), 'KafkaJS', kafkajsRead),
  row(
    'HTTP pages of Avro',
    async (bed) => bed.task('readPages', await bed.serializedTopic('avro'), '&decode=json'),
    'avsc',
    reading('avsc', 'avro'),
  ),
  row('HTTP download', download, 'kcat -J', (bed) => bed.whileBusy(() => kcatRead('-J')(bed))),
  row('text search', search(RARE_TEXT), 'grep -i', (bed) =>
    bed.run('sh', '-c', 'grep -i "$0" "$1" | wc', RARE_TEXT, bed.valueFile),
  ),
  row('field search', search('price>999.8'), 'DuckDB', duckdb('from % where price > 999.8')),
  row('sql count', sql('select count(*) from %'), PIPE, pipedDuckdb('select count(*) from %')),
  row('sql group by', sql(GROUPING), PIPE, pipedDuckdb(GROUPING)),
  ...(Object.keys(DUCKDB_FORMATS) as (keyof typeof DUCKDB_FORMATS)[]).map((format) =>
    row(
      `export ${format}`,
      async (bed) => bed.cli('replay', await bed.topic(), '--out', bed.output, '--format', format),
      PIPE,
      (bed) => pipedDuckdb(copyQuery(bed, format))(bed),
    ),
  ),
  row('table run', writeTable, 'DuckDB', (bed) => duckdb(copyQuery(bed, 'parquet'))(bed)),
  row(
    'backup',
    async (bed) => bed.cli('backup', bed.output, '--topic', await bed.topic({}, UNCOMPRESSED)),
    'cp',
    (bed) => bed.run('sh', '-c', 'cp "$0" "$1" && sync "$1"', bed.valueFile, bed.output),
  ),
  row('produce lines', produce('--format', 'lines'), 'kcat', async (bed) =>
    bed.kcat('-Pt', await bed.newTopic(), '-l', bed.valueFile),
  ),
  row('produce with key field', produce('--key-field', 'id'), 'kcat -K', async (bed) =>
    bed.kcat('-Pt', await bed.newTopic(), '-K\t', '-l', bed.keyedFile),
  ),
  row('consume text', consume('text'), 'kcat', kcatRead()),
  row('consume JSON', consume('json'), 'kcat -J', kcatRead('-J')),
]
