/** Configuration files of NATS servers. */

export interface NatsNode {
  readonly name: string
  readonly port: number
  /** Port for connections from the other servers; unused with a single server. */
  readonly clusterPort: number
  readonly dataDirectory: string
}

/**
 * Renders a configuration with default settings, except for addresses and syncing.
 *
 * @param isSynced whether each write is synced before it is acknowledged
 */
export function renderNatsConfig(node: NatsNode, cluster: readonly NatsNode[], isSynced: boolean): string {
  const { name, port, clusterPort, dataDirectory } = node
  const jetstream = { store_dir: dataDirectory, ...(isSynced && { sync_interval: 'always' }) }
  const routes = cluster.map((each) => `nats://127.0.0.1:${each.clusterPort}`)
  const config = {
    server_name: name,
    listen: `127.0.0.1:${port}`,
    jetstream,
    ...(cluster.length > 1 && { cluster: { name: 'bench', listen: `127.0.0.1:${clusterPort}`, routes } }),
  }
  // NATS has its own configuration format, but also accepts JSON.
  return JSON.stringify(config, null, 2)
}
