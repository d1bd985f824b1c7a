/** A cluster whose brokers run this release or the previous one. */
import { execFile, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { reservePorts } from '@stratalog/broker/free-ports'
import { missingTool } from '@stratalog/test-support'
import type { BrokerProcess, BrokerProcessOptions } from '../../cli/cluster/broker-process.ts'
import { ROOT } from '../docs/examples.ts'

export const PREVIOUS = { version: '0.5.0', commit: '183662ef' }
export const HOST = '127.0.0.1'

/** The reason to skip a test that needs the previous release; false if it can be built. */
export function missingPreviousRelease(): string | false {
  const hasHistory = spawnSync('git', ['cat-file', '-e', PREVIOUS.commit], { cwd: ROOT }).status === 0
  return !hasHistory && missingTool(`git with the commit ${PREVIOUS.commit}`)
}

/** The `BrokerProcess` of a release starts that release's broker. */
export type Release = Pick<typeof BrokerProcess, 'start'>

/** Builds it from the git history, which needs the npm registry. */
export async function buildPreviousRelease(directory: string): Promise<Release> {
  const run = promisify(execFile)
  await run('git', ['clone', '--quiet', '--shared', '--no-checkout', ROOT, directory])
  await run('git', ['checkout', '--quiet', PREVIOUS.commit], { cwd: directory })
  await run(process.execPath, [join('deploy', 'bootstrap.mjs'), 'build'], { cwd: directory })
  const path = join(directory, 'deploy', 'dist', 'cli', 'cluster', 'broker-process.js')
  const module = await import(pathToFileURL(path).href)
  return module.BrokerProcess as Release
}

/** Three brokers, each of any release, on fixed ports and directories. */
export class MixedCluster implements AsyncDisposable {
  readonly #options: readonly BrokerProcessOptions[]
  readonly #running = new Map<number, BrokerProcess>()

  private constructor(options: readonly BrokerProcessOptions[]) {
    this.#options = options
  }

  static async plan(
    directory: string,
    nodeFlags: readonly string[] = [],
    settings: Readonly<Record<string, string>> = {},
  ): Promise<MixedCluster> {
    const { ports } = await reservePorts(6, HOST, 2)
    const ids = [1, 2, 3]
    const controllers = ids.map((id) => `${id}@${HOST}:${ports[id + 2]}`).join(',')
    return new MixedCluster(
      ids.map((brokerId) => ({
        brokerId,
        dataDir: join(directory, `broker-${brokerId}`),
        logPath: join(directory, `broker-${brokerId}.log`),
        host: HOST,
        nodeFlags,
        port: ports[brokerId - 1]!,
        settings: { ...settings, controllers, 'peer.listen': `${HOST}:${ports[brokerId + 2]}` },
      })),
    )
  }

  get bootstrap(): string {
    return this.#options.map(({ port }) => `${HOST}:${port}`).join(',')
  }

  get peerAddress(): string {
    return this.#options[0]!.settings!['peer.listen']!
  }

  get brokers(): readonly BrokerProcess[] {
    return [...this.#running.values()]
  }

  /** Stops the broker if it runs, and starts `release` on its data. */
  async deploy(brokerId: number, release: Release): Promise<void> {
    await this.#running.get(brokerId)?.stop()
    this.#running.set(brokerId, await release.start(this.#options[brokerId - 1]!))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#running.values()].map((broker) => broker.stop()))
  }
}
