/** Faults of a broker's disk: full, slow, hanging or failing; files corrupted, deleted or replaced by old ones. */
import { cp, open, readdir, readFile, rm, stat, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ChaosBroker } from '../broker/chaos-broker.ts'
import type { WatchedPartition } from '../broker/cluster-health.ts'
import { type ActiveFault, type FaultContext, type FaultKind, pick, randomLeader } from './fault.ts'

const DISK_FAULT_DEFAULTS = { brokersMin: 3, holdMsMin: 1000, holdMsMax: 6000 } as const

/** How long to wait for a broker to detect a flipped bit. Its background check of all segments takes seconds. */
const DETECTION_TIMEOUT_MS = 180_000

export const DISK_FAULTS = {
  'disk-full': {
    ...DISK_FAULT_DEFAULTS,
    text: "a broker's disk is full",
    begin: async (context) => {
      const broker = await randomLeader(context)
      await broker.setDiskFaults({ isFull: true })
      return { detail: broker.name, end: () => heal(broker) }
    },
  },
  'slow-disk': {
    ...DISK_FAULT_DEFAULTS,
    text: 'each fsync of a broker takes 100 to 600 ms longer',
    begin: async (context) => {
      const broker = await randomLeader(context)
      const syncDelayMs = 100 + Math.floor(context.random() * 500)
      await broker.setDiskFaults({ syncDelayMs })
      return { detail: `${broker.name}, ${syncDelayMs} ms`, end: () => heal(broker) }
    },
  },
  'sync-fails': {
    ...DISK_FAULT_DEFAULTS,
    text: 'every fsync of a broker fails with EIO; it is killed and started afterwards',
    destroysData: true,
    holdMsMax: 3000,
    begin: async (context) => {
      const broker = await randomLeader(context)
      broker.setExitExpected(true)
      await broker.setDiskFaults({ syncFails: true })
      const end = async (): Promise<void> => {
        await heal(broker)
        // Restart the broker, because it may have lost data.
        await broker.kill()
        await broker.start()
      }
      return { detail: broker.name, end }
    },
  },
  'disk-hangs': {
    text: 'the disk of one broker, or of all, hangs, then loses what was not synced, and reports the error once',
    destroysData: true,
    // The hang outlasts a broker's sync timeout and the pause that follows that timeout.
    holdMsMin: 6000,
    holdMsMax: 10_000,
    begin: async (context) => {
      const affected = context.random() < 0.5 ? context.cluster.brokers : [await randomLeader(context)]
      await Promise.all(affected.map((broker) => broker.setDiskFaults({ hangs: true })))
      // No restart: the brokers must recover by themselves.
      const end = async (): Promise<void> => {
        await Promise.all(affected.map((broker) => broker.setDiskFaults({})))
      }
      return { detail: affected.map(({ name }) => name).join(', '), end }
    },
  },
  'flip-down': {
    ...DISK_FAULT_DEFAULTS,
    text: 'a bit flips in a segment of a broker that is down; no client reads it, so the broker must detect it',
    destroysData: true,
    holdMsMin: 100,
    holdMsMax: 1000,
    begin: async (context) => {
      const broker = pick(context.random, context.cluster.brokers)
      const target = pick(context.random, context.partitions)
      await broker.kill()
      const flipped = await flipBit(broker, target, context)
      const end = async (): Promise<void> => {
        await broker.start()
        await waitUntilRepaired(flipped)
      }
      return { detail: `${broker.name}: ${describeFlip(flipped)}`, end }
    },
  },
  'flip-up': {
    ...DISK_FAULT_DEFAULTS,
    text: 'a bit flips in a segment of a running broker; no client reads it, so the broker must detect it',
    destroysData: true,
    begin: async (context) => {
      const broker = pick(context.random, context.cluster.brokers)
      const flipped = await flipBit(broker, pick(context.random, context.partitions), context)
      return { detail: `${broker.name}: ${describeFlip(flipped)}`, end: () => waitUntilRepaired(flipped) }
    },
  },
  truncate: {
    ...DISK_FAULT_DEFAULTS,
    text: 'a segment of a broker that is down is truncated',
    destroysData: true,
    holdMsMin: 100,
    holdMsMax: 1000,
    begin: async (context) => killAndCorrupt(context, (broker) => truncateSegment(broker, context)),
  },
  wipe: {
    ...DISK_FAULT_DEFAULTS,
    text: "a broker's data directory is deleted",
    destroysData: true,
    begin: async (context) =>
      killAndCorrupt(context, async (broker) => {
        await rm(broker.options.dataDir, { recursive: true, force: true })
        return 'data directory deleted'
      }),
  },
  'lost-partition': {
    ...DISK_FAULT_DEFAULTS,
    text: 'the directory of one partition of a broker is deleted',
    destroysData: true,
    begin: async (context) =>
      killAndCorrupt(context, async (broker) => {
        const directory = directoryOf(broker, pick(context.random, context.partitions))
        await rm(directory, { recursive: true, force: true })
        return `${directory} deleted`
      }),
  },
  'stale-disk': {
    ...DISK_FAULT_DEFAULTS,
    text: "a broker's data directory is replaced by a copy from some seconds before",
    destroysData: true,
    holdMsMin: 2000,
    begin: async (context) => {
      const broker = pick(context.random, context.cluster.brokers)
      const { dataDir } = broker.options
      const copy = join(context.scratchDirectory, 'copy')
      await broker.kill()
      await cp(dataDir, copy, { recursive: true })
      await broker.start()
      const end = async (): Promise<void> => {
        await broker.kill()
        await rm(dataDir, { recursive: true, force: true })
        await cp(copy, dataDir, { recursive: true })
        await broker.start()
      }
      return { detail: broker.name, end }
    },
  },
} as const satisfies Record<string, FaultKind>

/** Clears the broker's disk faults, and restarts it if it has exited. */
async function heal(broker: ChaosBroker): Promise<void> {
  await broker.setDiskFaults({})
  await broker.start()
  broker.setExitExpected(false)
}

async function killAndCorrupt(
  context: FaultContext,
  corrupt: (broker: ChaosBroker) => Promise<string>,
): Promise<ActiveFault> {
  const broker = pick(context.random, context.cluster.brokers)
  await broker.kill()
  const description = await corrupt(broker)
  return { detail: `${broker.name}: ${description}`, end: () => broker.start() }
}

function directoryOf(broker: ChaosBroker, { topic, partition }: WatchedPartition): string {
  return join(broker.options.dataDir, 'topics', `${topic}-${partition}`)
}

async function randomSegment(
  broker: ChaosBroker,
  target: WatchedPartition,
  context: FaultContext,
): Promise<{ path: string; bytes: number } | null> {
  const directory = directoryOf(broker, target)
  const names = (await readdir(directory).catch(() => [])).filter((name) => name.endsWith('.log')).sort()
  const files = await Promise.all(
    names.map(async (name) => ({ path: join(directory, name), bytes: (await stat(join(directory, name))).size })),
  )
  const nonEmpty = files.filter(({ bytes }) => bytes > 0)
  return nonEmpty.length === 0 ? null : pick(context.random, nonEmpty)
}

/** The byte in which a bit was flipped, with its new value. */
interface FlippedBit {
  readonly path: string
  readonly position: number
  readonly bit: number
  readonly byte: number
}

async function flipBit(
  broker: ChaosBroker,
  target: WatchedPartition,
  context: FaultContext,
): Promise<FlippedBit | null> {
  const segment = await randomSegment(broker, target, context)
  if (segment === null) return null
  const { path } = segment
  const position = Math.floor(context.random() * segment.bytes)
  const bit = Math.floor(context.random() * 8)
  const file = await open(path, 'r+')
  try {
    const byte = Buffer.alloc(1)
    await file.read(byte, 0, 1, position)
    byte[0]! ^= 1 << bit
    await file.write(byte, 0, 1, position)
    return { path, position, bit, byte: byte[0]! }
  } finally {
    await file.close()
  }
}

function describeFlip(flipped: FlippedBit | null): string {
  return flipped === null ? 'nothing to flip' : `bit ${flipped.bit} of byte ${flipped.position} of ${flipped.path}`
}

/** Waits until the flipped byte is gone, because the replica was repaired or rebuilt, or its log was truncated. */
async function waitUntilRepaired(flipped: FlippedBit | null): Promise<void> {
  if (flipped === null) return
  const deadlineMs = performance.now() + DETECTION_TIMEOUT_MS
  while ((await byteAt(flipped)) === flipped.byte) {
    if (performance.now() > deadlineMs) throw new Error(`${describeFlip(flipped)} was not detected`)
    await sleep(200)
  }
}

async function byteAt({ path, position }: FlippedBit): Promise<number | null> {
  const bytes = await readFile(path).catch(() => null)
  return bytes?.[position] ?? null
}

async function truncateSegment(broker: ChaosBroker, context: FaultContext): Promise<string> {
  const segment = await randomSegment(broker, pick(context.random, context.partitions), context)
  if (segment === null) return 'nothing to truncate'
  const bytes = Math.floor(context.random() * segment.bytes)
  await truncate(segment.path, bytes)
  return `${segment.path} truncated from ${segment.bytes} to ${bytes} bytes`
}
