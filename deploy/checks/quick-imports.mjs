/**
 * Speeds up process startup. `npm test` preloads this file into every process. It has no effect on Node versions
 * without `module.registerHooks`.
 *
 * Test files, and the programs and threads that they start often, are loaded from a bundle (see test-bundle.ts). Our
 * other sources are resolved from the import specifier alone, without Node's lookups of the file and of package.json
 * files.
 */
import { readFileSync } from 'node:fs'
import * as module from 'node:module'

const manifest = process.env['TEST_BUNDLE']
/** The location of each bundled entry point, by its source URL. */
const bundled = manifest === undefined ? {} : JSON.parse(readFileSync(manifest, 'utf8'))

module.registerHooks?.({
  resolve(specifier, context, next) {
    // Entry points are imported by their URL, whereas modules import each other by relative paths or package names.
    const isEntryPoint = specifier.startsWith('file:') || context.parentURL === undefined
    const url = isEntryPoint ? bundled[next(specifier, context).url] : undefined
    if (url !== undefined) return { url, format: 'module', shortCircuit: true }
    const isSource = specifier.startsWith('.') && specifier.endsWith('.ts') && context.conditions.includes('import')
    if (!isSource) return next(specifier, context)
    const { href } = new URL(specifier, context.parentURL)
    return { url: href, format: 'module-typescript', shortCircuit: true }
  },
})
