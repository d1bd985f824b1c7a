/** Compiles documentation examples in strict mode and runs them in a separate directory, as a reader would. */
import assert from 'node:assert/strict'
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT, typePaths } from './examples.ts'

const DEADLINE_MS = 60_000

/**
 * Type-checks example programs.
 * @param files the names of the files in the directory.
 * @returns the compiler's errors; empty if there are none.
 */
export function typeErrorsIn(directory: string, files: readonly string[]): Promise<string> {
  const compilerOptions = {
    paths: typePaths(),
    strict: true,
    noEmit: true,
    skipLibCheck: true,
    target: 'es2025',
    lib: ['esnext'],
    module: 'nodenext',
    typeRoots: [join(ROOT, 'node_modules/@types')],
    types: ['node'],
  }
  writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify({ files, compilerOptions }))
  const compiler = join(ROOT, 'node_modules/typescript/bin/tsc')
  return new Promise((resolve) => {
    execFile(process.execPath, [compiler, '-p', directory], { cwd: directory }, (_, stdout, stderr) =>
      resolve(stdout + stderr),
    )
  })
}

/** A running example program. */
export class ExampleProgram {
  output: string = ''
  readonly #child: ChildProcess
  readonly #ended: Promise<unknown[]>

  /** @param prelude JavaScript that defines the names that the example uses without declaring them. */
  constructor(directory: string, text: string, bootstrap: string, prelude: string) {
    const program = text
      .replace(/listen: '[^']*'/, "listen: '127.0.0.1:0'")
      .replaceAll(/'(127\.0\.0\.1:9400|broker-1:9400[^']*)'/g, `'${bootstrap}'`)
    writeFileSync(join(directory, 'example.ts'), program)
    writeFileSync(join(directory, 'given.js'), prelude)
    const args = ['--no-warnings', '--import', './given.js', 'example.ts']
    const env = { ...process.env, STRATALOG_PEER__LISTEN: '127.0.0.1:0' }
    this.#child = spawn(process.execPath, args, { cwd: directory, env, timeout: DEADLINE_MS })
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (chunk: Buffer) => {
        this.output += chunk.toString()
      })
    }
    this.#ended = once(this.#child, 'close')
  }

  /** Resolves when the program's output contains `text`. */
  async waitForOutput(text: string): Promise<void> {
    while (!this.output.includes(text)) {
      const end = await Promise.race([this.#ended, once(this.#child.stdout!, 'data').then(() => null)])
      assert.ok(
        end === null || this.output.includes(text),
        `the program exited with ${end?.join(' ')} before printing "${text}":\n${this.output}`,
      )
    }
  }

  stop(): void {
    this.#child.kill('SIGTERM')
  }

  async waitForSuccess(): Promise<void> {
    const [status] = await this.#ended
    assert.equal(status, 0, this.output)
  }
}
