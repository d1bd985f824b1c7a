/** Real brokers in this process whose data directories and bucket can be copied, replaced and damaged while they are stopped. */
import { cpSync, existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { reservePorts } from '@stratalog/broker/free-ports'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { TemporaryDirectory } from '@stratalog/test-support'

export class CopiedCluster implements AsyncDisposable {
  /** The errors with which a broker process would have exited since the last start. */
  readonly fatalErrors: unknown[] = []
  readonly #directory = new TemporaryDirectory()
  readonly #ports: Awaited<ReturnType<typeof reservePorts>>
  readonly #brokers = new Map<number, TestBroker>()
  #stopping = new AbortController()
  #starting: Promise<unknown> = Promise.resolve()

  private constructor(ports: Awaited<ReturnType<typeof reservePorts>>) {
    this.#ports = ports
  }

  static async create(brokerCount: number): Promise<CopiedCluster> {
    return new CopiedCluster(await reservePorts(brokerCount))
  }

  /** The addresses of the running brokers. */
  get bootstrap(): string {
    return [...this.#brokers.values()].map(({ bootstrap }) => bootstrap).join(',')
  }

  /** @param copy the name of a copy; default: the directory that the broker uses. */
  dataDir(brokerId: number, copy = 'live'): string {
    return this.#directory.join(copy, `broker-${brokerId}`)
  }

  /** Starts all brokers, and resolves with the errors of those that refuse to start. */
  async start(): Promise<unknown[]> {
    this.fatalErrors.length = 0
    this.#stopping = new AbortController()
    const { ports } = this.#ports
    const onFatal = (error: unknown): void => void this.fatalErrors.push(error)
    const starting = ports.map(async (port, index) => {
      const settings = {
        'broker.id': index + 1,
        'peer.listen': `127.0.0.1:${port}`,
        controllers: ports.map((each, other) => `${other + 1}@127.0.0.1:${each}`).join(','),
        'remote.storage.url': pathToFileURL(this.#directory.join('live', 'bucket')).href,
        'retention.check.ms': 100,
        'log.scrub.interval.ms': 1000,
        'offsets.topic.partitions': 1,
        'shutdown.grace.ms': 200,
      }
      const dependencies = { onFatal, failStop: onFatal, signal: this.#stopping.signal }
      this.#brokers.set(index + 1, await startTestBroker({ settings, dependencies, dataDir: this.dataDir(index + 1) }))
    })
    const settled = Promise.allSettled(starting)
    this.#starting = settled
    return (await settled).flatMap((each) => (each.status === 'rejected' ? [each.reason] : []))
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#starting
    await Promise.all([...this.#brokers.values()].map((broker) => broker.close()))
    this.#brokers.clear()
  }

  /** Copies everything. The brokers run in this thread, so they start no write meanwhile. */
  save(copy: string): void {
    const filter = (path: string): boolean => !path.endsWith('.tmp') && existsSync(path)
    cpSync(this.#directory.join('live'), this.#directory.join(copy), { recursive: true, filter })
  }

  restore(copy: string): void {
    rmSync(this.#directory.join('live'), { recursive: true })
    cpSync(this.#directory.join(copy), join(this.#directory.path, 'live'), { recursive: true })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
    this.#ports.release()
    this.#directory[Symbol.dispose]()
  }
}
