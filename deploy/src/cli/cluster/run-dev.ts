/** `stratalog dev`: runs a local cluster until it receives a signal. */

import { ignoreOutputErrors } from '../output/closed-output.ts'
import type { LocalOptions, OutputFormat } from '../output/printer.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { startLocalWriter } from '../table/local-writer.ts'
import { type BrokerEvent, DevCluster } from './dev-cluster.ts'

interface DevOptions extends LocalOptions {
  readonly brokers: number
  readonly data: string
  readonly port: number
}

export async function runDev(options: DevOptions): Promise<void> {
  ignoreOutputErrors()
  const shutdown = new ShutdownSignal()
  await using cluster = await DevCluster.start({
    brokerCount: options.brokers,
    dataDir: options.data,
    basePort: options.port,
  })
  printReady(cluster, options)
  await superviseUntilShutdown(cluster, shutdown, options.output)
}

/**
 * Restarts exited brokers and keeps tables current until a signal arrives. Errors: `BROKER_EXITED` if a broker exits
 * repeatedly.
 */
export async function superviseUntilShutdown(
  cluster: DevCluster,
  shutdown: ShutdownSignal,
  output: OutputFormat,
): Promise<void> {
  const supervised = cluster.supervise((event) => {
    // Report nothing during shutdown, because the signal that stops this process may have stopped the brokers too.
    if (!shutdown.signal.aborted) writeOutput(`${output === 'table' ? sentenceOf(event) : jsonOf(event)}\n`)
  })
  await using _tableWriter = startLocalWriter(cluster.bootstrap, output)
  await Promise.race([shutdown.received, supervised])
}

function sentenceOf(event: BrokerEvent): string {
  if (event.kind === 'ended') return `broker ${event.brokerId} ${event.how}; restarting it`
  if (event.kind === 'decommissioned') return `broker ${event.brokerId} was decommissioned and has exited`
  return `broker ${event.brokerId} is serving again at ${event.address}`
}

function jsonOf({ kind, ...details }: BrokerEvent): string {
  return JSON.stringify({ event: `broker-${kind}`, ...details })
}

function printReady(cluster: DevCluster, options: DevOptions): void {
  if (options.output !== 'table') {
    const brokers = cluster.brokers.map(({ brokerId, address, pid, dataDir, logPath }) => ({
      brokerId,
      address,
      pid,
      dataDir,
      logPath,
    }))
    writeOutput(`${JSON.stringify({ event: 'ready', bootstrap: cluster.bootstrap, brokers })}\n`)
    return
  }
  for (const { brokerId, address, dataDir, logPath } of cluster.brokers) {
    writeOutput(`broker ${brokerId} serves at ${address} (data ${dataDir}, log ${logPath})\n`)
  }
  writeOutput(`use it with: stratalog topic list --bootstrap ${cluster.bootstrap}
in a browser: http://${cluster.brokers[0]?.address}/
stop it with Ctrl-C
`)
}
