/** A file system for backups that fails as if the process had been killed. */
import { BACKUP_FILES, type BackupFiles } from '../../cli/backup/backup-files.ts'

/** Throws at the change with this index, and at every later one. The lock is exempt, because the test's process stays alive. */
export function killedAt(operation: number): BackupFiles {
  let count = 0
  let lockFd = -1
  const check = (): void => {
    if (count++ >= operation) throw Object.assign(new Error('killed'), { code: 'EIO' })
  }
  const step = <Args extends unknown[], Result>(run: (...args: Args) => Result): ((...args: Args) => Result) => {
    return (...args) => {
      const [target] = args
      if (target !== lockFd && !String(target).endsWith('/_lock')) check()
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
    makeFolder: step(makeFolder),
    create: step(create),
    write: step(write),
    sync: step(sync),
    rename: step(rename),
    remove: step(remove),
  }
}
