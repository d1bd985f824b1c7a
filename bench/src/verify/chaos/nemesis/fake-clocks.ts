/**
 * Shifts the wall clocks of a chaos run's processes with libfaketime. Once per second, each process rereads a file that
 * holds its clock offset. The machine's clock is unaffected, and so are the monotonic clocks by which the recorded
 * operations are ordered.
 */
import { existsSync, mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const LIBRARY = 'faketime/libfaketimeMT.so.1'
const LIBRARY_DIRECTORIES = ['/usr/lib', '/usr/local/lib']

export interface FakeClockOptions {
  /** Ignores any offset below the current one. Needed for programs that hang when their clock is set back. */
  readonly neverGoesBack?: boolean
}

export class FakeClocks {
  readonly #library: string
  readonly #directory: string
  /** The clocks, by process name. */
  readonly #clocks = new Map<string, { offsetSeconds: number; readonly neverGoesBack: boolean }>()

  private constructor(library: string, directory: string) {
    this.#library = library
    this.#directory = directory
  }

  /**
   * Locates libfaketime and creates an instance that uses it. Returns null if the library is not installed.
   *
   * @param directory directory for the offset files
   */
  static find(directory: string): FakeClocks | null {
    const candidates = LIBRARY_DIRECTORIES.filter((path) => existsSync(path)).flatMap((path) => {
      return [path, ...readdirSync(path).map((name) => join(path, name))]
    })
    const found = candidates.map((path) => join(path, LIBRARY)).find((path) => existsSync(path))
    return found === undefined ? null : new FakeClocks(found, directory)
  }

  /** Names of the processes that have a fake clock. */
  get names(): readonly string[] {
    return [...this.#clocks.keys()]
  }

  /** Registers a clock with offset 0, and returns the environment variables that make a process use it. */
  environmentFor(name: string, { neverGoesBack = false }: FakeClockOptions = {}): Readonly<Record<string, string>> {
    this.#clocks.set(name, { offsetSeconds: 0, neverGoesBack })
    this.set(name, 0)
    return {
      LD_PRELOAD: this.#library,
      FAKETIME_TIMESTAMP_FILE: this.#pathOf(name),
      FAKETIME_CACHE_DURATION: '1',
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
      // With Debian's default for this variable, Java's Object.wait returns immediately.
      FAKETIME_FORCE_MONOTONIC_FIX: '0',
      NO_FAKE_STAT: '1',
    }
  }

  /** Sets the offset of a clock that was registered with `environmentFor`. */
  set(name: string, wantedSeconds: number): void {
    const clock = this.#clocks.get(name)!
    const offsetSeconds = clock.neverGoesBack ? Math.max(clock.offsetSeconds, wantedSeconds) : wantedSeconds
    clock.offsetSeconds = offsetSeconds
    const path = this.#pathOf(name)
    mkdirSync(this.#directory, { recursive: true })
    // Replace the file atomically, because the process may be reading it.
    writeFileSync(`${path}.new`, `${offsetSeconds < 0 ? '' : '+'}${offsetSeconds}\n`)
    renameSync(`${path}.new`, path)
  }

  #pathOf(name: string): string {
    return join(this.#directory, name)
  }
}
