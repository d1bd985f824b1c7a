/** Runs the full-disk scenario on a real, small file system. Its test starts it if mounting is possible. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mountSmallDisk, unmountSmallDisk } from '../../testing/disk/small-disk.ts'
import { startTestBroker } from '../../testing/test-broker.ts'
import { runFullDiskScenario } from './full-disk-scenario.ts'

const DISK_BYTES = 24 * 1024 * 1024

const dataDir = await mkdtemp(join(tmpdir(), 'stratalog-full-disk-'))
await mountSmallDisk(dataDir, DISK_BYTES)
try {
  await using broker = await startTestBroker({ dataDir })
  await runFullDiskScenario(broker, DISK_BYTES)
} finally {
  await unmountSmallDisk(dataDir)
  await rm(dataDir, { recursive: true })
}
