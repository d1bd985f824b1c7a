/**
 * Bundles the test files and the programs that they start, because loading hundreds of modules from source costs a
 * process two seconds of CPU time.
 *
 * All test files share one bundle, in which a module is evaluated when it is first imported. Processes run without
 * source maps, which are slow to load; {@link TestBundle.mapToSources} translates the stack traces of failures instead.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { findPackageJSON, isBuiltin, SourceMap } from 'node:module'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, type Plugin, stop } from 'esbuild'
import { bundle, originalImportMeta, WORKSPACE_SPECIFIER } from '../packaging/bundle.mjs'
import { ROOT, readTree } from './tidy/source-tree.ts'

/** The entry points of processes and threads that tests start often. */
const PROGRAM_PATH =
  /^(deploy\/src\/main|bench\/src\/perf\/load\/main|.*\/src\/.*\/(broker-main|client-main|worker-main|test-broker|[a-z-]+-worker))\.ts$/
const TESTS_FILE = 'tests.mjs'
const BUNDLE_POSITION = /(?:file:\/\/)?\/[^\s(]*\/tests\.mjs:(\d+):(\d+)/g

export class TestBundle {
  readonly #directory: string
  #sourceMap: SourceMap | null = null

  private constructor(directory: string) {
    this.#directory = directory
  }

  /** @param testPaths relative to the root of the repository. */
  static async build(directory: string, testPaths: readonly string[]): Promise<TestBundle> {
    mkdirSync(directory, { recursive: true })
    const [tests, programs] = await Promise.all([bundleTests(directory, testPaths), bundlePrograms(directory)])
    // Its service process would keep its memory for the rest of the run.
    await stop()
    const built = new TestBundle(directory)
    const urls = [...tests, ...programs].map((paths) => paths.map((path) => pathToFileURL(path).href))
    writeFileSync(built.manifestPath, JSON.stringify(Object.fromEntries(urls)))
    return built
  }

  /** A JSON file that maps the URL of each bundled source file to the module to load instead; see quick-imports.mjs. */
  get manifestPath(): string {
    return join(this.#directory, 'manifest.json')
  }

  /** Replaces each position in the bundle with the position in its source file. */
  mapToSources(text: string): string {
    return text.replace(BUNDLE_POSITION, (position, line: string, column: string) => {
      this.#sourceMap ??= new SourceMap(JSON.parse(readFileSync(join(this.#directory, `${TESTS_FILE}.map`), 'utf8')))
      const origin = this.#sourceMap.findOrigin(Number(line), Number(column))
      if (!('fileName' in origin)) return position
      return `${resolve(this.#directory, origin.fileName)}:${origin.lineNumber}:${origin.columnNumber}`
    })
  }
}

type Replacement = readonly [source: string, replacement: string]

async function bundleTests(outdir: string, paths: readonly string[]): Promise<Replacement[]> {
  const loaders = paths.map((path) => `() => import('./${path}')`)
  const outfile = join(outdir, TESTS_FILE)
  await build({
    stdin: { contents: `export const load = [${loaders.join(',\n')}]`, resolveDir: ROOT },
    outfile,
    conditions: ['typescript-source'],
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    sourcemap: 'external',
    sourcesContent: false,
    banner: { js: `const require = process.getBuiltinModule('node:module').createRequire(${JSON.stringify(outfile)})` },
    logLevel: 'error',
    plugins: [lazyCommonJsPackages(), originalImportMeta(outdir)],
  })
  return paths.map((path, index) => {
    const loader = join(outdir, `test-${index}.mjs`)
    writeFileSync(loader, `import { load } from './${TESTS_FILE}'\nawait load[${index}]()\n`)
    return [join(ROOT, path), loader]
  })
}

async function bundlePrograms(outdir: string): Promise<Replacement[]> {
  const paths = readTree(['.ts']).flatMap(({ path }) => (PROGRAM_PATH.test(path) ? [join(ROOT, path)] : []))
  const entryPoints = Object.fromEntries(paths.map((path, index) => [`program-${index}`, path]))
  await bundle({ entryPoints, outdir, conditions: ['typescript-source'] })
  return Object.entries(entryPoints).map(([name, path]) => [path, join(outdir, `${name}.js`)])
}

/**
 * Leaves CommonJS packages outside the bundle, as many of them read their own files, and loads each on first use.
 * An external import would be loaded by every process.
 */
function lazyCommonJsPackages(): Plugin {
  return {
    name: 'lazy-commonjs-packages',
    setup(build) {
      build.onResolve({ filter: /^[^.]/ }, async ({ path, kind, resolveDir, namespace, pluginData }) => {
        if (namespace === 'commonjs') return { path, external: true }
        if (pluginData === 'resolving' || isBuiltin(path) || WORKSPACE_SPECIFIER.test(path)) return null
        const resolved = await build.resolve(path, { kind, resolveDir, pluginData: 'resolving' })
        if (resolved.errors.length > 0) return kind === 'import-statement' ? null : { path, external: true }
        // That package loads some of its modules by path, which would duplicate its classes.
        if (isInEsModulePackage(resolved.path) && path !== '@platformatic/kafka') return null
        const required = await build.resolve(path, { kind: 'require-call', resolveDir, pluginData: 'resolving' })
        return { path: required.path || resolved.path, namespace: 'commonjs' }
      })
      build.onLoad({ filter: /./, namespace: 'commonjs' }, ({ path }) => ({
        contents: `module.exports = require(${JSON.stringify(path)})`,
      }))
    },
  }
}

function isInEsModulePackage(path: string): boolean {
  return JSON.parse(readFileSync(findPackageJSON(pathToFileURL(path))!, 'utf8')).type === 'module'
}
