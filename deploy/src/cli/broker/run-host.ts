/** `stratalog broker --processes N`: runs the brokers of a host as child processes, until a signal. */

import { type BrokerConfig, createLogger, type HostProbes, type Logger } from '@stratalog/broker'
import { StratalogError } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { CommandError } from '../../diagnostics/command-error.ts'
import type { ExitStatus } from '../../diagnostics/exit-status.ts'
import { sendToParent } from '../cluster/broker-messages.ts'
import { BrokerStartError } from '../cluster/broker-process.ts'
import type { ConfigOptions } from './config-inputs.ts'
import { disksOf, type PlannedProcess, processOptionsOf } from './host-plan.ts'
import { SupervisedBroker } from './supervised-broker.ts'

/** The time that a process gets to stop, in addition to `shutdown.grace.ms`. */
const STOP_MARGIN_MS = 10_000

export interface HostRun {
  readonly config: BrokerConfig
  readonly options: ConfigOptions
  readonly signal: AbortSignal
  /** Called at the first start of each broker. */
  readonly onReady: (broker: { brokerId: number; address: string; dataDir: string; pid: number }) => void
}

/**
 * Errors: that of a broker which cannot start; BROKER_EXITED if one does not stop; BROKER_DECOMMISSIONED once the
 * cluster has removed all of them.
 */
export async function runHost(plan: readonly PlannedProcess[], run: HostRun): Promise<void> {
  const { settings } = run.config
  const logger = createLogger({ level: settings['log.level'], brokerId: settings['broker.id'] })
  for (const notice of run.config.notices ?? []) logger.warn(notice)
  warnOfMismatches(plan, disksOf(run.config), logger)
  const stopTimeoutMs = settings['shutdown.grace.ms'] + STOP_MARGIN_MS
  const brokers = plan
    .filter(({ isRemoved }) => !isRemoved)
    .map((each, position) => ({ ...processOptionsOf(each, run.options, position === 0), stopTimeoutMs }))
    .map((options) => new SupervisedBroker(options, logger))
  // A new broker waits for an existing one, so that a start that fails, such as a second one, registers nothing.
  const { promise: mayJoin, resolve: allowJoining } = Promise.withResolvers<void>()
  const newIds = plan.filter(({ index, hasJoined }) => index > 0 && !hasJoined).map(({ brokerId }) => brokerId)
  if (!plan.some(({ hasJoined, isRemoved }) => hasJoined && !isRemoved)) allowJoining()
  const onFailedStart = (): boolean => {
    allowJoining()
    return brokers.some(({ hasNeverStarted, isRemoved }) => !hasNeverStarted && !isRemoved)
  }
  const probes = hostProbes(brokers)
  const failure = new AbortController()
  const signal = AbortSignal.any([run.signal, failure.signal])
  process.on('SIGHUP', () => {
    for (const broker of brokers) broker.process?.reloadCertificates()
  })
  const started = new Set<SupervisedBroker>()
  const runs = brokers.map(async (broker) => {
    if (newIds.includes(broker.brokerId)) await mayJoin
    await broker
      .run(signal, onFailedStart, (child) => {
        allowJoining()
        child.serveProbes(probes)
        if (started.has(broker)) return
        started.add(broker)
        run.onReady(child)
        const { brokerId, host, port } = brokers[0]!.process ?? child
        if (started.size === brokers.length) sendToParent({ kind: 'ready', brokerId, host, port })
      })
      .catch((error: unknown) => failure.abort(withBrokerId(error, broker.brokerId)))
    allowJoining()
  })
  await Promise.all(runs)
  if (failure.signal.aborted) throw failure.signal.reason
  const killed = brokers.find(({ wasKilled }) => wasKilled)
  if (killed !== undefined) {
    const message = `broker ${killed.brokerId} did not stop within ${stopTimeoutMs} ms, and was killed`
    throw new CommandError('BROKER_EXITED', message, 'check its disk; it recovers its logs at the next start')
  }
  if (run.signal.aborted) return
  const { hint } = new StratalogError('BROKER_DECOMMISSIONED')
  throw new CommandError('BROKER_DECOMMISSIONED', 'the cluster has removed every broker of this host', hint)
}

function warnOfMismatches(plan: readonly PlannedProcess[], disks: readonly string[], logger: Logger): void {
  for (const dataDir of disks.filter((disk) => !plan.some((each) => each.disk === disk && !each.isRemoved))) {
    const hint = 'raise broker.processes, because existing brokers keep their directories'
    logger.warn({ dataDir, hint }, 'no broker uses this data directory')
  }
  for (const { brokerId, dataDir, isRemoved, isSurplus } of plan) {
    if (isRemoved) {
      const hint =
        'to start an empty broker with that id, move its files aside, except any directories named process-ID'
      logger.warn({ process: brokerId, dataDir, hint }, 'a broker is not started, because it was decommissioned')
    } else if (isSurplus) {
      const hint = `run \`${cli`broker decommission ${brokerId}`}\``
      logger.warn(
        { process: brokerId, hint },
        'a broker beyond broker.processes is started, because it is still a member',
      )
    }
  }
}

function withBrokerId(error: unknown, brokerId: number): unknown {
  if (!(error instanceof BrokerStartError)) return error
  const { code, message, hint, exitStatus } = error
  return new CommandError(
    code as CommandError['code'],
    `broker ${brokerId}: ${message}`,
    hint,
    exitStatus as ExitStatus,
  )
}

/** Combines the metrics and the readiness of a host's processes. */
function hostProbes(brokers: readonly SupervisedBroker[]): HostProbes {
  return {
    async readMetrics(format) {
      const results = await Promise.all(
        brokers.map(async ({ brokerId, process }) => {
          const metrics = await process?.probes.readMetrics(format).catch(() => undefined)
          return metrics === undefined ? [] : { brokerId, ...metrics }
        }),
      )
      const found = results.flat()
      return { contentType: found[0]?.contentType ?? 'text/plain', text: mergeMetrics(found) }
    },
    async notReadyReason() {
      const reasons = await Promise.all(
        brokers.map(async ({ brokerId, process, isRemoved }) => {
          if (isRemoved) return []
          const reason = await (process?.probes.notReadyReason().catch(() => 'it does not respond') ??
            'it is not running')
          return reason === null ? [] : `broker ${brokerId} of this host is not ready: ${reason}`
        }),
      )
      return reasons.flat().join('; ') || null
    },
  }
}

/** Labels each sample with its broker, and keeps the samples of a metric together, as both formats require. */
export function mergeMetrics(expositions: readonly { readonly brokerId: number; readonly text: string }[]): string {
  const families = new Map<string, string[]>()
  let ending = ''
  for (const { brokerId, text } of expositions) {
    let lines: string[] = []
    let isNew = false
    for (const line of text.split('\n')) {
      if (line.startsWith('# HELP ')) {
        const name = line.split(' ', 3)[2]!
        isNew = !families.has(name)
        if (isNew) families.set(name, [])
        lines = families.get(name)!
      }
      if (line === '# EOF') ending = '# EOF\n'
      else if (line.startsWith('#')) lines.push(...(isNew ? [line] : []))
      else if (line !== '') lines.push(withBroker(line, brokerId))
    }
  }
  return `${[...families.values()].flat().join('\n')}\n${ending}`
}

function withBroker(sample: string, brokerId: number): string {
  if (/^\w+\{(?:[^"]*"(?:[^"\\]|\\.)*",)*broker="/.test(sample)) return sample
  return sample.replace(/[{ ]/, (next) => `{broker="${brokerId}"${next === '{' ? ',' : '} '}`)
}
