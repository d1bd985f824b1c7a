/** A temporary directory that is removed after a test. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'

/** A disposable temporary directory. */
export class TemporaryDirectory implements Disposable {
  readonly path: string = mkdtempSync(join(tmpdir(), 'stratalog-test-'))

  /** Returns a path inside the directory. */
  join(...names: string[]): string {
    return join(this.path, ...names)
  }

  [Symbol.dispose](): void {
    rmSync(this.path, { recursive: true, force: true })
  }
}

/** Creates a directory that is removed when the test `t` ends, and returns its path. */
export function temporaryDirectory(t: Pick<TestContext, 'after'>): string {
  const directory = new TemporaryDirectory()
  t.after(() => directory[Symbol.dispose]())
  return directory.path
}
