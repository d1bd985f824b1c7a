/**
 * Creates small real file systems for disk-full tests. Each is a tmpfs in a process's private mount namespace. Linux
 * allows this without privileges where user namespaces are enabled. The disks are not mounted for other processes, and
 * disappear when the process exits.
 */
import { type ChildProcess, execFile, type SpawnOptions, spawn, spawnSync } from 'node:child_process'
import { mkdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { promisify } from 'node:util'

const run = promisify(execFile)
const PRIVATE_MOUNT_FLAGS = ['--user', '--map-root-user', '--mount']

/** Returns a short reason if processes cannot mount private disks on this machine, or null if they can. */
export function smallDiskSkipReason(): string | null {
  const mount = ['mount', '-t', 'tmpfs', '-o', 'size=64k', 'tmpfs', tmpdir()]
  const { status, stderr, error } = spawnSync('unshare', [...PRIVATE_MOUNT_FLAGS, ...mount], { encoding: 'utf8' })
  if (status === 0) return null
  return (error?.message ?? stderr.trim().split('\n')[0]) || `unshare exited with status ${status}`
}

/** Spawns Node in a mount namespace in which {@link mountSmallDisk} works. `args` is the script and its arguments. */
export function spawnWithSmallDisks(
  args: readonly string[],
  options: { readonly stdio: 'inherit' | 'pipe'; readonly env?: NodeJS.ProcessEnv },
): ChildProcess {
  return spawn('unshare', [...PRIVATE_MOUNT_FLAGS, process.execPath, ...args], options)
}

/**
 * Spawns Node with an empty disk of `bytes` mounted on an existing directory. Other processes find the disk's files
 * below {@link rootPathOf}.
 */
export function spawnOnSmallDisk(
  { folder, bytes }: { readonly folder: string; readonly bytes: number },
  args: readonly string[],
  options: SpawnOptions,
): ChildProcess {
  const script = 'mount -t tmpfs -o "size=$1" tmpfs "$2" && shift 2 && exec "$@"'
  const command = ['sh', '-c', script, 'sh', String(bytes), folder, process.execPath, ...args]
  return spawn('unshare', [...PRIVATE_MOUNT_FLAGS, ...command], options)
}

/** Returns a path through which other processes can access this process's root directory, including its mounts. */
export function rootPathOf({ pid }: ChildProcess): string {
  return `/proc/${pid}/root`
}

/** Creates the directory and mounts an empty disk of `bytes` on it. */
export async function mountSmallDisk(directory: string, bytes: number): Promise<void> {
  await mkdir(directory, { recursive: true })
  await run('mount', ['-t', 'tmpfs', '-o', `size=${bytes}`, 'tmpfs', directory])
}

/** Unmounts a disk and discards its content. */
export async function unmountSmallDisk(directory: string): Promise<void> {
  await run('umount', ['--lazy', directory])
}
