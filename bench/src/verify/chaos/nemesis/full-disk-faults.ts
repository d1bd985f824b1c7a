/** Fills disks completely, as another program's files might. Then frees the space and restarts all brokers. */
import { mkdir, open, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ChaosBroker } from '../broker/chaos-broker.ts'
import type { ChaosCluster } from '../broker/chaos-cluster.ts'
import { type FaultKind, pick, shuffled } from './fault.ts'

/** Interval at which the filler file grows again, to take any space that the broker has freed. */
const REFILL_MS = 50
/** Write sizes: large chunks first for speed, then small ones to fill the remainder. */
const CHUNK_BYTES = [1024 * 1024, 4096] as const

/** Used only by the scenario `full-disk`. */
export const FULL_DISK_FAULTS = {
  'disks-fill': {
    text: 'disks of one broker, of some or of all fill up to the last byte, and are emptied; then all brokers restart simultaneously',
    holdMsMin: 1000,
    holdMsMax: 8000,
    begin: async ({ cluster, random }) => {
      const count = pick(random, [1, Math.ceil(cluster.ids.length / 2), cluster.ids.length])
      const affected = shuffled(random, cluster.brokers).slice(0, count)
      const shouldKill = random() < 0.5
      const releases = await Promise.all(affected.map((broker) => keepDiskFull(cluster, broker)))
      const end = async (): Promise<void> => {
        await Promise.all(releases.map((release) => release()))
        await sleep(random() * 2000)
        await Promise.all(cluster.brokers.map((broker) => (shouldKill ? broker.kill() : broker.stop())))
        await Promise.all(cluster.brokers.map((broker) => broker.start()))
      }
      const ids = affected.map(({ brokerId }) => brokerId).sort()
      return { detail: `brokers ${ids.join(' ')}, then all are ${shouldKill ? 'killed' : 'stopped'}`, end }
    },
  },
} as const satisfies Record<string, FaultKind>

/**
 * Keeps a broker's disk full.
 * @returns a function that frees the space again
 */
async function keepDiskFull({ mountPoints }: ChaosCluster, broker: ChaosBroker): Promise<() => Promise<void>> {
  if (mountPoints.length === 0) {
    await broker.setDiskFaults({ isFull: true })
    return () => broker.setDiskFaults({})
  }
  // Brokers ignore `lost+found`, because file systems create that directory for their own use.
  const directory = join(broker.options.dataDir, 'lost+found')
  await mkdir(directory, { recursive: true })
  const path = join(directory, 'filler')
  await grow(path)
  let growing = Promise.resolve()
  const timer = setInterval(() => {
    growing = growing.then(() => grow(path))
  }, REFILL_MS)
  return async () => {
    clearInterval(timer)
    await growing
    await rm(path)
  }
}

/** Appends to the file until the disk is full. */
async function grow(path: string): Promise<void> {
  const file = await open(path, 'a')
  try {
    for (const bytes of CHUNK_BYTES) await growUntilFull(file, Buffer.alloc(bytes, 0xff))
  } finally {
    await file.close()
  }
}

async function growUntilFull(file: Awaited<ReturnType<typeof open>>, chunk: Buffer): Promise<void> {
  for (;;) {
    try {
      await file.write(chunk)
    } catch (error) {
      if ((error as { code?: string }).code === 'ENOSPC') return
      throw error
    }
  }
}
