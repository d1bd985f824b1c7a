/**
 * `stratalog broker`: runs a broker until it receives a signal. Prints one line on standard output when ready, and logs
 * to standard error.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import {
  Broker,
  type BrokerConfig,
  budgetScaleOf,
  installFailStop,
  loadConfig,
  renderEffectiveConfig,
} from '@stratalog/broker'
import { isStratalogError } from '@stratalog/proto'
import { CommandError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import { parentExited, sendToParent } from '../cluster/broker-messages.ts'
import { ignoreOutputErrors } from '../output/closed-output.ts'
import { describeFailure, type OutputFormat } from '../output/failure.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { type ConfigOptions, configInputs } from './config-inputs.ts'
import { dropPages } from './drop-pages.ts'
import { tuneHeapForBroker } from './heap-tuning.ts'
import { releaseMemoryWhenIdle } from './idle-memory.ts'
import { syncFileSystem } from './sync-file-system.ts'
import { applyServingFlags, setOptimizingCompilerEnabled } from './v8-flags.ts'

/** Command-line options. Other settings come from the environment, the configuration file and the defaults. */
export interface BrokerOptions extends ConfigOptions {
  readonly printConfig?: true
  readonly output: OutputFormat
}

/** The built web console. The path is the same in a checkout and in the published package. */
const CONSOLE_DIRECTORY = fileURLToPath(new URL('../../../console/dist', import.meta.url))

/** Printed by `--print-config`, which cannot show the dynamic settings that a broker receives from its cluster. */
const DYNAMIC_SETTINGS_NOTE =
  '# Values that were set while brokers ran precede these: `stratalog broker config ID` shows those in force.'

/**
 * Runs until a signal. Errors: StartupError with its own exit status; BROKER_DECOMMISSIONED when the cluster removes
 * the broker.
 */
export async function runBroker(options: BrokerOptions): Promise<void> {
  try {
    await serve(options)
  } catch (error) {
    sendToParent({ kind: 'failed', failure: describeFailure(error) })
    throw error
  } finally {
    // An open channel to the parent would keep this process alive.
    if (process.connected) process.disconnect()
  }
}

async function serve(options: BrokerOptions): Promise<void> {
  const config = loadConfig(configInputs(options))
  if (options.printConfig === true) {
    writeOutput(`${renderEffectiveConfig(config)}\n${DYNAMIC_SETTINGS_NOTE}\n`)
    return
  }
  ignoreOutputErrors()
  tuneHeapForBroker(budgetScaleOf(config.memoryLimitBytes ?? null))
  // A broker starts with V8's JIT compilers off (v8-flags.ts). Turn them on now if there is data to recover.
  if (existsSync(join(config.settings['data.dir'], 'topics'))) {
    applyServingFlags()
    setOptimizingCompilerEnabled(true)
  }
  const shutdown = new ShutdownSignal()
  const stopping = new AbortController()
  const stopped = Promise.race([shutdown.received, parentExited()]).then(() => stopping.abort())
  const broker = await start(config, stopping.signal)
  if (broker === null) return
  installFailStop(broker.logger)
  const { host, port } = broker.address
  const brokerId = config.settings['broker.id']
  const dataDir = config.settings['data.dir']
  writeOutput(
    options.output === 'table'
      ? `broker ${brokerId} serves at ${host}:${port}, data in ${dataDir}\n`
      : `${JSON.stringify({ event: 'ready', brokerId, address: `${host}:${port}`, dataDir, pid: process.pid })}\n`,
  )
  sendToParent({ kind: 'ready', brokerId, host, port })
  applyServingFlags()
  releaseMemoryWhenIdle((pauseMsMax) => {
    broker.releaseCaches()
    broker.announcePause(pauseMsMax)
  })
  // SIGHUP reloads certificates. If a terminal is attached, ShutdownSignal also treats it as a request to stop.
  process.on('SIGHUP', () => void broker.reloadCertificates())
  const removal = await Promise.race([stopped.then(() => null), broker.removed])
  await broker.stop()
  if (removal !== null)
    throw new CommandError('BROKER_DECOMMISSIONED', removal.message, removal.hint, EXIT_STATUS.config)
}

/** @returns null if the broker was stopped while waiting for the other brokers. */
async function start(config: BrokerConfig, signal: AbortSignal): Promise<Broker | null> {
  try {
    return await Broker.start(config, { signal, syncFileSystem, dropPages, consoleDirectory: CONSOLE_DIRECTORY })
  } catch (error) {
    if (signal.aborted && isStratalogError(error, 'SHUTTING_DOWN')) return null
    throw error
  }
}
