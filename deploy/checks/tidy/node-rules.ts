/**
 * Checks that the libraries use only APIs of the oldest supported Node.
 *
 * The compiler rejects newer language features, as long as its `lib` option stays old. It cannot reject newer Node
 * APIs, because the installed types describe a current Node. Those APIs are therefore checked against a list.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isTestFile, type SourceFile } from './source-tree.ts'
import { importSpecifiers, readSyntax } from './syntax.ts'

/**
 * APIs that the checkout's Node has and the oldest supported one lacks. `packages/platforms.long.test.ts` verifies the
 * list, and writes it with `UPDATE=1`.
 */
export const NEWER_APIS_PATH: string = join(import.meta.dirname, 'testdata', 'newer-node-apis.txt')

/** Matches every file that the published entry points load, except the CLI, which requires a newer Node. */
const LIBRARY = /^(broker|consumer|producer|proto)\/(.*\/)?src\/|^deploy\/src\/(embed|exports)\//
/** This directory is exempt, because its code runs only in this checkout. */
const MUTATION_HARNESS = 'broker/raft-ts/src/testing/harness/'
const ALLOWED_LIBS: ReadonlySet<string> = new Set(['ES2023', 'ESNext.Disposable', 'DOM', 'DOM.Iterable'])
const IMPORT = /^import (?!type )([^']+?) from '([^']+)'/gm

/** Reports each use of an API that the oldest supported Node lacks. */
export function newerApis(files: readonly SourceFile[]): string[] {
  const newer = new Set(readFileSync(NEWER_APIS_PATH, 'utf8').split('\n'))
  return files
    .filter(({ path }) => LIBRARY.test(path) && !isTestFile(path) && !path.startsWith(MUTATION_HARNESS))
    .flatMap((file) =>
      [...new Set(apisOf(file))]
        .filter((name) => newer.has(name))
        .map((name) => `${file.path} uses ${name}, which the oldest supported Node lacks`),
    )
}

/** Reports entries of the `lib` compiler option that are too new. @param files tsconfig files. */
export function newerLibOptions(files: readonly SourceFile[]): string[] {
  return files.flatMap(({ path, text }) => {
    const { compilerOptions } = JSON.parse(text) as { compilerOptions?: { lib?: string[] } }
    return (compilerOptions?.lib ?? [])
      .filter((lib) => !ALLOWED_LIBS.has(lib))
      .map((lib) => `${path} has the lib ${lib}, which the oldest supported Node lacks`)
  })
}

/** Lists the APIs that a file uses: globals as `URL.parse`, modules as `node:fs`, and exports as `node:fs.glob`. */
function apisOf(file: SourceFile): string[] {
  const bindings = importedBindings(file.text)
  const usedNames = readSyntax(file).names.map(({ name }) => {
    const [first = '', ...rest] = name.split('.')
    return [bindings.get(first) ?? first, ...rest].join('.')
  })
  return [...importSpecifiers(file.text), ...bindings.values(), ...usedNames]
}

/** Maps each imported name to a module or `module.export`. */
function importedBindings(text: string): Map<string, string> {
  const bindings = new Map<string, string>()
  for (const [, clause = '', module = ''] of text.matchAll(IMPORT)) {
    const moduleBinding = /^(?:\* as )?(\w+)/.exec(clause)?.[1]
    if (moduleBinding !== undefined) bindings.set(moduleBinding, module)
    for (const [, name = '', alias = name] of clause.matchAll(/[{,]\s*(?!type )(\w+)(?: as (\w+))?/g)) {
      bindings.set(alias, `${module}.${name}`)
    }
  }
  return bindings
}
