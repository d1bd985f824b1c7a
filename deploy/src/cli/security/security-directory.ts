/**
 * The directory that `stratalog security` maintains: the CA, and a subdirectory for each broker and client with the
 * files for its host.
 *
 * ```
 * ca.pem  ca.key  cluster.json
 * broker-1/  broker.toml  broker.pem  broker.key  ca.pem  admin.password
 * admin/     client.env  client.properties  client.pem  client.key  ca.pem
 * ```
 */
import { access, mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { KeyedCertificate } from '@stratalog/broker'
import { decodeText } from '@stratalog/proto'
import { CommandError, fileError } from '../../diagnostics/command-error.ts'
import type { BrokerHost } from './broker-host.ts'

/** The content of `cluster.json`. */
export interface ClusterFile {
  readonly clusterId: string
  /** The brokers that were named in `security init`, sorted by id. */
  readonly founders: readonly BrokerHost[]
  /** Brokers that joined later. */
  readonly joined: readonly BrokerHost[]
}

const DIRECTORY_HINT = 'give the directory that `stratalog security init` wrote with --dir'

export class SecurityDirectory {
  readonly path: string

  constructor(path: string) {
    this.path = path
  }

  /** Errors: `OUTPUT_EXISTS` if there is already a CA, because replacing it would invalidate its certificates. */
  async assertHasNoCa(): Promise<void> {
    if (!(await this.has('ca.key'))) return
    const hint = 'add brokers and clients with `stratalog security issue`, or give another directory with --dir'
    const message = `${this.path} already contains a cluster CA`
    throw new CommandError('OUTPUT_EXISTS', message, hint)
  }

  /** Errors: `FILE_NOT_FOUND`, `FILE_UNREADABLE`. */
  async readCa(): Promise<KeyedCertificate> {
    return { certificate: await this.read('ca.pem'), key: await this.read('ca.key') }
  }

  async readCluster(): Promise<ClusterFile> {
    const text = await this.read('cluster.json')
    try {
      return JSON.parse(text) as ClusterFile
    } catch {
      throw new CommandError('INPUT_INVALID', `${join(this.path, 'cluster.json')} is not JSON`, DIRECTORY_HINT)
    }
  }

  /**
   * Writes the files of one broker or client. Each file is replaced atomically, because a broker may be reading it.
   * Files other than certificates are readable only by their owner.
   */
  async write(subdirectory: string, files: Readonly<Record<string, string>>): Promise<void> {
    const directory = join(this.path, subdirectory)
    try {
      await mkdir(directory, { recursive: true, mode: 0o700 })
      for (const [name, content] of Object.entries(files)) {
        const path = join(directory, name)
        await rm(`${path}.new`, { force: true })
        await writeFile(`${path}.new`, content, { mode: name.endsWith('.pem') ? 0o644 : 0o600, flag: 'wx' })
        await rename(`${path}.new`, path)
      }
    } catch (cause) {
      const code = cause instanceof Error && 'code' in cause ? String(cause.code) : String(cause)
      const message = `${directory} cannot be written (${code})`
      throw new CommandError('OUTPUT_FAILED', message, 'check its permissions and free space')
    }
  }

  has(path: string): Promise<boolean> {
    return access(join(this.path, path)).then(
      () => true,
      () => false,
    )
  }

  /** The names of the clients that have a certificate, sorted. */
  async listClients(): Promise<string[]> {
    const names: string[] = []
    for (const name of await readdir(this.path)) if (await this.has(`${name}/client.pem`)) names.push(name)
    return names.sort()
  }

  /** Writes a `.gitignore` that keeps the keys out of Git. Does nothing if the directory already has files. */
  async hideFromGit(): Promise<void> {
    const isEmpty = (await readdir(this.path).catch(() => [])).length === 0
    if (isEmpty) await this.write('.', { '.gitignore': '*\n' })
  }

  async readIfPresent(name: string): Promise<string | null> {
    return (await this.has(name)) ? await this.read(name) : null
  }

  /** Errors: `FILE_NOT_FOUND`, `FILE_UNREADABLE`. */
  async read(name: string): Promise<string> {
    const path = join(this.path, name)
    try {
      return decodeText(await readFile(path))
    } catch (cause) {
      const { code, message, exitStatus } = fileError(path, cause)
      throw new CommandError(code, message, DIRECTORY_HINT, exitStatus)
    }
  }
}

export function allBrokers({ founders, joined }: ClusterFile): BrokerHost[] {
  return [...founders, ...joined]
}

export function renderCluster(record: ClusterFile): string {
  return `${JSON.stringify(record, null, 2)}\n`
}
