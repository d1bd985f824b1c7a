/**
 * Named profiles: cluster addresses and credentials, stored as files of environment variables that `--profile` reads.
 *
 * ```
 * ~/.config/stratalog/profiles/NAME.env   one profile
 * ~/.config/stratalog/in-use              the name of the default profile
 * ```
 * Only their owner can read the files, because they may contain a password.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { usageError } from '../../diagnostics/command-error.ts'

const NAME_PATTERN = /^[A-Za-z0-9_][\w.-]{0,63}$/
const EXTENSION = '.env'

type Environment = Readonly<Record<string, string | undefined>>

export class ProfileStore {
  readonly #environment: Environment

  constructor(environment: Environment) {
    this.#environment = environment
  }

  /** Errors: `USAGE` if the user has no home directory, as is common in containers. */
  get #directory(): string {
    const { XDG_CONFIG_HOME, APPDATA, HOME } = this.#environment
    const defaultConfigHome =
      process.platform === 'win32' && APPDATA ? APPDATA : join(HOME || homeDirectory(), '.config')
    return join(XDG_CONFIG_HOME || defaultConfigHome, 'stratalog')
  }

  /** Returns the profile names, sorted. */
  names(): readonly string[] {
    try {
      return readdirSync(join(this.#directory, 'profiles'))
        .filter((file) => file.endsWith(EXTENSION))
        .map((file) => file.slice(0, -EXTENSION.length))
        .sort()
    } catch {
      return []
    }
  }

  has(name: string): boolean {
    return NAME_PATTERN.test(name) && this.names().includes(name)
  }

  static isValidName(text: string): boolean {
    return NAME_PATTERN.test(text)
  }

  pathOf(name: string): string {
    return join(this.#directory, 'profiles', name + EXTENSION)
  }

  /** The default profile, or null. */
  get defaultProfile(): string | null {
    try {
      const name = readFileSync(join(this.#directory, 'in-use'), 'utf8').trim()
      return this.has(name) ? name : null
    } catch {
      return null
    }
  }

  /** Sets the default profile, or clears it if `name` is null. */
  setDefault(name: string | null): void {
    if (name === null) rmSync(join(this.#directory, 'in-use'), { force: true })
    else this.#write(join(this.#directory, 'in-use'), `${name}\n`)
  }

  write(name: string, variables: Environment): void {
    const lines = Object.entries(variables).flatMap(([key, value]) => (value ? [`${key}=${quoted(value)}\n`] : []))
    this.#write(this.pathOf(name), lines.join(''))
  }

  remove(name: string): void {
    if (this.defaultProfile === name) this.setDefault(null)
    rmSync(this.pathOf(name))
  }

  #write(path: string, text: string): void {
    mkdirSync(join(this.#directory, 'profiles'), { recursive: true, mode: 0o700 })
    // Remove the file first, because overwriting it would keep its old permissions.
    rmSync(path, { force: true })
    writeFileSync(path, text, { mode: 0o600, flag: 'wx' })
  }
}

/** Quotes a value for Node's env file parser, which has no escapes and reads up to the next matching quote. */
function quoted(value: string): string {
  const quote = ['"', "'", '`'].find((each) => !value.includes(each)) ?? '"'
  return quote + value + quote
}

function homeDirectory(): string {
  try {
    return homedir()
  } catch {
    throw usageError('this user has no home directory, where profiles are kept', 'set HOME or XDG_CONFIG_HOME')
  }
}
