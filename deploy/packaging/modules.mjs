/**
 * Builds the ES modules of the package: one bundle of the libraries, the CLI and the worker threads, split into chunks
 * so that each entry point loads only the code that it imports.
 *
 * The code is not minified, and a comment before each module names its source file. Stack traces are therefore readable
 * without source maps.
 */
import { join, posix, relative, sep } from 'node:path'
import { build } from 'esbuild'
import { importMetaPlugin, OLD_NODE_BANNER, resolvePlugin } from './bundle.mjs'
import { withoutDocComments } from './doc-comments.mjs'
import { DIST, entrySources, filesBelow, publicEntries, ROOT, relativeSpecifier, writeOutput } from './workspace.mjs'

/** The entry files of processes and worker threads, which are started by their path. */
const PROGRAM = /^deploy\/src\/main\.ts$|\/([\w-]+-worker|worker-main)\.ts$/
const TEST_DIRECTORY = /\/(test|testing|fuzzing)\//
/** A top-level class that refers to itself. esbuild prefixes its name with `_`. */
const RENAMED_CLASS = /^var (\w+) = class _\1 [\s\S]*?^};$/gm

export async function buildModules(packages) {
  const programs = packages
    .flatMap(({ directory }) => filesBelow(`${directory}/src`))
    .filter((source) => PROGRAM.test(source) && !TEST_DIRECTORY.test(source))
    .map((source) => ({ in: source, out: source.replace('/src/', '/').replaceAll('/', '-').slice(0, -'.ts'.length) }))
  const libraries = publicEntries(packages).map((entry) => ({
    in: entry.source,
    out: posix.basename(entry.default, '.js'),
  }))
  const { outputFiles } = await build({
    entryPoints: [...libraries, ...programs],
    absWorkingDir: ROOT,
    outdir: DIST,
    write: false,
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    banner: { js: OLD_NODE_BANNER },
    logLevel: 'error',
    plugins: [workspaceImports(packages), packagedImportMeta(packages)],
  })
  for (const { path, text } of outputFiles)
    writeOutput(relative(DIST, path), await withoutDocComments(restoreClassNames(text)))
  for (const program of programs) {
    const path = packagedPath(program.in)
    writeOutput(path, `export * from '${relativeSpecifier(path, `${program.out}.js`)}'\n`)
  }
}

/** The path in `dist` that a module has as its `import.meta.url`. Only programs have a file there. */
function packagedPath(source) {
  return source.replace(/\.ts$/, '.js')
}

/** An esbuild plugin that resolves our packages to their sources. All other packages stay external. */
function workspaceImports(packages) {
  const sources = entrySources(packages)
  return resolvePlugin(/^[^.]/, ({ path, kind }) => {
    if (kind === 'entry-point') return null
    return sources.has(path) ? { path: join(ROOT, sources.get(path)) } : { path, external: true }
  })
}

/**
 * An esbuild plugin that makes `import.meta` refer to each module's {@link packagedPath}, relative to which it finds
 * programs and data files. All chunks are directly in `dist`.
 */
function packagedImportMeta(packages) {
  return importMetaPlugin(/\.ts$/, (text, path) => {
    const source = relative(ROOT, path).split(sep).join('/')
    const rewritten = text
      .replaceAll('import.meta.url', '$url')
      .replace(/import\.meta\.resolve\('([^']+)'\)/g, (_, name) => {
        return `new URL('${relativeSpecifier(source, dataFilePath(name, packages))}', $url).href`
      })
    if (rewritten.includes('import.meta.')) {
      throw new Error(`${source}: only import.meta.url and import.meta.resolve of a literal are supported`)
    }
    // An application that is bundled as CommonJS has no URL, and webpack would take the first argument of
    // `new URL(path, import.meta.url)` for a file to copy.
    const url = `((base) => base && new URL('./${packagedPath(source)}', base).href)(import.meta.url)`
    return `const $url = ${url};${rewritten}`
  })
}

/** @param name such as `@stratalog/proto/schema/openapi.json`. */
function dataFilePath(name, packages) {
  const owner = packages.find(({ manifest }) => name.startsWith(`${manifest.name}/`))
  if (owner === undefined) throw new Error(`${name} is not a file of a workspace package`)
  return posix.join(owner.directory, name.slice(owner.manifest.name.length))
}

/** Undoes a renaming that stack traces and logs would show. esbuild's `keepNames` would slow down every closure. */
function restoreClassNames(text) {
  return text.replace(RENAMED_CLASS, (code, name) => code.replace(new RegExp(`\\b_${name}\\b`, 'g'), name))
}
