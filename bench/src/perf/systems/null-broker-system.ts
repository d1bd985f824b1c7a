/**
 * Adapts the null broker to the benchmark's system interface. The null broker acknowledges batches without storing
 * them, so that only the client is measured. Nothing can be read back.
 */
import { runLoad } from '../load/load-process.ts'
import { startNullBroker } from '../null-broker/null-broker.ts'
import type { SystemKind } from './system.ts'

/** The number of partitions in every topic. It must match the workloads that use this system. */
const PARTITION_COUNT = 6

export const nullBrokerSystem: SystemKind = {
  name: 'null-broker',
  title: "Stratalog's producer, a broker that only acknowledges",
  classes: ['no-guarantee'],
  clients: ['stratalog'],
  recipe: null,
  installation: async () => ({ kind: 'installed', version: process.version }),
  start: async ({ nodeFlags }) => {
    const broker = await startNullBroker(PARTITION_COUNT, nodeFlags)
    const pids = () => ({ 'null broker': broker.pid })
    return {
      settings: { partitions: PARTITION_COUNT },
      pids,
      createTopic: async () => {},
      runLoad: async (load, signal) => {
        if (load.kind !== 'produce' && load.kind !== 'paced-produce') return null
        return runLoad({ ...load, address: broker.address, serverPids: pids() }, nodeFlags, signal)
      },
      [Symbol.asyncDispose]: () => broker.stop(),
    }
  },
}
