/** A file system for backups that fails as if the process had been killed. */
import { BACKUP_FILES, type BackupFiles } from '../../cli/backup/backup-files.ts'

/**
 * Returns a file system whose modifying operations throw, starting with operation number `operation` (from 0).
 * Operations on the lock file never fail, because the test's process stays alive and must release the lock.
 */
export function filesKilledAtOperation(operation: number): BackupFiles {
  let count = 0
  let lockFd = -1
  const failIfKilled = (): void => {
    if (count++ >= operation) throw Object.assign(new Error('killed'), { code: 'EIO' })
  }
  const withFailure = <Args extends unknown[], Result>(run: (...args: Args) => Result): ((...args: Args) => Result) => {
    return (...args) => {
      const [target] = args
      if (target !== lockFd && !String(target).endsWith('/_lock')) failIfKilled()
      return run(...args)
    }
  }
  const { makeFolder, create, createNew, write, sync, close, rename, remove } = BACKUP_FILES
  return {
    ...BACKUP_FILES,
    createNew: (path) => {
      lockFd = createNew(path)
      return lockFd
    },
    close: (fd) => {
      if (fd === lockFd) lockFd = -1
      close(fd)
    },
    makeFolder: withFailure(makeFolder),
    create: withFailure(create),
    write: withFailure(write),
    sync: withFailure(sync),
    rename: withFailure(rename),
    remove: withFailure(remove),
  }
}
