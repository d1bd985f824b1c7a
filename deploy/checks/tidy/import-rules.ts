/** Rules on imports between packages and between directories, and on import cycles. */
import { posix } from 'node:path'
import { type Layers, packageOf, type WorkspacePackage } from './layers.ts'
import { isTestFile, type SourceFile } from './source-tree.ts'
import { importSpecifiers } from './syntax.ts'

const TEST_SUPPORT = 'proto/test-support'

export interface FileImports {
  readonly path: string
  /** The repository files that it imports by relative path, including type imports. */
  readonly files: readonly string[]
  /** All other import specifiers, as written. */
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

/** Reports imports of another package that layers.json does not allow, or that the package does not export. */
export function packageViolations(
  imports: readonly FileImports[],
  layers: Layers,
  packages: readonly WorkspacePackage[],
): string[] {
  const problems: string[] = []
  for (const { path, files, modules } of imports) {
    const importingPackage = packageOf(path, packages)
    if (importingPackage === null) continue
    for (const file of files) {
      const target = packageOf(file, packages)
      if (target !== importingPackage)
        problems.push(`${path} reaches into ${file}: import ${target?.name ?? 'it'} by name`)
    }
    for (const module of modules) {
      const target = packages.find((each) => module === each.name || module.startsWith(`${each.name}/`))
      if (target === undefined) continue
      if (!target.entries.some((entry) => matchesEntry(module, entry))) {
        problems.push(`${path} imports ${module}, which ${target.name} does not export`)
      }
      if (target === importingPackage) {
        if (!isTestFile(path) && !path.includes('/example/')) problems.push(`${path} imports its own package by name`)
        continue
      }
      if (target.directory === TEST_SUPPORT && (isTestFile(path) || /\/testing\/|^deploy\/checks\//.test(path)))
        continue
      const packageRules = layers.packages[importingPackage.directory]
      const allowed = isTestFile(path)
        ? [...(packageRules?.imports ?? []), ...(packageRules?.testOnly ?? [])]
        : (packageRules?.imports ?? [])
      if (!allowed.includes(target.directory))
        problems.push(`${path} imports ${module}: ${importingPackage.directory} may not`)
    }
  }
  return problems
}

/**
 * Reports imports from a higher layer. Tests may import anything in their package.
 * @param layersBySourceRoot the directories of each `src`, from the top layer to the bottom.
 */
export function layerViolations(imports: readonly FileImports[], layersBySourceRoot: Layers['columns']): string[] {
  return Object.entries(layersBySourceRoot).flatMap(([base, layerOrder]) =>
    imports
      .filter(({ path }) => path.startsWith(`${base}/`) && !isTestFile(path))
      .flatMap(({ path, files }) => {
        const importingDirectory = topDirectoryWithin(path, base)
        if (importingDirectory === 'testing') return []
        if (!layerOrder.includes(importingDirectory))
          return [`${path}: the directory ${importingDirectory} is not in layers.json`]
        return files
          .filter(
            (file) =>
              file.startsWith(`${base}/`) &&
              layerOrder.indexOf(topDirectoryWithin(file, base)) < layerOrder.indexOf(importingDirectory),
          )
          .map((file) => `${path} imports ${file}: ${topDirectoryWithin(file, base)} is above ${importingDirectory}`)
      }),
  )
}

/** Reports imports outside a directory's allowlist. */
export function allowlistViolations(imports: readonly FileImports[], allowlists: Layers['reaches']): string[] {
  return Object.entries(allowlists).flatMap(([directory, allowed]) =>
    imports
      .filter(({ path }) => path.startsWith(`${directory}/`) && !isTestFile(path))
      .flatMap(({ path, files }) =>
        files
          .filter((file) => !allowed.some((each) => file.startsWith(`${each}/`)))
          .map((file) => `${path} imports ${file}: ${directory} may not`),
      ),
  )
}

/** Reports files that use protobuf messages outside of the codecs. */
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
  const importsByFile = new Map(imports.map(({ path, files }) => [path, files]))
  return imports.flatMap(({ path: start }) => {
    const chains = [[start]]
    const seen = new Set<string>()
    for (const chain of chains) {
      for (const next of importsByFile.get(chain.at(-1)!) ?? []) {
        if (next === start) return [[...chain, start].join(' -> ')]
        if (!seen.has(next)) chains.push([...chain, next])
        seen.add(next)
      }
    }
    return []
  })
}

function topDirectoryWithin(path: string, base: string): string {
  const relativePath = path.slice(base.length + 1)
  return relativePath.includes('/') ? relativePath.slice(0, relativePath.indexOf('/')) : '.'
}

function matchesEntry(module: string, entry: string): boolean {
  return entry.endsWith('*') ? module.startsWith(entry.slice(0, -1)) : module === entry
}
