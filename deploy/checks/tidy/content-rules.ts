/** Lint rules for the content of the repository's files. Each function returns one message per violation. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Layers } from './layers.ts'
import { isTestFile, ROOT, type SourceFile } from './source-tree.ts'
import { importSpecifiers, readSyntax } from './syntax.ts'

/**
 * Reports cores that use a clock, randomness, timers, the process or I/O. A core is a file or directory that
 * layers.json lists as deterministic.
 */
export function impureCores(files: readonly SourceFile[], cores: Layers['cores']): string[] {
  const problems: string[] = []
  for (const file of files) {
    if (isTestFile(file.path) || !cores.paths.some((core) => file.path === core || file.path.startsWith(`${core}/`)))
      continue
    for (const { name, line } of readSyntax(file).names) {
      if (cores.forbiddenNames.includes(name)) problems.push(`${file.path}:${line} uses ${name}; pass it in`)
    }
    for (const module of importSpecifiers(file.text)) {
      if (cores.forbiddenImports.includes(module)) problems.push(`${file.path} imports ${module}; keep it in a shell`)
    }
  }
  return problems
}

export function missingCores(cores: Layers['cores']): string[] {
  return cores.paths
    .filter((path) => !existsSync(join(ROOT, path)))
    .map((path) => `layers.json: ${path} does not exist`)
}

/** Matches names of secrets. These must not be compared by `===` or `equals`, whose timing leaks their content. */
const SECRET = String.raw`\b\w*(?:[pP]assword|[sS]ecret|[sS]toredKey|[sS]erverKey|[cC]lientKey|[pP]roof|[sS]ignature)`
const UNSAFE_COMPARISONS: readonly RegExp[] = [
  new RegExp(String.raw`${SECRET}\s*[!=]==(?!\s*(?:''|null\b|undefined\b))`),
  new RegExp(String.raw`[!=]==\s*(?:\w+\??\.)*${SECRET}\b(?!\.length)`),
  new RegExp(String.raw`${SECRET}\.equals\(|\.equals\((?:\w+\??\.)*${SECRET}\b`),
]

/** Reports secrets that are compared by anything but `timingSafeEqual`. */
export function unsafeSecretComparisons(files: readonly SourceFile[]): string[] {
  return files
    .filter(({ path }) => !isTestFile(path))
    .flatMap(({ path, text }) =>
      text.split('\n').flatMap((line, index) => {
        const isUnsafe = UNSAFE_COMPARISONS.some((pattern) => pattern.test(line))
        return isUnsafe ? [`${path}:${index + 1} compares a secret: use timingSafeEqual`] : []
      }),
    )
}

/** Patterns of unseeded randomness, each with the replacement to use. */
const UNSEEDED: readonly (readonly [RegExp, string])[] = [
  [/^import .* from 'fast-check'/, "import * as fc from '@stratalog/test-support/fast-check'"],
  [/^(?!\s*(\/\/|\/?\*)).*(?<!delete )\bMath\.random\b/, 'testRandom'],
  [/^import .*\brandom(Int|Bytes|Fill\w*)\b.* from 'node:crypto'/, 'testRandom'],
]

/** Reports sources of randomness in tests that `TEST_SEED` does not control. */
export function unseededRandomness(files: readonly SourceFile[]): string[] {
  return files
    .filter(({ path }) => isTestFile(path))
    .flatMap(({ path, text }) =>
      text
        .split('\n')
        .flatMap((line, index) =>
          UNSEEDED.filter(([pattern]) => pattern.test(line)).map(
            ([, replacement]) => `${path}:${index + 1} does not depend on TEST_SEED: use ${replacement}`,
          ),
        ),
    )
}

const FORBIDDEN_CONTENT: readonly (readonly [RegExp, string])[] = [
  [/(?<![\w.~-])\/(?:home|root|Users|work|farm)\/[a-zA-Z.]/, 'an absolute path of one machine'],
  [/registry\.npmjs|registry\.yarnpkg|repo1?\.maven\.org|deb\.debian\.org/i, 'the name of a registry host'],
  [/\bTODO\b|\bFIXME\b|\bXXX\b/, 'an unfinished note'],
]

export function forbiddenContent(files: readonly SourceFile[]): string[] {
  return files
    .filter(({ path }) => !path.endsWith('tidy/content-rules.ts') && path !== 'pnpm-lock.yaml')
    .flatMap(({ path, text }) =>
      text
        .split('\n')
        .flatMap((line, index) =>
          FORBIDDEN_CONTENT.filter(([pattern]) => pattern.test(line)).map(
            ([, what]) => `${path}:${index + 1} has ${what}`,
          ),
        ),
    )
}

const SHORT_FILE_LINES = 5

/** Reports source files without an opening comment. Very short files are exempt. */
export function filesWithoutHeader(files: readonly SourceFile[]): string[] {
  return files
    .filter(({ path, text }) => !isTestFile(path) && text.split('\n').length > SHORT_FILE_LINES)
    .filter(({ text }) => !/^(#![^\n]*\n)?(\/\/ @ts-nocheck\n)?\/\*\*\n/.test(text))
    .filter(({ text }) => !text.startsWith('/** ') && !text.startsWith('// '))
    .map(({ path }) => `${path} does not begin with a comment that describes it`)
}

export function longFiles(files: readonly SourceFile[], sizes: Layers['sizes']): string[] {
  return files.flatMap(({ path, text }) => {
    const lineCount = text.split('\n').length - 1
    return lineCount > sizes.fileLinesMax ? [`${path} has ${lineCount} lines, at most ${sizes.fileLinesMax}`] : []
  })
}

/** Reports functions that are longer than allowed, and exceptions in layers.json that could be lowered or removed. */
export function longFunctions(files: readonly SourceFile[], sizes: Layers['sizes']): string[] {
  const problems: string[] = []
  const unusedExceptions = new Map(Object.entries(sizes.longFunctions))
  for (const file of files) {
    // A short file has no long function, and reading its syntax takes time.
    if (isTestFile(file.path) || file.text.split('\n').length <= sizes.functionLinesMax) continue
    for (const { name, line, lineCount } of readSyntax(file).functions) {
      if (lineCount <= sizes.functionLinesMax) continue
      const id = `${file.path}#${name}`
      const allowedLineCount = unusedExceptions.get(id) ?? sizes.functionLinesMax
      unusedExceptions.delete(id)
      if (lineCount > allowedLineCount)
        problems.push(`${file.path}:${line} ${name} has ${lineCount} lines, at most ${allowedLineCount}`)
      if (lineCount < allowedLineCount) problems.push(`layers.json: lower longFunctions["${id}"] to ${lineCount}`)
    }
  }
  for (const id of unusedExceptions.keys())
    problems.push(`layers.json: longFunctions["${id}"] is no longer long: remove the row`)
  return problems
}
