/** Measures how other work affects a writer's latency. The writer runs alone first, and then alongside that work. */
import type { SystemLoad } from '../systems/system.ts'
import { latencyFigures } from './latency.ts'
import type { ContenderSample, Turn } from './turns.ts'
import { untilCompiled } from './warm-up.ts'

export interface LiveWriterOptions {
  readonly valueBytes: number
  readonly ratePerSecond: number
  readonly seconds: number
  /** The writer uses a second topic with these settings during the work. */
  readonly configsDuringWork: Readonly<Record<string, string>>
}

export interface EffectOnWriter<Result> {
  /** The writer's latencies when it runs by itself. */
  readonly alone: ContenderSample['figures']
  /** The writer's latencies during the other work. */
  readonly during: ContenderSample['figures']
  /** The result of the first run of the other work. */
  readonly firstReadResult: Result
}

const TOPIC = 'live'
const SECOND_TOPIC = 'live-2'
/** Fraction of the records that are sent as an unmeasured warm-up. */
const WARM_UP_FRACTION = 0.5

/** @param work repeated until the writer finishes. The first run always completes; the signal may abort later runs. */
export async function measureEffectOnWriter<Result>(
  { system, directory }: Turn,
  { valueBytes, ratePerSecond, seconds, configsDuringWork }: LiveWriterOptions,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<EffectOnWriter<Result>> {
  const recordCount = Math.ceil(ratePerSecond * seconds)
  const warmUpCount = Math.floor(recordCount * WARM_UP_FRACTION)
  const load: SystemLoad = {
    kind: 'paced-produce',
    topic: TOPIC,
    partitionCount: 1,
    directory,
    valueBytes,
    ratePerSecond,
    recordCount,
    warmUpCount,
  }
  await system.createTopic({ name: TOPIC, partitionCount: 1 })
  const write = async (topic = TOPIC): Promise<ContenderSample['figures']> =>
    latencyFigures({ written: await system.runLoad({ ...load, topic }), read: null })
  const alone = await untilCompiled(system, () => write())
  await system.createTopic({ name: SECOND_TOPIC, partitionCount: 1, configs: configsDuringWork })
  const [during, first] = await untilCompiled(system, () => {
    const writerFinished = new AbortController()
    const writing = write(SECOND_TOPIC).finally(() => writerFinished.abort())
    return Promise.all([writing, repeat(work, writerFinished.signal)])
  })
  return { alone, during, firstReadResult: first }
}

async function repeat<Result>(
  work: (signal: AbortSignal) => Promise<Result>,
  writerFinished: AbortSignal,
): Promise<Result> {
  const first = await work(new AbortController().signal)
  while (!writerFinished.aborted) {
    await work(writerFinished).catch((error: unknown) => {
      if (!writerFinished.aborted) throw error
    })
  }
  return first
}
