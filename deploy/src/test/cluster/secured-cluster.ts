/** Broker processes that are set up by `stratalog security init`, and the CLI as their administrator runs it. */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { issueBrokerCertificate } from '@stratalog/broker'
import { freePorts } from '@stratalog/broker/free-ports'
import { TemporaryDirectory, until } from '@stratalog/test-support'
import { startCommand, waitForOutput } from '../command-process.ts'
import { type CommandInput, runCommand } from '../run-command.ts'

export const BROKER_IDS: readonly number[] = [1, 2, 3]
const CLUSTER_ID = 'secured'
const DAY_MS = 86_400_000

export class SecuredCluster implements AsyncDisposable {
  readonly directory: TemporaryDirectory = new TemporaryDirectory()
  /** The directory that `security init` writes. */
  readonly securityDir: string = this.directory.join('security')
  readonly #ports: readonly number[]
  readonly #processes = new Map<number, ChildProcess>()

  private constructor(ports: readonly number[]) {
    this.#ports = ports
  }

  /** Generates the files, but starts no broker. */
  static async init(brokerCount: number = BROKER_IDS.length, ...initOptions: string[]): Promise<SecuredCluster> {
    const cluster = new SecuredCluster(await freePorts(brokerCount))
    const brokers = BROKER_IDS.slice(0, brokerCount).flatMap((id) => ['--broker', `${id}=${cluster.addressOf(id)}`])
    const args = ['security', 'init', '--dir', cluster.securityDir, '--cluster-id', CLUSTER_ID, ...brokers]
    await cluster.succeed([...args, ...initOptions], { env: {} })
    return cluster
  }

  addressOf(brokerId: number, host = '127.0.0.1'): string {
    return `${host}:${this.#ports[brokerId - 1]}`
  }

  fileOf(brokerId: number, name: string): string {
    return `${this.securityDir}/broker-${brokerId}/${name}`
  }

  async start(brokerId: number, ...options: string[]): Promise<void> {
    const config = this.fileOf(brokerId, 'broker.toml')
    const data = this.directory.join(`data-${brokerId}`)
    const broker = startCommand(['broker', '--config', config, '--data', data, ...options])
    this.#processes.set(brokerId, broker)
    await waitForOutput(broker, /serves at/)
  }

  async startAll(...options: string[]): Promise<void> {
    await Promise.all(BROKER_IDS.map((brokerId) => this.start(brokerId, ...options)))
  }

  async stop(brokerId: number): Promise<void> {
    const broker = this.#processes.get(brokerId)
    if (broker?.kill('SIGTERM')) await once(broker, 'close')
    this.#processes.delete(brokerId)
  }

  async stopAll(): Promise<void> {
    await Promise.all([...this.#processes.keys()].map((brokerId) => this.stop(brokerId)))
  }

  reloadCertificates(brokerId: number): void {
    this.#processes.get(brokerId)!.kill('SIGHUP')
  }

  /** Replaces a broker's certificate and key files. */
  writeCertificate(brokerId: number, validityMs: number): void {
    const read = (name: string): string => readFileSync(`${this.securityDir}/${name}`, 'utf8')
    const ca = { certificate: read('ca.pem'), key: read('ca.key') }
    const identity = { brokerId, clusterId: CLUSTER_ID, hosts: ['127.0.0.1'], days: validityMs / DAY_MS }
    const { certificate, key } = issueBrokerCertificate(ca, identity)
    writeFileSync(this.fileOf(brokerId, 'broker.pem'), certificate)
    writeFileSync(this.fileOf(brokerId, 'broker.key'), key)
  }

  /** Runs a command, by default with the administrator's profile. Each run opens new connections. */
  async run(args: readonly string[], options: CommandInput = {}): Promise<{ status: number | null; text: string }> {
    const env = { STRATALOG_PROFILE: `${this.securityDir}/admin/client.env` }
    const { status, stdout, stderr } = await runCommand(args, { env, ...options })
    return { status, text: status === 0 ? String(stdout) : `${stdout}${stderr}` }
  }

  async succeed(args: readonly string[], options: CommandInput = {}): Promise<string> {
    const { status, text } = await this.run(args, options)
    assert.equal(status, 0, `${args.join(' ')}: ${text}`)
    return text
  }

  /** Waits until the brokers that lead partitions, including the internal ones, are exactly `brokerIds`. */
  async untilLeadersAre(brokerIds: readonly number[]): Promise<void> {
    let last = ''
    const areLeaders = async (): Promise<boolean> => {
      const { status, text } = await this.run(['broker', 'list', '--output', 'json', '--timeout', '2000'])
      last = text
      if (status !== 0) return false
      const brokers = JSON.parse(text) as { brokerId: number; leaderCount: number }[]
      return brokers.every(({ brokerId, leaderCount }) => leaderCount > 0 === brokerIds.includes(brokerId))
    }
    await until(areLeaders, () => `the leaders are brokers ${brokerIds}: ${last}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stopAll()
    this.directory[Symbol.dispose]()
  }
}
