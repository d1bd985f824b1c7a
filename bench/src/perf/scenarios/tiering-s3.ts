/** The scenario `tiering-s3`: what uploads to MinIO and reads from it cost one broker, if each request is delayed. */
import { once } from 'node:events'
import { createServer, request, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { S3_TEST_ENV } from '@stratalog/bucket/testing'
import { type Client, createClient } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { z } from 'zod'
import { StoreServer } from '../../verify/stores/store-server.ts'
import { withRetries } from '../../with-retries.ts'
import { inScratchDirectory } from '../cluster/scratch-directory.ts'
import { readProcessStats } from '../host-usage/process-stats.ts'
import { stratalogCluster } from '../systems/stratalog-system.ts'
import { defineScenario, MEBIBYTE, positiveInteger } from './scenario.ts'
import { loadFigures } from './throughput.ts'
import { type ContenderSample, runEachContender, type Turn } from './turns.ts'

const parametersSchema = z.strictObject({ mebibytes: positiveInteger, delayMs: positiveInteger })

const TOPIC = 'cold'
const VALUE_BYTES = 10 * 1024
const MEBIBYTES_PER_GIBIBYTE = 1024

export const tieringS3Scenario = defineScenario(parametersSchema, ({ mebibytes, delayMs }, context) =>
  inScratchDirectory(context.outDirectory, async (directory) => {
    await using store = await StoreServer.create('minio', join(directory, 'minio'))
    await store.start()
    const url = new URL(store.urlOf('bench'))
    await using proxy = await DelayProxy.start(url.searchParams.get('endpoint')!, delayMs)
    // The brokers inherit the credentials.
    Object.assign(process.env, S3_TEST_ENV)
    const brokerSettings = {
      'remote.storage.url': `s3://${url.host}${url.pathname}`,
      'remote.storage.endpoint': proxy.endpoint,
      ...context.brokerSettings,
    }
    return await runEachContender({ ...context, brokerSettings }, (turn) =>
      measure(turn, proxy, mebibytes * context.scale),
    )
  }),
)

async function measure({ system, directory }: Turn, proxy: DelayProxy, mebibytes: number): Promise<ContenderSample[]> {
  const { bootstrap, brokers } = stratalogCluster(system)
  await using client = createClient({ bootstrap })
  const recordCount = Math.ceil((mebibytes * MEBIBYTE) / VALUE_BYTES)
  const load = { topic: TOPIC, partitionCount: 1, directory, valueBytes: VALUE_BYTES, recordCount }
  await system.createTopic({ name: TOPIC, partitionCount: 1, configs: { 'segment.bytes': String(128 * MEBIBYTE) } })
  await system.runLoad({ ...load, kind: 'produce' })
  const costPerGibibyte = async (work: () => Promise<unknown>): Promise<[cpuSeconds: number, requestCount: number]> => {
    const cpuSeconds = (): number => readProcessStats(brokers[0]!.pid).cpuSeconds
    const [cpuBefore, countBefore] = [cpuSeconds(), proxy.requestCount]
    await work()
    const gibibytes = mebibytes / MEBIBYTES_PER_GIBIBYTE
    return [(cpuSeconds() - cpuBefore) / gibibytes, (proxy.requestCount - countBefore) / gibibytes]
  }
  const [tierUploadCpuSeconds, tierUploadRequests] = await costPerGibibyte(() => offload(client))
  const tierFirstRecordMilliseconds = await timeFirstRecord(client)
  let read: ContenderSample['figures'] = {}
  const [tierDownloadCpuSeconds, tierDownloadRequests] = await costPerGibibyte(async () => {
    read = loadFigures('read', await system.runLoad({ ...load, kind: 'consume' }))
  })
  const costs = { tierUploadCpuSeconds, tierUploadRequests, tierDownloadCpuSeconds, tierDownloadRequests }
  return [{ cell: 'one partition', figures: { ...read, ...costs, tierFirstRecordMilliseconds } }]
}

/** Uploads the topic, and waits until none of it is on disk. */
async function offload({ admin }: Client): Promise<void> {
  await admin.alterTopicConfig(TOPIC, { set: { 'remote.storage.enable': 'true', 'local.retention.ms': '0' } })
  await admin.bucket.sync({ topic: TOPIC })
  await withRetries(async () => {
    const status = (await admin.bucket.describe({ topic: TOPIC })).partitions[0]?.status
    if (!status || status.localStartOffset !== status.remoteEndOffset) throw new Error('records are still on disk')
  })
}

async function timeFirstRecord(client: Client): Promise<number> {
  await using consumer = createConsumer(client)
  const startedMs = performance.now()
  for await (const _ of await consumer.assign({ topics: [TOPIC], from: 'earliest' })) break
  return performance.now() - startedMs
}

/** Forwards HTTP requests after a delay, and counts them. */
class DelayProxy implements AsyncDisposable {
  requestCount = 0
  readonly #server: Server

  private constructor(target: string, delayMs: number) {
    this.#server = createServer((incoming, outgoing) => {
      this.requestCount++
      const { method, headers, url } = incoming
      const forward = (): void => {
        const forwarded = request(`${target}${url}`, { method, headers }, (response) => {
          response.pipe(outgoing.writeHead(response.statusCode!, response.headers))
        })
        incoming.pipe(forwarded.on('error', () => outgoing.destroy()))
      }
      setTimeout(forward, delayMs)
    })
  }

  static async start(target: string, delayMs: number): Promise<DelayProxy> {
    const proxy = new DelayProxy(target, delayMs)
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening')
    return proxy
  }

  get endpoint(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections()
    await this.#server[Symbol.asyncDispose]()
  }
}
