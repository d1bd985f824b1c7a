/**
 * Installs competing systems from apt, npm, Maven and the Go module proxy. Each command of a recipe is printed before
 * it runs, so that it can be repeated by hand.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { COMPETITORS_DIRECTORY } from './install-directory.ts'

export interface Recipe {
  /** Contents of the files that the commands need, by path relative to the install directory. */
  readonly files?: Readonly<Record<string, string>>
  /** Shell commands, which run one after another in the install directory. */
  readonly commands: readonly string[]
}

export async function install({ files = {}, commands }: Recipe, onProgress: (line: string) => void): Promise<void> {
  await mkdir(COMPETITORS_DIRECTORY, { recursive: true })
  for (const [path, content] of Object.entries(files)) {
    await mkdir(join(COMPETITORS_DIRECTORY, path, '..'), { recursive: true })
    await writeFile(join(COMPETITORS_DIRECTORY, path), content)
  }
  for (const command of commands) {
    onProgress(command)
    const child = spawn(command, { cwd: COMPETITORS_DIRECTORY, shell: true, stdio: ['ignore', 'ignore', 'inherit'] })
    const [status] = await once(child, 'exit')
    if (status !== 0) throw new Error(`${command} exited with status ${status}`)
  }
}
