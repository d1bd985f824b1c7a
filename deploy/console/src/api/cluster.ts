/** The cluster state, fetched with one request and shared by most pages. */
import type { Cluster } from '@stratalog/proto/http-api'
import { type Source, useApi } from './source.ts'

export function useCluster(): Source<Cluster> {
  return useApi('describeCluster', {})
}

/** The address of the broker that serves the console, for CLI commands; null if unknown or the CLI's default. */
export function bootstrapOf(cluster: Cluster | null): string | null {
  const broker = cluster?.brokers.find(({ brokerId }) => brokerId === cluster.brokerId)
  if (broker === undefined || broker.host === null) return null
  const address = `${broker.host.includes(':') ? `[${broker.host}]` : broker.host}:${broker.port}`
  return address === '127.0.0.1:9400' ? null : address
}
