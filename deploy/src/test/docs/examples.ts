/** Extracts example programs from the documentation, and sets up a project directory to run them in. */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The repository's root. */
export const ROOT: string = join(dirname(fileURLToPath(import.meta.url)), '../../../..')

/** Directories of the packages that users import. */
const PACKAGES: readonly string[] = ['.', 'proto', 'proto/client', 'producer', 'consumer', 'broker', 'deploy']

interface Package {
  readonly name: string
  readonly folder: string
  readonly exports?: Readonly<Record<string, string | { readonly types?: string }>>
}

/** A fenced code block of a documentation page. */
export interface Example {
  /** The page's path, relative to the repository's root. */
  readonly page: string
  readonly text: string
}

/** The blocks of one language in a page, in order. */
export function examplesOf(page: string, language: string): Example[] {
  const blocks = readFileSync(join(ROOT, page), 'utf8').matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, 'gms'))
  return [...blocks].map(([, text = '']) => ({ page, text }))
}

/** The packages that have exports, by name. If two have the same name, the later one in `PACKAGES` is used. */
function packages(): Map<string, Package> {
  const found = PACKAGES.map((path): Package => {
    const directory = join(ROOT, path)
    return { ...(JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as Package), folder: directory }
  })
  return new Map(found.filter(({ exports }) => exports !== undefined).map((each) => [each.name, each]))
}

/** Maps every public import to its built type declarations. */
export function typePaths(): Record<string, string[]> {
  const paths: Record<string, string[]> = {}
  for (const { name, folder: directory, exports = {} } of packages().values()) {
    for (const [entry, target] of Object.entries(exports)) {
      if (typeof target !== 'string' && target.types !== undefined)
        paths[name + entry.slice(1)] = [join(directory, target.types)]
    }
  }
  return paths
}

/** Sets up the directory as a project with the packages installed. */
export function installInto(directory: string): void {
  writeFileSync(join(directory, 'package.json'), '{ "type": "module" }\n')
  for (const { name, folder: target } of packages().values()) {
    const link = join(directory, 'node_modules', name)
    mkdirSync(dirname(link), { recursive: true })
    symlinkSync(target, link)
  }
}
