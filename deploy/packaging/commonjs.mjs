/**
 * Builds the CommonJS form of the package, for loaders that cannot `require` an ES module: Jest, and Node before 20.19
 * and 22.12.
 *
 * All entry points share one bundle, so that they have the same classes and state. Each entry point evaluates only the
 * modules that it imports.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, posix, relative, sep } from 'node:path'
import { build } from 'esbuild'

const BUNDLE = 'bundle.cjs'
const LICENSES = 'THIRD-PARTY-LICENSES.txt'
/** Dependencies without a usable CommonJS build. They and their imports are bundled; all others stay external. */
const ESM_ONLY = /^(@badrap\/valita|@uwdata\/flechette|hyparquet|hyparquet-writer|jose|string-width)(\/|$)/
const INSTALLED_PACKAGE = /^.*node_modules\/(@[^/]+\/)?[^/]+/

/** @param root the package directory, with its ES modules already built. Its `exports` name the files to write. */
export async function buildCommonJs(root) {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const entries = Object.entries(exports).filter(([, target]) => target.require !== undefined)
  const outdir = join(root, dirname(entries[0][1].require))
  const loaders = entries.map(([name, target]) => `exports['${name}'] = () => require('${target.default}')`)
  const { metafile } = await build({
    stdin: { contents: loaders.join('\n'), resolveDir: root },
    absWorkingDir: root,
    outfile: join(outdir, BUNDLE),
    bundle: true,
    format: 'cjs',
    platform: 'node',
    mainFields: ['module', 'main'],
    target: 'node20.12',
    // Jest rejects `import()` unless Node runs with --experimental-vm-modules.
    supported: { 'dynamic-import': false },
    banner: { js: `'use strict'\n// Generated. ${LICENSES} has the licenses of the dependencies in this file.` },
    metafile: true,
    logLevel: 'error',
    plugins: [externalDependencies(), moduleLocations(outdir)],
  })
  for (const [name, target] of entries) {
    writeFileSync(join(root, target.require), `module.exports = require('./${BUNDLE}')['${name}']()\n`)
  }
  writeFileSync(join(outdir, LICENSES), licensesOf(root, Object.keys(metafile.inputs)))
}

function externalDependencies() {
  return {
    name: 'external-dependencies',
    setup(build) {
      build.onResolve({ filter: /^[^.]/ }, ({ path, importer }) => {
        const isBundled = ESM_ONLY.test(path) || isDependency(build, importer)
        return isBundled ? null : { path, external: true }
      })
    },
  }
}

/**
 * An esbuild plugin that replaces `import.meta` with the location of the original ES module. Modules find their worker
 * scripts and data files relative to that location.
 */
function moduleLocations(outdir) {
  return {
    name: 'module-locations',
    setup(build) {
      build.onLoad({ filter: /\.js$/ }, ({ path }) => {
        const text = readFileSync(path, 'utf8')
        if (!text.includes('import.meta')) return null
        const location = JSON.stringify(relative(outdir, path).split(sep).join(posix.sep))
        const url = `require('node:url').pathToFileURL(require('node:path').join(__dirname, ${location})).href`
        const rewritten = text
          .replaceAll('import.meta.url', '$url')
          .replaceAll('import.meta.resolve', '((name) => new URL(name, $url).href)')
        if (rewritten.includes('import.meta'))
          throw new Error(`${path}: only url and resolve of import.meta are supported`)
        return { contents: `const $url = ${url};${rewritten}` }
      })
    },
  }
}

/** Whether a file belongs to a dependency. Uses the relative path, as the checkout itself may be in `node_modules`. */
function isDependency(build, path) {
  return relative(build.initialOptions.absWorkingDir, path).split(sep).includes('node_modules')
}

/** @param inputs paths of the bundled modules, relative to `root`. */
function licensesOf(root, inputs) {
  const directories = new Set(inputs.flatMap((path) => INSTALLED_PACKAGE.exec(path)?.[0] ?? []))
  const sections = [...directories].sort().map((directory) => {
    const read = (file) => readFileSync(join(root, directory, file), 'utf8')
    const { name, version } = JSON.parse(read('package.json'))
    const license = readdirSync(join(root, directory)).find((file) => /^licen[sc]e/i.test(file))
    if (license === undefined) throw new Error(`${name} has no license file`)
    return `${name} ${version}\n\n${read(license).trim()}\n`
  })
  return sections.join('\n\n')
}
