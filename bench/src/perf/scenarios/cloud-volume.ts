/**
 * The scenario `cloud-volume`: Kafka's Java producer, with its default settings, writes to brokers that each have a model
 * of a cloud volume. Stratalog is then disturbed by a cold reader, by rebuilds and by a power loss.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { type Client, createClient } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { z } from 'zod'
import { withRetries } from '../../with-retries.ts'
import { stratalogCluster } from '../systems/stratalog-system.ts'
import type { SystemLoad } from '../systems/system.ts'
import { ModelVolumes } from '../volume/model-volumes.ts'
import { requireCrashable } from './crashes.ts'
import { latencyFigures } from './latency.ts'
import { busyPercentOf, totalServerCpuSeconds } from './load-figures.ts'
import { defineScenario, MS_PER_SECOND, positiveInteger, type ScenarioContext } from './scenario.ts'
import { loadFigures } from './throughput.ts'
import { type ContenderSample, flushPageCache, measureEachTurn, runTurn, type Turn } from './turns.ts'
import { untilCompiled } from './warm-up.ts'

const pacedSchema = z.strictObject({
  name: z.string(),
  partitionCount: positiveInteger,
  ratePerSecond: positiveInteger,
})
const parametersSchema = z.strictObject({
  /** The first case is repeated during the disturbances, and the last one before the power loss. */
  paced: z.array(pacedSchema).min(1),
  warmUpSeconds: positiveInteger,
  measuredSeconds: positiveInteger,
  bulkWarmUpCount: positiveInteger,
  bulkMeasuredCount: positiveInteger,
})

type Parameters = z.infer<typeof parametersSchema>
type PacedCase = z.infer<typeof pacedSchema>
type Figures = ContenderSample['figures']

const BULK_TOPIC = 'bulk'
const BULK_PARTITION_COUNT = 12
const KEY_COUNT = 100_000
/** The pause in which a new topic's files are created. */
const SETTLE_MS = 8000

export const cloudVolumeScenario = defineScenario(parametersSchema, (parameters, context) =>
  measureEachTurn(context, async (contender, round) => {
    const volumes = await ModelVolumes.create()
    const measure = (turn: Turn) => new VolumeTurn(turn, volumes, parameters, context).measure()
    return await runTurn(context, contender, round, measure, { volumes })
  }),
)

class VolumeTurn {
  readonly #turn: Turn
  readonly #volumes: ModelVolumes
  readonly #parameters: Parameters
  readonly #context: ScenarioContext
  readonly #samples: ContenderSample[] = []

  constructor(turn: Turn, volumes: ModelVolumes, parameters: Parameters, context: ScenarioContext) {
    this.#turn = turn
    this.#volumes = volumes
    this.#parameters = parameters
    this.#context = context
  }

  async measure(): Promise<ContenderSample[]> {
    const { system, contender } = this.#turn
    const { paced } = this.#parameters
    await system.createTopic({ name: BULK_TOPIC, partitionCount: BULK_PARTITION_COUNT })
    await this.#addCase('no keys, full speed', async () => {
      return loadFigures('write', await system.runLoad({ ...this.#bulkLoad(), kind: 'produce' }))
    })
    for (const partitionCount of new Set(paced.map((each) => each.partitionCount))) {
      await system.createTopic({ name: keyedTopicOf(partitionCount), partitionCount })
      await sleep(SETTLE_MS * this.#context.scale)
      for (const each of paced.filter((other) => other.partitionCount === partitionCount))
        await this.#addCase(each.name, () => this.#write(each))
    }
    if (contender.kind.name !== 'stratalog') return this.#samples
    await using client = createClient({ bootstrap: stratalogCluster(system).bootstrap })
    const [first, last] = [paced[0]!, paced.at(-1)!]
    await this.#addCase(`${first.name}, beside a cold reader`, () =>
      this.#disturb(client, first, () => this.#readCold()),
    )
    await this.#addCase(`${first.name}, during rebuilds`, () =>
      this.#disturb(client, first, () => rebuildReplicas(client)),
    )
    await this.#addCase(`power loss with ${last.partitionCount} partitions`, () => this.#losePower(client, last))
    return this.#samples
  }

  async #addCase(cell: string, measure: () => Promise<Figures>): Promise<void> {
    this.#context.onProgress(`  ${cell}`)
    const figures = await untilCompiled(this.#turn.system, () => flushPageCache().then(measure))
    this.#samples.push({ cell, figures })
  }

  #load(topic: string, partitionCount: number, warmUp: number, measured: number): Omit<SystemLoad, 'kind'> {
    const [warmUpCount, measuredCount] = [warmUp, measured].map((count) => Math.ceil(count * this.#context.scale))
    const counts = { warmUpCount: warmUpCount!, recordCount: warmUpCount! + measuredCount! }
    const { directory } = this.#turn
    return { topic, partitionCount, directory, valueBytes: 1024, placement: 'by-client', kafkaSettings: {}, ...counts }
  }

  #bulkLoad(): Omit<SystemLoad, 'kind'> {
    const { bulkWarmUpCount, bulkMeasuredCount } = this.#parameters
    return this.#load(BULK_TOPIC, BULK_PARTITION_COUNT, bulkWarmUpCount, bulkMeasuredCount)
  }

  async #write({ partitionCount, ratePerSecond }: PacedCase, signal?: AbortSignal): Promise<Figures> {
    const { warmUpSeconds, measuredSeconds } = this.#parameters
    const topic = keyedTopicOf(partitionCount)
    const load = this.#load(topic, partitionCount, warmUpSeconds * ratePerSecond, measuredSeconds * ratePerSecond)
    const [startMs, writesBefore] = [performance.now(), await this.#volumes.meanWriteCount()]
    const written = await this.#turn.system.runLoad(
      { ...load, kind: 'paced-produce', keyCount: KEY_COUNT, ratePerSecond },
      signal,
    )
    const writeCount = (await this.#volumes.meanWriteCount()) - writesBefore
    const { cpuSeconds, seconds } = written!
    return {
      ...latencyFigures({ written, read: null }),
      volumeWritesPerSecond: (writeCount * MS_PER_SECOND) / (performance.now() - startMs),
      busyPercent: busyPercentOf((totalServerCpuSeconds(written!) + cpuSeconds) / seconds),
    }
  }

  /** Repeats `work` for as long as the case is written, and counts the elections of that case's partitions. */
  async #disturb(client: Client, paced: PacedCase, work: () => Promise<unknown>): Promise<Figures> {
    const sumOfEpochs = async (): Promise<number> => {
      const partitions = await client.admin.describePartitions({ topics: [keyedTopicOf(paced.partitionCount)] })
      return partitions.reduce((sum, { leaderEpoch }) => sum + leaderEpoch, 0)
    }
    const before = await sumOfEpochs()
    let isWriting = true
    const writing = this.#write(paced).finally(() => {
      isWriting = false
    })
    const repeat = async (): Promise<void> => {
      while (isWriting) await work()
    }
    const [figures] = await Promise.all([writing, repeat()])
    return { ...figures, volumeElections: (await sumOfEpochs()) - before }
  }

  async #readCold(): Promise<void> {
    await this.#volumes.evict(`${BULK_TOPIC}-`)
    await this.#turn.system.runLoad({ ...this.#bulkLoad(), kind: 'consume' })
  }

  async #losePower(client: Client, paced: PacedCase): Promise<Figures> {
    const system = requireCrashable(this.#turn.system)
    const names = Object.keys(system.pids())
    const writer = new AbortController()
    const writing = this.#write(paced, writer.signal).catch(() => undefined)
    await sleep(this.#parameters.measuredSeconds * this.#context.scale * MS_PER_SECOND)
    await this.#volumes.losePower(() => Promise.all(names.map((name) => system.kill(name))))
    writer.abort()
    await writing
    const startMs = performance.now()
    await Promise.all(names.map((name) => system.restart(name)))
    await using producer = createProducer(client)
    const topic = keyedTopicOf(paced.partitionCount)
    await Promise.all(
      Array.from({ length: paced.partitionCount }, (_, partition) => producer.send({ topic, partition, value: '' })),
    )
    return { volumeRestartSeconds: (performance.now() - startMs) / MS_PER_SECOND }
  }
}

function keyedTopicOf(partitionCount: number): string {
  return `keyed-${partitionCount}`
}

/** Removes one replica of each partition of the bulk topic, and waits until it has been copied again. */
async function rebuildReplicas({ admin }: Client): Promise<void> {
  for (const replicationFactor of [2, 3]) {
    await admin.changeReplicationFactor({ name: BULK_TOPIC, replicationFactor })
    await withRetries(async () => {
      const [topic] = await admin.describeTopics([BULK_TOPIC])
      const isDone = topic!.partitions.every(
        ({ replicas, targetReplicas }) => replicas.length === replicationFactor && targetReplicas.length === 0,
      )
      if (!isDone) throw new Error(`${BULK_TOPIC} does not have ${replicationFactor} replicas`)
    })
  }
}
