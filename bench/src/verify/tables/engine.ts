/** PyIceberg, DuckDB and Spark at pinned versions, each as a process that reads tables on request. */
import assert from 'node:assert/strict'
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { delimiter, dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { S3_TEST_ENV } from '@stratalog/bucket/testing'
import { sparkEnvironment } from '../kafka-compat/engines/spark.ts'
import { installJars } from '../kafka-compat/kafka-jars.ts'
import { installPythonPackage } from '../kafka-compat/python-packages.ts'
import type { Row } from './rows.ts'

export const ENGINE_NAMES = ['pyiceberg', 'duckdb', 'spark'] as const
export type EngineName = (typeof ENGINE_NAMES)[number]

/** The address of a REST catalog, and the credentials for it. */
export interface Catalog {
  readonly uri: string
  readonly credentials?: { readonly scheme: 'oauth2' | 'basic'; readonly user: string; readonly password: string }
}

export type TableSource = { readonly catalog: Catalog; readonly table: string } | { readonly path: string }
export type Query = TableSource & { readonly where?: string; readonly snapshotId?: string }

export interface EngineOptions {
  /** Default: none, for tables in directories. */
  readonly s3Endpoint?: string
  /** For temporary files. It is also the warehouse of Spark's Hadoop catalog `lake`. */
  readonly directory: string
}

const PYARROW = 'pyarrow==27.0.0'
const PYICEBERG = ['pyiceberg==0.12.0', PYARROW]
const DUCKDB = ['duckdb', 'duckdb-extension-iceberg', 'duckdb-extension-avro', 'duckdb-extension-httpfs']
const DUCKDB_VERSION = '1.5.5'
const SPARK_VERSION = '4.1.4'
/** Iceberg supports no later Spark, and this one fails or hangs on Java 25. The default is Debian's directory. */
const SPARK_JAVA_HOME =
  process.env['SPARK_JAVA_HOME'] ?? `/usr/lib/jvm/java-17-openjdk-${process.arch.replace('x64', 'amd64')}`
const ICEBERG_VERSION = '1.12.0'
const ICEBERG_JARS = ['iceberg-spark-runtime-4.1_2.13', 'iceberg-aws-bundle']
/** That of Spark's own Hadoop. */
const HADOOP_VERSION = '3.4.2'
const PROGRAMS = fileURLToPath(new URL('../../../programs/tables/', import.meta.url))
const REQUEST_TIMEOUT_MS = 600_000
const ERROR_TAIL_CHARACTERS = 3000
const RESPONSE_PREFIX = 'response '

export class Engine implements AsyncDisposable {
  readonly name: EngineName
  readonly #child: ChildProcessWithoutNullStreams
  readonly #closed: Promise<unknown>
  readonly #lines: AsyncIterator<string>
  #errorOutput = ''

  private constructor(name: EngineName, child: ChildProcessWithoutNullStreams) {
    this.name = name
    this.#child = child
    this.#closed = once(child, 'close')
    this.#lines = createInterface(child.stdout)[Symbol.asyncIterator]()
    child.stdin.on('error', () => {})
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#errorOutput = (this.#errorOutput + text).slice(-ERROR_TAIL_CHARACTERS)
    })
  }

  /** Installs the engine if necessary. Its process ends when its standard input closes. */
  static async start(name: EngineName, engineOptions: EngineOptions): Promise<Engine> {
    const { s3Endpoint = 'http://127.0.0.1', directory } = engineOptions
    const { args, env } = await install(name, engineOptions)
    const s3 = { ...S3_TEST_ENV, AWS_ENDPOINT_URL_S3: s3Endpoint, AWS_REGION: 'us-east-1' }
    const options = { cwd: directory, env: { ...process.env, ...s3, ...env } }
    return new Engine(name, spawn('python3', ['-B', join(PROGRAMS, `${name}_engine.py`), ...args], options))
  }

  read(query: Query): Promise<Row[]> {
    return this.#request({ read: query })
  }

  async listTables(catalog: Catalog): Promise<string[]> {
    return (await this.#request<string>({ list: catalog })).sort()
  }

  /** Only for Spark. */
  sql(statement: string): Promise<Row[]> {
    return this.#request({ sql: statement })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.stdin.end()
    await this.#closed
  }

  async #request<Item>(request: object): Promise<Item[]> {
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), REQUEST_TIMEOUT_MS)
    this.#child.stdin.write(`${JSON.stringify(request)}\n`)
    let line = await this.#lines.next()
    while (!line.done && !line.value.startsWith(RESPONSE_PREFIX)) line = await this.#lines.next()
    clearTimeout(timer)
    if (line.done) throw new Error(`${this.name} has exited or timed out:\n${this.#errorOutput}`)
    const { result, error } = JSON.parse(line.value.slice(RESPONSE_PREFIX.length)) as { result: Item[]; error?: string }
    if (error !== undefined) throw new Error(error)
    return result
  }
}

async function install(
  name: EngineName,
  { directory }: EngineOptions,
): Promise<{ args: string[]; env: Record<string, string> }> {
  if (name !== 'spark') {
    const duckdb = [...DUCKDB.map((each) => `${each}==${DUCKDB_VERSION}`), PYARROW]
    return { args: [], env: { PYTHONPATH: await installPythonPackage(...(name === 'duckdb' ? duckdb : PYICEBERG)) } }
  }
  assert.ok(existsSync(SPARK_JAVA_HOME), `Spark ${SPARK_VERSION} needs Java 17: set SPARK_JAVA_HOME to its directory`)
  const env = await sparkEnvironment(directory, `pyspark==${SPARK_VERSION}`)
  const iceberg = ICEBERG_JARS.map((id) => `org.apache.iceberg:${id}:${ICEBERG_VERSION}`)
  const jars = [
    ...(await listJars(await installJars(`iceberg-spark-${ICEBERG_VERSION}`, iceberg))),
    ...(await listJars(
      await installJars(`hadoop-aws-${HADOOP_VERSION}`, [`org.apache.hadoop:hadoop-aws:${HADOOP_VERSION}`]),
    )),
  ]
  const pythonPath = [env['PYTHONPATH'], await installPythonPackage(PYARROW)].join(delimiter)
  return {
    args: [jars.join(delimiter), directory],
    env: { ...env, PYTHONPATH: pythonPath, JAVA_HOME: SPARK_JAVA_HOME },
  }
}

/** Omits the logging libraries and Scala's, which Spark has in other versions. */
async function listJars(classPath: string): Promise<string[]> {
  const directory = dirname(classPath)
  return (await readdir(directory))
    .filter((name) => !/log4j|slf4j|scala-library/.test(name))
    .map((name) => join(directory, name))
}
