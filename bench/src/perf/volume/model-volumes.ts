/**
 * Mounts ext4 on models of a default gp3 cloud volume (bench/programs/volume-model.c), through loop devices. Needs root, a
 * C compiler, libfuse 3 and xfsprogs.
 */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readFile, rm, rmdir, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import { withRetries } from '../../with-retries.ts'

const SOURCE = join(import.meta.dirname, '../../../programs/volume-model.c')
/** Size, operations per second, bytes per second, and latency in seconds. */
const LIMITS = [6 * 1024 ** 3, 3000, 125e6, 0.001].map(String)
/** The position of "writes completed" in /sys/block/DEVICE/stat. */
const WRITE_COUNT_FIELD = 4

async function run(command: string, ...args: string[]): Promise<string> {
  return (await promisify(execFile)(command, args)).stdout.trim()
}

export class ModelVolumes implements AsyncDisposable {
  readonly #directory: string
  readonly #volumes: { readonly device: string; readonly mountPoint: string }[] = []
  readonly #cleanUps = new AsyncDisposableStack()

  private constructor(directory: string) {
    this.#directory = directory
    this.#cleanUps.defer(() => rm(directory, { recursive: true }))
  }

  static async create(): Promise<ModelVolumes> {
    const flags = await run('pkg-config', '--cflags', '--libs', 'fuse3')
    const directory = await mkdtemp(join(tmpdir(), 'stratalog-volumes-'))
    await run('cc', '-O2', '-o', join(directory, 'model'), SOURCE, ...flags.split(' '))
    return new ModelVolumes(directory)
  }

  /** Mounts a new, empty volume. */
  async attach(mountPoint: string): Promise<void> {
    const fuse = join(this.#directory, String(this.#volumes.length))
    for (const path of [fuse, mountPoint]) await mkdir(path, { recursive: true })
    // A real volume does not wait for a core.
    const model = spawn('nice', ['-n', '-10', join(this.#directory, 'model'), fuse, ...LIMITS], { stdio: 'inherit' })
    const exited = once(model, 'exit')
    await withRetries(() => stat(join(fuse, 'device')))
    this.#cleanUps.defer(async () => void (await Promise.all([withRetries(() => run('umount', fuse)), exited])))
    const device = await run('losetup', '--find', '--show', '--direct-io=on', join(fuse, 'device'))
    const writeCache = `/sys/block/${basename(device)}/queue/write_cache`
    this.#cleanUps.defer(async () => {
      await writeFile(writeCache, 'write back')
      await run('losetup', '--detach', device)
    })
    // A cloud volume has no volatile cache, so a sync sends it no flush.
    await writeFile(writeCache, 'write through')
    await run('mkfs.ext4', '-q', '-N', '65536', '-E', 'nodiscard,lazy_itable_init=0,lazy_journal_init=0', device)
    await run('mount', device, mountPoint)
    this.#cleanUps.defer(async () => void (await withRetries(() => run('umount', mountPoint))))
    // Kafka refuses a directory that is not its own.
    await rmdir(join(mountPoint, 'lost+found'))
    this.#volumes.push({ device, mountPoint })
  }

  /** The write operations so far, per volume. */
  async meanWriteCount(): Promise<number> {
    const texts = await Promise.all(this.#volumes.map(({ device }) => readFile(`/sys/block/${basename(device)}/stat`)))
    const counts = texts.map((text) => Number(String(text).trim().split(/\s+/)[WRITE_COUNT_FIELD]))
    return counts.reduce((sum, count) => sum + count) / counts.length
  }

  /** Evicts the segments in the directories with this prefix from the page cache. */
  async evict(directoryPrefix: string): Promise<void> {
    const mountPoints = this.#volumes.map(({ mountPoint }) => mountPoint)
    const evictOne = ['dd', 'if={}', 'iflag=nocache', 'count=0', 'status=none', ';']
    await run('find', ...mountPoints, '-path', `*/${directoryPrefix}*/*.log`, '-exec', ...evictOne)
  }

  /** Loses everything that has not reached the volumes. `stopUsers` must end all processes that use them. */
  async losePower(stopUsers: () => Promise<unknown>): Promise<void> {
    await Promise.all(this.#volumes.map(({ mountPoint }) => run('xfs_io', '-x', '-c', 'shutdown', mountPoint)))
    await stopUsers()
    for (const { device, mountPoint } of this.#volumes) {
      await withRetries(() => run('umount', mountPoint))
      await run('mount', device, mountPoint)
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanUps.disposeAsync()
  }
}
