/**
 * Three brokers that are reconfigured by restarting them. They run either in this process or as child processes. Child
 * processes take five times as long.
 */
import { join } from 'node:path'
import { DevCluster, planDevCluster } from 'stratalog'
import { startTestBroker } from 'stratalog/testing'

export interface Brokers extends AsyncDisposable {
  /** `HOST:PORT` for clients, by broker id. */
  readonly addresses: ReadonlyMap<number, string>
  /** Restarts a broker with the settings in `changes`, and resolves when it is ready. */
  restart(brokerId: number, changes: Readonly<Record<string, string>>): Promise<void>
}

export async function startProcesses(dataDir: string): Promise<Brokers> {
  const cluster = await DevCluster.start({ brokerCount: 3, dataDir, basePort: 0, settings: { 'log.level': 'info' } })
  return {
    addresses: new Map(cluster.brokers.map(({ brokerId, address }) => [brokerId, address])),
    restart: async (brokerId, changes) => {
      await cluster.broker(brokerId).stop()
      await cluster.restart(brokerId, changes)
    },
    [Symbol.asyncDispose]: () => cluster.stop(),
  }
}

export async function startInProcess(dataDir: string): Promise<Brokers> {
  const plan = await planDevCluster({ brokerCount: 3, basePort: 0, host: '127.0.0.1' })
  const started = plan.map(async ({ brokerId, settings }) => {
    const baseSettings = { 'broker.id': brokerId, ...settings }
    const options = { dataDir: join(dataDir, `broker-${brokerId}`), settings: baseSettings }
    return [brokerId, { baseSettings, options, broker: await startTestBroker(options) }] as const
  })
  const brokers = new Map(await Promise.all(started))
  return {
    addresses: new Map(Array.from(brokers, ([brokerId, { broker }]) => [brokerId, broker.bootstrap])),
    restart: async (brokerId, changes) => {
      const { baseSettings, options, broker } = brokers.get(brokerId)!
      await broker.stop()
      const settings = { ...baseSettings, listen: broker.bootstrap, ...changes }
      brokers.set(brokerId, { baseSettings, options, broker: await startTestBroker({ ...options, settings }) })
    },
    [Symbol.asyncDispose]: async () => {
      await Promise.all(Array.from(brokers.values(), ({ broker }) => broker.close()))
    },
  }
}
