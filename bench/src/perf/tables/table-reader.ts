/** An independent reader of Iceberg tables: DuckDB in a Python process, which is installed on first use. */
import { deepStrictEqual } from 'node:assert'
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { installPythonPackage } from '../../verify/kafka-compat/python-packages.ts'

const PYTHON_PACKAGES = ['duckdb==1.5.5', 'duckdb-extension-avro==1.5.5', 'duckdb-extension-iceberg==1.5.5']
const DRIVER = join(import.meta.dirname, '../../../drivers/table_reader.py')

export class TableReader implements Disposable {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>
  readonly #lines: AsyncIterator<string>

  private constructor(pythonPath: string) {
    const env = { ...process.env, PYTHONPATH: pythonPath }
    this.#child = spawn('python3', [DRIVER], { env, stdio: ['pipe', 'pipe', 'inherit'] })
    // If the process has exited, the query fails for lack of a result.
    this.#child.stdin.on('error', () => {})
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]()
  }

  /** Resolves when DuckDB has loaded its extensions. */
  static async start(): Promise<TableReader> {
    const reader = new TableReader(await installPythonPackage(...PYTHON_PACKAGES))
    await reader.query('select 1')
    return reader
  }

  /** The query must be one line. Only one may be in flight. */
  async query<Row extends unknown[]>(sql: string): Promise<Row[]> {
    this.#child.stdin.write(`${sql}\n`)
    const line = await this.#lines.next()
    if (line.done) throw new Error(`DuckDB exited during the query: ${sql}`)
    return JSON.parse(line.value) as Row[]
  }

  /** Throws unless the table has the page views 0 to `count - 1`, each once, and all their fields in columns. */
  async verifyPageViews(location: string, count: number): Promise<void> {
    const totals = 'count(*), count(distinct id), min(id), max(id), count(_rest)'
    const found = await this.query(`select ${totals} from ${scanOf(location)}`)
    deepStrictEqual({ location, totals, found }, { location, totals, found: [[count, count, 0, count - 1, 0]] })
  }

  /** Returns the names and types of the columns, and the sum of the rows' hashes. */
  async fingerprint(location: string): Promise<unknown> {
    return {
      columns: await this.query(`select column_name, column_type from (describe from ${scanOf(location)})`),
      checksum: await this.query(`select sum(hash(whole_row))::varchar from ${scanOf(location)} as whole_row`),
    }
  }

  [Symbol.dispose](): void {
    this.#child.kill()
  }
}

/** Returns the SQL expression that reads the current version of the table in a directory. */
export function scanOf(location: string): string {
  return `iceberg_scan('${location.replaceAll("'", "''")}')`
}
