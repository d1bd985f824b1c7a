/**
 * Preloaded with `node --import`: applies a mutant (a deliberate bug, for mutation testing) to the sources as they are
 * loaded. Throws if a file to be changed no longer contains the expected text.
 */
import { registerHooks } from 'node:module'
import { applyEdit, type MutantDefinition } from './mutant-definition.ts'

/** Environment variable with the mutant and the URL of its source directory, as JSON. */
const MUTANT_VARIABLE = 'MUTANT'

const { directory, bug } = JSON.parse(process.env[MUTANT_VARIABLE] ?? '{}') as {
  readonly directory: string
  readonly bug: MutantDefinition<unknown>
}

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context)
    const edits = bug.edits.filter(({ file }) => url === new URL(file, directory).href)
    if (edits.length === 0) return loaded
    return { ...loaded, source: edits.reduce((text, edit) => applyEdit(text, edit, bug.name), String(loaded.source)) }
  },
})
