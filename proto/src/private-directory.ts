/**
 * Keeps a directory of records from the other users of the host, without changing the process's umask.
 *
 * The directory's own mode guards everything in it, so one `chmod` protects the files of earlier releases, and one
 * grants access to a group. Only where that mode cannot be changed are its entries restricted instead.
 */
import type { Stats } from 'node:fs'
import { chmod, lstat, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'

const OTHERS = 0o007
const GROUP = 0o070
const GROUP_WRITE = 0o020
const STICKY = 0o1000
const SET_GROUP_ID = 0o2000
const PERMISSIONS = 0o7777
/** The root of an ext4 volume has it. */
const LOST_AND_FOUND = 'lost+found'

/** Whether users outside the owner and the group have any access. Windows has no such modes. */
export function isExposed({ mode }: Pick<Stats, 'mode'>): boolean {
  return process.platform !== 'win32' && (mode & OTHERS) !== 0
}

/** The permissions that new files and directories may have anywhere below a directory, before the umask. */
export function permissionsBelow(directory: Pick<Stats, 'mode'>): number {
  return isExposed(directory) ? 0o770 : 0o777
}

/**
 * Removes the access of other users to a directory, and that of its group unless it was granted on purpose.
 *
 * A directory that belongs to another user, is sticky like `/tmp`, or has foreign entries stays as it is. Other users
 * then lose their access to its own entries, and new ones must follow {@link permissionsBelow}.
 *
 * Errors: file system errors if the directory cannot be read.
 * @param isOwn whether an entry is Stratalog's.
 * @returns the own entries that are still exposed, as on a file system without modes.
 */
export async function restrictDirectory(
  path: string,
  isOwn: (name: string) => boolean | Promise<boolean> = () => true,
): Promise<string[]> {
  const names = (await readdir(path)).filter((name) => name !== LOST_AND_FOUND)
  const ownNames: string[] = []
  for (const name of names) if (await isOwn(name)) ownNames.push(name)
  const stats = await stat(path)
  const isDedicated = ownNames.length === names.length && (stats.mode & STICKY) === 0
  const removed = isSharedWithGroup(stats) ? OTHERS : OTHERS | GROUP
  const isGuarded = !isExposed(stats) || (isDedicated && (await removeAccess(path, stats, removed)))
  const exposed: string[] = []
  for (const name of ownNames) {
    // An entry may vanish meanwhile, and a link may lead nowhere.
    const isRestricted = await restrictEntry(join(path, name), isGuarded).catch(() => true)
    if (!isRestricted) exposed.push(name)
  }
  return exposed
}

/** Whether the group's access is more than what `mkdir` leaves with the usual umask of 022. */
function isSharedWithGroup({ mode, gid }: Stats): boolean {
  const exceedsOthers = ((mode >> 3) & ~mode & OTHERS) !== 0
  return exceedsOthers || (mode & (SET_GROUP_ID | GROUP_WRITE)) !== 0 || gid !== process.getegid?.()
}

async function restrictEntry(path: string, isGuarded: boolean): Promise<boolean> {
  const entry = await lstat(path)
  if (!entry.isSymbolicLink()) return isGuarded || (await removeAccess(path, entry, OTHERS))
  // The target has another path, which nothing guards. Another user's link could name any file of this one.
  const isTrusted = entry.uid === 0 || entry.uid === process.geteuid?.()
  const target = await stat(path)
  return isTrusted ? await removeAccess(path, target, OTHERS) : !isExposed(target)
}

/** Returns false if the path is still exposed. Some file systems accept `chmod` and ignore it. */
async function removeAccess(path: string, stats: Stats, removed: number): Promise<boolean> {
  if (!isExposed(stats)) return true
  await chmod(path, stats.mode & PERMISSIONS & ~removed).catch(() => undefined)
  return !isExposed(await stat(path))
}
