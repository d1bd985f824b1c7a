/**
 * Records the duration of each test file on this machine. The next run starts the slowest files first, so that it does
 * not end with one slow file running alone.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ROOT, type SourceFile } from './tidy/source-tree.ts'

const PATH = join(ROOT, 'node_modules', '.cache', 'test-times.json')
/**
 * The estimated duration of a file in a `test/` directory, which starts or simulates brokers. Estimates apply only to
 * files without a recorded duration.
 */
const BROKER_TEST_MS = 10_000
/** The estimate for the files that start many brokers. */
const MULTI_BROKER_TEST_MS = 60_000
const MULTI_BROKER_TEST_PATHS =
  /^bench\/|\/(cluster|crash)\/|[/-](queue-migration|demo|end-to-end|examples|full-disk|kubernetes|replay|round-trip|simulation)\./
/** The estimate for the files that take minutes on two busy cores. */
const SLOWEST_TEST_MS = 120_000
const SLOWEST_TEST_PATHS =
  /\/(installation|console|chaos|security-rollout|log-crash)\.test|^bench\/src\/verify\/sim\/sim\./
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
  const baseMs = SLOWEST_TEST_PATHS.test(path)
    ? SLOWEST_TEST_MS
    : MULTI_BROKER_TEST_PATHS.test(path)
      ? MULTI_BROKER_TEST_MS
      : path.includes('/test/')
        ? BROKER_TEST_MS
        : 0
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
