/**
 * Speeds up process startup. `npm test` preloads this file into every process. It has no effect on Node versions
 * without `module.registerHooks`.
 *
 * Programs that tests start often are bundled (see bundled-programs.ts), which halves the CPU time of loading them. Our
 * other sources are resolved from the import specifier alone, without Node's lookups of the file and of package.json
 * files.
 */
import { readFileSync } from 'node:fs'
import * as module from 'node:module'

const manifest = process.env['TEST_PROGRAMS']
/** Location of each bundled program, by its source URL. */
const programs = manifest === undefined ? {} : JSON.parse(readFileSync(manifest, 'utf8'))

module.registerHooks?.({
  resolve(specifier, context, next) {
    // Only the entry point of a process or thread has no parent.
    const program = context.parentURL === undefined ? programs[next(specifier, context).url] : undefined
    if (program !== undefined) return { url: program, format: 'module', shortCircuit: true }
    const isSource = specifier.startsWith('.') && specifier.endsWith('.ts') && context.conditions.includes('import')
    if (!isSource) return next(specifier, context)
    const { href } = new URL(specifier, context.parentURL)
    return { url: href, format: 'module-typescript', shortCircuit: true }
  },
})
