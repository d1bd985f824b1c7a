/** Rules on imports between packages and between directories, and on import cycles. */
import { posix } from 'node:path'
import { type Layers, packageOf, type WorkspacePackage } from './layers.ts'
import { isTestFile, type SourceFile } from './source-tree.ts'
import { importSpecifiers } from './syntax.ts'

const TEST_SUPPORT = 'deploy/test-support'

export interface FileImports {
  readonly path: string
  /** Files of the repository, by relative import, types included. */
  readonly files: readonly string[]
  /** Everything else, as written. */
  readonly modules: readonly string[]
}

export function readImports(files: readonly SourceFile[]): FileImports[] {
  return files.map(({ path, text }) => {
    const specifiers = importSpecifiers(text)
    const relative = specifiers.filter((each) => each.startsWith('.'))
    return {
      path,
      files: relative.map((each) => posix.join(posix.dirname(path), each)),
      modules: specifiers.filter((each) => !each.startsWith('.')),
    }
  })
}

/** Imports of another package that the table does not allow, or that the package does not export. */
export function packageViolations(
  imports: readonly FileImports[],
  layers: Layers,
  packages: readonly WorkspacePackage[],
): string[] {
  const problems: string[] = []
  for (const { path, files, modules } of imports) {
    const own = packageOf(path, packages)
    if (own === null) continue
    for (const file of files) {
      const target = packageOf(file, packages)
      if (target !== own) problems.push(`${path} reaches into ${file}: import ${target?.name ?? 'it'} by name`)
    }
    for (const module of modules) {
      const target = packages.find((each) => module === each.name || module.startsWith(`${each.name}/`))
      if (target === undefined) continue
      if (!target.entries.some((entry) => matchesEntry(module, entry))) {
        problems.push(`${path} imports ${module}, which ${target.name} does not export`)
      }
      if (target === own) {
        if (!isTestFile(path)) problems.push(`${path} imports its own package by name`)
        continue
      }
      if (target.directory === TEST_SUPPORT && (isTestFile(path) || /\/testing\/|^deploy\/checks\//.test(path)))
        continue
      const row = layers.packages[own.directory]
      const allowed = isTestFile(path) ? [...(row?.imports ?? []), ...(row?.testOnly ?? [])] : (row?.imports ?? [])
      if (!allowed.includes(target.directory)) problems.push(`${path} imports ${module}: ${own.directory} may not`)
    }
  }
  return problems
}

/** Reports imports from a higher layer. Tests may import anything in their package. */
export function columnViolations(imports: readonly FileImports[], columns: Layers['columns']): string[] {
  return Object.entries(columns).flatMap(([base, column]) =>
    imports
      .filter(({ path }) => path.startsWith(`${base}/`) && !isTestFile(path))
      .flatMap(({ path, files }) => {
        const own = directoryWithin(path, base)
        if (own === 'testing') return []
        if (!column.includes(own)) return [`${path}: the directory ${own} is not in layers.json`]
        return files
          .filter(
            (file) => file.startsWith(`${base}/`) && column.indexOf(directoryWithin(file, base)) < column.indexOf(own),
          )
          .map((file) => `${path} imports ${file}: ${directoryWithin(file, base)} is above ${own}`)
      }),
  )
}

/** Reports imports outside a directory's allowlist. */
export function reachViolations(imports: readonly FileImports[], reaches: Layers['reaches']): string[] {
  return Object.entries(reaches).flatMap(([folder, allowed]) =>
    imports
      .filter(({ path }) => path.startsWith(`${folder}/`) && !isTestFile(path))
      .flatMap(({ path, files }) =>
        files
          .filter((file) => !allowed.some((each) => file.startsWith(`${each}/`)))
          .map((file) => `${path} imports ${file}: ${folder} may not`),
      ),
  )
}

/** Files that use protobuf messages outside of the codecs. */
export function protobufViolations(files: readonly SourceFile[], allowedPaths: Layers['protobuf']): string[] {
  return Object.entries(allowedPaths).flatMap(([base, allowed]) =>
    files
      .filter(({ path, text }) => {
        const relativePath = path.slice(base.length + 1)
        return (
          path.startsWith(`${base}/`) &&
          !isTestFile(path) &&
          !relativePath.startsWith('testing/') &&
          !allowed.some((each) => relativePath === each || relativePath.startsWith(`${each}/`)) &&
          /import (type )?\{[^}]*\bstratalog\b[^}]*\} from '@stratalog\/proto'/.test(text)
        )
      })
      .map(({ path }) => `${path} uses protobuf messages: take plain objects from the codec`),
  )
}

/** Reports every file in an import cycle, type imports included, with its shortest cycle: `a -> b -> a`. */
export function importCycles(imports: readonly FileImports[]): string[] {
  const filesOf = new Map(imports.map(({ path, files }) => [path, files]))
  return imports.flatMap(({ path: start }) => {
    const trails = [[start]]
    const seen = new Set<string>()
    for (const trail of trails) {
      for (const next of filesOf.get(trail.at(-1)!) ?? []) {
        if (next === start) return [[...trail, start].join(' -> ')]
        if (!seen.has(next)) trails.push([...trail, next])
        seen.add(next)
      }
    }
    return []
  })
}

function directoryWithin(path: string, base: string): string {
  const rest = path.slice(base.length + 1)
  return rest.includes('/') ? rest.slice(0, rest.indexOf('/')) : '.'
}

function matchesEntry(module: string, entry: string): boolean {
  return entry.endsWith('*') ? module.startsWith(entry.slice(0, -1)) : module === entry
}
