/**
 * A broker process of a fault-injection run: the same as `stratalog broker`, on a disk with injected faults. Shuts down
 * gracefully on SIGTERM or when the parent process exits.
 */
import { Broker, installFailStop, loadConfig } from '@stratalog/broker'
import {
  createLogger,
  FaultyFileSystem,
  LossyFileSystem,
  NodeFileSystem,
  type PowerLossReport,
  seededRandom,
} from '@stratalog/broker/testing'
import type { BrokerCommand, BrokerMessage, BrokerSpec } from './broker-messages.ts'

/** The power loss report of a broker without a simulated disk. Such a broker is only killed, and loses no data. */
const NO_LOSS: PowerLossReport = { lostChangeCount: 0, lostBytes: 0, tornPaths: [], undoneNameCount: 0 }

const spec = JSON.parse(process.argv[2] ?? '{}') as BrokerSpec
const lossyFileSystem = spec.deletedFilesDir === null ? null : await LossyFileSystem.create(spec.deletedFilesDir)
const diskLogger = createLogger({ level: 'info', brokerId: Number(spec.settings['broker.id']) })
const disk = new FaultyFileSystem(lossyFileSystem ?? new NodeFileSystem(), diskLogger)
disk.setFaults(spec.diskFaults)

process.on('message', (command: BrokerCommand) => {
  if (command.kind === 'disk') {
    disk.setFaults(command.faults)
    send({ kind: 'disk-set' })
  } else void losePower(command.seed)
})

try {
  const broker = await Broker.start(loadConfig({ flags: spec.settings }), { fileSystem: disk })
  installFailStop(broker.logger)
  send({ kind: 'ready' })
  await stopRequested()
  await broker.stop()
} catch (error) {
  send({ kind: 'failed', code: String((error as { code?: unknown }).code ?? 'UNEXPECTED'), message: String(error) })
  console.error(error)
  process.exitCode = 1
} finally {
  if (process.connected) process.disconnect?.()
}

function send(message: BrokerMessage): void {
  process.send?.(message)
}

function stopRequested(): Promise<void> {
  return new Promise((resolve) => {
    process.once('SIGTERM', () => resolve())
    process.once('disconnect', () => resolve())
  })
}

/** Simulates a power loss: drops unsynced data, reports what was lost, and kills this process. */
async function losePower(seed: number): Promise<void> {
  const report = lossyFileSystem === null ? NO_LOSS : await lossyFileSystem.powerLoss(seededRandom(seed))
  process.send?.({ kind: 'power-lost', report } satisfies BrokerMessage, () => process.kill(process.pid, 'SIGKILL'))
}
