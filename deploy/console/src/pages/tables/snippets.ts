/** Builds the queries with which engines read a table through the catalog. Topic names contain no quotes. */

/** The table's name in SQL. It is always quoted, because a topic may be named like a keyword. */
export function sqlName(topic: string): string {
  return `"${topic}"`
}

/** @param needsLogin adds placeholders for a user name and password. */
export function duckDbSnippet(topic: string, catalogUrl: string, needsLogin: boolean): string {
  const authentication = needsLogin ? "client_id 'USER', client_secret 'PASSWORD'" : "authorization_type 'none'"
  return [
    `attach '' as log (type iceberg, endpoint '${catalogUrl}', ${authentication}, access_delegation_mode 'none');`,
    `select * from log.topics.${sqlName(topic)} limit 10;`,
  ].join('\n')
}

export function pyIcebergSnippet(topic: string, catalogUrl: string, needsLogin: boolean): string {
  const authentication = needsLogin ? ', credential="USER:PASSWORD"' : ''
  return [
    'from pyiceberg.catalog import load_catalog',
    `catalog = load_catalog("log", type="rest", uri="${catalogUrl}"${authentication})`,
    `print(catalog.load_table(("topics", "${topic}")).scan(limit=10).to_arrow())`,
  ].join('\n')
}
