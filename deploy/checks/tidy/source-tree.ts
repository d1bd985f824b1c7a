/** Reads the files of the repository. Paths are relative to its root and use `/` as the separator. */
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const ROOT: string = dirname(dirname(dirname(dirname(fileURLToPath(import.meta.url)))))

/** Directory names that never hold sources, wherever they are. */
const SKIPPED_NAMES = new Set(['node_modules', 'dist', '.git', 'testdata'])
/** Generated code and the output of runs. Source directories may have the same names, so these are full paths. */
const SKIPPED_PATHS = new Set([
  'data',
  'bench/out',
  'proto/generated',
  'proto/src/generated',
  'proto/kafka/src/generated',
])

export interface SourceFile {
  readonly path: string
  readonly text: string
}

export function isTestFile(path: string): boolean {
  return /\.test\.m?ts$/.test(path) || /(^|\/)test\//.test(path)
}

/** Reads all files with one of these endings, sorted by path. Walks the disk, so untracked files are included. */
export function readTree(suffixes: readonly string[], root: string = ROOT): SourceFile[] {
  const files: SourceFile[] = []
  const walk = (directory: string): void => {
    for (const entry of readdirSync(join(root, directory), { withFileTypes: true })) {
      const path = directory === '' ? entry.name : `${directory}/${entry.name}`
      if (entry.isDirectory()) {
        if (!SKIPPED_NAMES.has(entry.name) && !SKIPPED_PATHS.has(path)) walk(path)
      } else if (suffixes.some((suffix) => entry.name.endsWith(suffix))) {
        files.push({ path, text: readFileSync(join(root, path), 'utf8') })
      }
    }
  }
  walk('')
  return files.sort((a, b) => (a.path < b.path ? -1 : 1))
}

export function readTestFiles(): SourceFile[] {
  return readTree(['.test.ts', '.test.mjs'])
}
