/**
 * Preloaded with `node --import`: applies a mutant (a deliberate bug, for mutation testing) to the sources as they are
 * loaded. Throws if a file to be changed no longer contains the expected text.
 */
import { registerHooks } from 'node:module'
import { applyEdit, type PlantedBug } from './planted-bug.ts'

/** Environment variable with the mutant and the URL of its source directory, as JSON. */
const PLANTED_BUG = 'PLANTED_BUG'

const { folder, bug } = JSON.parse(process.env[PLANTED_BUG] ?? '{}') as {
  readonly folder: string
  readonly bug: PlantedBug<unknown>
}

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context)
    const edits = bug.edits.filter(({ file }) => url === folder + file)
    if (edits.length === 0) return loaded
    return { ...loaded, source: edits.reduce((text, edit) => applyEdit(text, edit, bug.name), String(loaded.source)) }
  },
})
