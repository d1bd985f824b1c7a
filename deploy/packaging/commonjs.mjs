/**
 * Builds the CommonJS form of the package, for loaders that cannot `require` an ES module, such as Jest.
 *
 * All entry points share one bundle, so that they have the same classes and state. Each entry point evaluates only the
 * modules that it imports.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { build } from 'esbuild'
import { OLD_NODE_BANNER, resolvePlugin } from './bundle.mjs'
import { withoutDocComments } from './doc-comments.mjs'
import { publicEntries, ROOT } from './workspace.mjs'

const BUNDLE = 'bundle.cjs'
const LICENSES = 'THIRD-PARTY-LICENSES.txt'
/** Dependencies without a usable CommonJS build. They and their imports are bundled; all others stay external. */
const ESM_ONLY = /^(@badrap\/valita|@uwdata\/flechette|hyparquet|hyparquet-writer|jose|string-width)(\/|$)/
const INSTALLED_PACKAGE = /^.*node_modules\/(@[^/]+\/)?[^/]+/
/** A class that refers to itself. esbuild appends a number to its name. */
const RENAMED_CLASS = /^( +)(\w+) = class (\2\d+) [\s\S]*?^\1};$/gm

/** Converts the ES modules, which must already be built. The root's `exports` name the files to write. */
export async function buildCommonJs(packages) {
  const entries = publicEntries(packages)
  const outdir = join(ROOT, dirname(entries[0].require))
  const loaders = entries.map((entry) => `exports['${entry.default}'] = () => require('${entry.default}')`)
  const banner = [
    "'use strict'",
    OLD_NODE_BANNER,
    `// Generated. ${LICENSES} has the licenses of the dependencies in this file.`,
    // Modules find programs and data files relative to the directory of the ES modules.
    "const $chunkUrl = require('node:url').pathToFileURL(require('node:path').join(__dirname, '..', 'index.js')).href;",
  ]
  const { metafile } = await build({
    stdin: { contents: loaders.join('\n'), resolveDir: ROOT },
    absWorkingDir: ROOT,
    outfile: join(outdir, BUNDLE),
    bundle: true,
    format: 'cjs',
    platform: 'node',
    mainFields: ['module', 'main'],
    target: 'node26',
    // Jest rejects `import()` unless Node runs with --experimental-vm-modules.
    supported: { 'dynamic-import': false },
    define: { 'import.meta.url': '$chunkUrl' },
    banner: { js: banner.join('\n') },
    metafile: true,
    logLevel: 'error',
    plugins: [resolvePlugin(/^[^.]/, resolveDependency)],
  })
  const code = restoreClassNames(readFileSync(join(outdir, BUNDLE), 'utf8'))
  writeFileSync(join(outdir, BUNDLE), await withoutDocComments(code))
  for (const entry of entries) {
    writeFileSync(join(ROOT, entry.require), `module.exports = require('./${BUNDLE}')['${entry.default}']()\n`)
  }
  writeFileSync(join(outdir, LICENSES), licensesOf(Object.keys(metafile.inputs)))
}

/** Undoes a renaming that stack traces and logs would show. */
function restoreClassNames(text) {
  return text.replace(RENAMED_CLASS, (code, _, name, renamed) =>
    code.replace(new RegExp(`\\b${renamed}\\b`, 'g'), name),
  )
}

function resolveDependency({ path, importer }) {
  return ESM_ONLY.test(path) || isDependency(importer) ? null : { path, external: true }
}

/** Whether a file belongs to a dependency. Uses the relative path, as the checkout itself may be in `node_modules`. */
function isDependency(path) {
  return relative(ROOT, path).split(sep).includes('node_modules')
}

/** @param inputs paths of the bundled modules, relative to the root. */
function licensesOf(inputs) {
  const directories = new Set(inputs.flatMap((path) => INSTALLED_PACKAGE.exec(path)?.[0] ?? []))
  const sections = [...directories].sort().map((directory) => {
    const read = (file) => readFileSync(join(ROOT, directory, file), 'utf8')
    const { name, version } = JSON.parse(read('package.json'))
    const license = readdirSync(join(ROOT, directory)).find((file) => /^licen[sc]e/i.test(file))
    if (license === undefined) throw new Error(`${name} has no license file`)
    return `${name} ${version}\n\n${read(license).trim()}\n`
  })
  return sections.join('\n\n')
}
