/** Groups Parquet files by their schemas, which differ where a table's columns have evolved. */
import { type Engine, queryFailed, quoteText } from '../engine.ts'

/** An element of a Parquet schema. */
export interface FileField {
  readonly name: string
  readonly id: number | null
  readonly children: readonly FileField[]
}

export interface FileGroup {
  readonly paths: readonly string[]
  readonly fields: readonly FileField[]
}

type SchemaElement = readonly [name: string, id: string | null, childCount: string | null]

/** The groups keep the order of `paths`. Errors: QUERY_FAILED if a file is missing or corrupt, or has no field ids. */
export async function groupFiles(engine: Engine, paths: readonly string[]): Promise<FileGroup[]> {
  if (paths.length === 0) return []
  const rows = await engine.rowsOutsideTransaction(`
    SELECT elements, to_json(list(file_name ORDER BY file_name)) FROM (
      SELECT file_name, to_json(list([name, field_id::VARCHAR, num_children::VARCHAR, duckdb_type] ORDER BY column_id)) AS elements
      FROM parquet_schema(${pathList(paths)}) GROUP BY file_name
    ) GROUP BY elements`)
  const order = new Map(paths.map((path, index) => [path, index]))
  const byOrder = (a: string, b: string): number => (order.get(a) ?? 0) - (order.get(b) ?? 0)
  const groups = rows.map(([elements, names]) => {
    const files = (JSON.parse(String(names)) as string[]).sort(byOrder)
    const fields = takeField((JSON.parse(String(elements)) as SchemaElement[]).values()).children
    if (fields.some(({ id }) => id === null)) throw queryFailed(`${files[0]} has columns without field ids`)
    return { paths: files, fields }
  })
  return groups.sort((a, b) => byOrder(a.paths[0]!, b.paths[0]!))
}

/** @param elements in depth-first order. */
function takeField(elements: Iterator<SchemaElement>): FileField {
  const [name, id, childCount] = elements.next().value as SchemaElement
  const children = Array.from({ length: Number(childCount) }, () => takeField(elements))
  return { name, id: id === null ? null : Number(id), children }
}

/** Returns a SQL list. DuckDB takes each path for a glob pattern. */
export function pathList(paths: readonly string[]): string {
  return `[${paths.map((path) => quoteText(path.replace(/[*?[]/g, '[$&]'))).join(', ')}]`
}
