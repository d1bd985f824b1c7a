/**
 * Records the duration of each test file on this machine. The next run starts the slowest files first, so that it does
 * not end with one slow file running alone.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ROOT, type SourceFile } from './tidy/source-tree.ts'

const PATH = join(ROOT, 'node_modules', '.cache', 'test-times.json')
/** Estimates for files without a recorded duration. The first match applies. */
const ESTIMATES: readonly (readonly [path: RegExp, ms: number])[] = [
  [
    /\/(installation|console|kubernetes[\w-]*|security-rollout|typescript-examples|sim|sim-[\w-]+|random-history)\./,
    120_000,
  ],
  [/\/(chaos\/test|crash|mutants|docs|running|test\/cluster)\//, 30_000],
  [/\/test\//, 5000],
]
/** Added to the estimate for each character of the test file, because longer files tend to run longer. */
const MS_PER_CHARACTER = 0.1

export class TestTimes {
  readonly #msByPath: Record<string, number> = readTimes()

  /** Returns the files' paths by expected duration, the longest first. */
  sort(files: readonly SourceFile[]): string[] {
    const expectedMs = ({ path, text }: SourceFile): number => this.#msByPath[path] ?? estimate(path, text)
    return [...files].sort((a, b) => expectedMs(b) - expectedMs(a)).map(({ path }) => path)
  }

  set(path: string, durationMs: number): void {
    this.#msByPath[path] = Math.round(durationMs)
  }

  save(): void {
    mkdirSync(dirname(PATH), { recursive: true })
    writeFileSync(PATH, JSON.stringify(this.#msByPath))
  }
}

function estimate(path: string, text: string): number {
  const baseMs = ESTIMATES.find(([pattern]) => pattern.test(path))?.[1] ?? 0
  return text.length * MS_PER_CHARACTER + baseMs
}

function readTimes(): Record<string, number> {
  try {
    return JSON.parse(readFileSync(PATH, 'utf8'))
  } catch {
    // The first run, or an incomplete file.
    return {}
  }
}
