/** Builds the startup error for a broker whose registration the cluster rejected. */
import { isStratalogError } from '@stratalog/proto'
import { StartupError } from '../runtime/startup-error.ts'

const OTHER_CLUSTER_HINT =
  'Do not delete the data directory. Check the settings controllers, join, cluster.id and data.dir, and that the disks of the ' +
  'controllers are mounted. See "The cluster was founded twice" in docs/runbook.md.'

/** Converts a rejection by the cluster to a StartupError. Returns any other error unchanged. */
export function toStartupError(error: unknown, brokerId: number): unknown {
  if (!isStratalogError(error) || error.code === 'SHUTTING_DOWN') return error
  if (error.code === 'INCONSISTENT_CLUSTER_ID') {
    const text = `broker ${brokerId} cannot join because it belongs to another cluster: ${error.code}: ${error.message}`
    return new StartupError('REGISTRATION_REFUSED', text, { cause: error, hint: OTHER_CLUSTER_HINT })
  }
  const text = `the cluster refused to register broker ${brokerId}: ${error.code}: ${error.message}`
  const advice = error.code === 'BROKER_DECOMMISSIONED' ? { hint: error.hint } : {}
  return new StartupError('REGISTRATION_REFUSED', text, { cause: error, ...advice })
}
