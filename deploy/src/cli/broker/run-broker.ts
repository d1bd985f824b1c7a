/**
 * `stratalog broker`: runs a broker, or those of a host, until it receives a signal. Prints one line on standard output
 * for each when it is ready, and logs to standard error.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import {
  Broker,
  type BrokerConfig,
  type BrokerDependencies,
  budgetScaleOf,
  checkConfig,
  formatHostPort,
  installFailStop,
  loadConfig,
  renderEffectiveConfig,
  StartupError,
} from '@stratalog/broker'
import { isStratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import { CommandError } from '../../diagnostics/command-error.ts'
import { parentExited, sendToParent } from '../cluster/broker-messages.ts'
import { ProbeChannel } from '../cluster/probe-channel.ts'
import { ignoreOutputErrors } from '../output/closed-output.ts'
import { describeFailure } from '../output/failure.ts'
import type { LocalOptions, OutputFormat } from '../output/printer.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { cachedPagesOf } from './cached-pages.ts'
import { type ConfigOptions, configInputs, oneBrokerInputs } from './config-inputs.ts'
import { dropPages } from './drop-pages.ts'
import { tuneHeapForBroker } from './heap-tuning.ts'
import { planHost } from './host-plan.ts'
import { releaseMemoryWhenIdle, returnFreePagesNear } from './idle-memory.ts'
import type { HostRun } from './run-host.ts'
import { syncFileSystem } from './sync-file-system.ts'
import { applyServingFlags, setOptimizingCompilerEnabled } from './v8-flags.ts'

/** Command-line options. Other settings come from the environment, the configuration file and the defaults. */
export interface BrokerOptions extends ConfigOptions, LocalOptions<'printConfig' | 'checkConfig'> {
  /** Set by a host's supervisor. */
  readonly process?: 'first' | 'further'
}

/** The built web console. The path is the same in a checkout and in the published package. */
const CONSOLE_DIRECTORY = fileURLToPath(new URL('../../../console/dist', import.meta.url))

/** Longer than the supervisor waits for each process. */
const HOST_PROBE_TIMEOUT_MS = 5000

/** Printed by `--print-config`, which cannot show the dynamic settings that a broker receives from its cluster. */
const DYNAMIC_SETTINGS_NOTE =
  '# Values that were set while brokers ran precede these: `stratalog broker config ID` shows those in force.'

/**
 * Runs until a signal. Errors: StartupError with its own exit status; BROKER_DECOMMISSIONED when the cluster removes
 * the broker.
 */
export async function runBroker(options: BrokerOptions): Promise<void> {
  try {
    const config = loadConfig(configInputs(options))
    await serve(config, options).catch((error: unknown) => {
      throw config.settings['broker.site'] === '' ? error : withSiteHint(error)
    })
  } catch (error) {
    const failure = describeFailure(error)
    sendToParent({ kind: 'failed', failure })
    // A host's supervisor reports the errors of its processes.
    if (options.process === undefined || !process.connected) throw error
    process.exitCode = failure.exitStatus
  } finally {
    // An open channel to the parent would keep this process alive.
    if (process.connected) process.disconnect?.()
  }
}

/** Replaces the advice that does not apply to the old site of a promotion. */
function withSiteHint(error: unknown): unknown {
  const { code, message } = describeFailure(error)
  if (code === 'BROKER_DECOMMISSIONED' || message.includes('BROKER_DECOMMISSIONED')) {
    const hint =
      'After a promotion or recovery, run `stratalog site rejoin` on this host, and start the broker again (docs/runbook.md, "The old site returns"). If you decommissioned it, remove its service.'
    return new CommandError('BROKER_DECOMMISSIONED', message, hint)
  }
  if (code !== 'REGISTRATION_REFUSED' || !message.includes('QUORUM_WOULD_BE_LOST')) return error
  const hint =
    'If the other site was promoted, do not recover this one. Start this broker without the setting controllers, and with join set to the promoted site.'
  return new StartupError(code, message, { cause: error, hint })
}

async function serve(config: BrokerConfig, options: BrokerOptions): Promise<void> {
  if (options.checkConfig === true) await checkConfig(config)
  if (options.printConfig === true) {
    writeOutput(`${renderEffectiveConfig(config)}\n${DYNAMIC_SETTINGS_NOTE}\n`)
    return
  }
  if (options.checkConfig === true) {
    writeOutput('the settings are valid\n')
    return
  }
  ignoreOutputErrors()
  const shutdown = new ShutdownSignal()
  const stopping = new AbortController()
  void Promise.race([shutdown.received, parentExited()]).then(() => stopping.abort())
  const { signal } = stopping
  const plan = options.process === undefined ? await planHost(config) : null
  if (plan === null) {
    await serveBroker(
      config.settings['broker.processes'] === 1 ? config : loadConfig(oneBrokerInputs(options)),
      options,
      signal,
    )
    return
  }
  applyServingFlags()
  const { runHost } = await import('./run-host.ts')
  await runHost(plan, { config, options, signal, onReady: (broker) => printReady(broker, options.output) })
}

async function serveBroker(config: BrokerConfig, options: BrokerOptions, signal: AbortSignal): Promise<void> {
  const { memoryLimitBytes = null } = config
  tuneHeapForBroker(budgetScaleOf(memoryLimitBytes))
  if (memoryLimitBytes !== null) returnFreePagesNear(memoryLimitBytes)
  const lowLimitBytes = budgetScaleOf(memoryLimitBytes) < 1 ? memoryLimitBytes : null
  // A broker starts with V8's JIT compilers off (v8-flags.ts). Turn them on now if there is data to recover.
  if (existsSync(join(config.settings['data.dir'], 'topics'))) {
    applyServingFlags(lowLimitBytes)
    setOptimizingCompilerEnabled(true)
  }
  const stopped = new Promise<null>((resolve) => whenAborted(signal, () => resolve(null)))
  const supervisor = options.process === undefined ? null : new ProbeChannel(process, HOST_PROBE_TIMEOUT_MS)
  const broker = await start(config, { signal, ...(options.process === 'first' && { hostProbes: supervisor! }) })
  if (broker === null) return
  installFailStop(broker.logger)
  if (supervisor !== null) supervisor.served = broker.probes
  const { host, port } = broker.address
  const { 'broker.id': brokerId, 'data.dir': dataDir } = config.settings
  printReady({ brokerId, address: formatHostPort({ host, port }), dataDir, pid: process.pid }, options.output)
  sendToParent({ kind: 'ready', brokerId, host, port })
  applyServingFlags(lowLimitBytes)
  releaseMemoryWhenIdle((pauseMsMax) => {
    broker.releaseCaches()
    broker.announcePause(pauseMsMax)
  })
  // SIGHUP reloads certificates. If a terminal is attached, ShutdownSignal also treats it as a request to stop.
  process.on('SIGHUP', () => void broker.reloadCertificates())
  const removal = await Promise.race([stopped, broker.removed])
  await broker.stop().catch((error: unknown) => {
    if (!isStratalogError(error, 'STORAGE_ERROR')) throw error
    broker.logger.fatal({ hint: error.hint }, `${error.message}; the process ends as in a crash`)
    // A normal exit waits for the threads that the disk blocks.
    process.kill(process.pid, 'SIGKILL')
  })
  if (removal !== null) throw new CommandError('BROKER_DECOMMISSIONED', removal.message, removal.hint)
}

function printReady(
  { brokerId, address, dataDir, pid }: Parameters<HostRun['onReady']>[0],
  output: OutputFormat,
): void {
  writeOutput(
    output === 'table'
      ? `broker ${brokerId} serves at ${address}, data in ${dataDir}\n`
      : `${JSON.stringify({ event: 'ready', brokerId, address, dataDir, pid })}\n`,
  )
}

/** @returns null if the broker was stopped while waiting for the other brokers. */
async function start(config: BrokerConfig, dependencies: BrokerDependencies): Promise<Broker | null> {
  try {
    return await Broker.start(config, {
      ...dependencies,
      syncFileSystem,
      dropPages,
      cachedPagesOf,
      consoleDirectory: CONSOLE_DIRECTORY,
    })
  } catch (error) {
    if (dependencies.signal?.aborted && isStratalogError(error, 'SHUTTING_DOWN')) return null
    throw error
  }
}
