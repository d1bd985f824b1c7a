/** The scenario `tiered-writes`, which compares tiered storage in a directory with Kafka's. */
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import { withRetries } from '../../with-retries.ts'
import type { SystemLoad } from '../systems/system.ts'
import { defineScenario, MEBIBYTE, positiveInteger } from './scenario.ts'
import { loadFigures } from './throughput.ts'
import { runEachContender, type Turn } from './turns.ts'
import { measureEffectOnWriter } from './writer-effect.ts'

const COLD_TOPIC = 'cold'
const VALUE_BYTES = 10 * 1024
const SEGMENT_BYTES = 16 * MEBIBYTE
/** Both systems remove a segment from disk once it is sealed and uploaded. */
const TIERED = {
  'remote.storage.enable': 'true',
  'local.retention.bytes': '1',
  'segment.bytes': String(SEGMENT_BYTES),
}

const tieredWritesSchema = z.strictObject({
  /** The size of the topic that is read. It must exceed the brokers' caches. */
  mebibytes: positiveInteger,
  ratePerSecond: positiveInteger,
  readBytesPerSecond: positiveInteger,
  measuredSeconds: positiveInteger,
})

export const tieredWritesScenario = defineScenario(tieredWritesSchema, (parameters, context) =>
  runEachContender(
    context,
    async (turn) => {
      const { mebibytes, ratePerSecond, measuredSeconds } = parameters
      const load = await writeColdTopic(turn, mebibytes * context.scale)
      const writer = { valueBytes: VALUE_BYTES, ratePerSecond, seconds: measuredSeconds * context.scale }
      const { alone, during, firstReadResult } = await measureEffectOnWriter(
        turn,
        { ...writer, configsDuringWork: TIERED },
        (signal) => turn.system.runLoad(load, signal),
      )
      return [
        { cell: 'untiered', figures: alone },
        { cell: 'tiered, beside a cold reader', figures: { ...during, ...loadFigures('read', firstReadResult) } },
      ]
    },
    { tiering: { readBytesPerSecond: parameters.readBytesPerSecond } },
  ),
)

/** Writes a topic, and waits until each replica has at most two segments left. Returns the load that reads it. */
async function writeColdTopic({ system, directory }: Turn, mebibytes: number): Promise<SystemLoad> {
  const recordCount = Math.ceil((mebibytes * MEBIBYTE) / VALUE_BYTES)
  const load = { topic: COLD_TOPIC, partitionCount: 1, directory, valueBytes: VALUE_BYTES, recordCount }
  await system.createTopic({ name: COLD_TOPIC, partitionCount: 1, configs: TIERED })
  // The Java producer's first record, which opens its connection, counts as a warm-up.
  await system.runLoad({ ...load, kind: 'produce', warmUpCount: 1 })
  await withRetries(async () => {
    const bytes = (await localBytes(directory)) / Object.keys(system.pids()).length
    if (bytes > 2 * SEGMENT_BYTES) throw new Error(`each broker still has ${bytes} bytes of the tiered topic`)
  })
  return { ...load, kind: 'consume' }
}

async function localBytes(directory: string): Promise<number> {
  const paths = await readdir(directory, { recursive: true })
  const segments = paths.filter((path) => new RegExp(`/${COLD_TOPIC}-0/\\d+\\.log$`).test(path))
  const sizes = await Promise.all(segments.map(async (path) => (await stat(join(directory, path))).size))
  return sizes.reduce((sum, size) => sum + size, 0)
}
