/** Defines mutants for mutation testing. A mutant is a set of source text edits that introduce a deliberate bug. */

/** One replacement; `find` occurs exactly once in the file. */
export interface Edit {
  /** Path relative to the source directory that is being mutated. */
  readonly file: string
  readonly find: string
  readonly replace: string
}

/** A mutant. @typeParam Focus the type of the simulator options in {@link focus}. */
export interface MutantDefinition<Focus> {
  readonly name: string
  /** Origin of the bug: another system's issue, a section of the Raft paper (§) or dissertation, or this project. */
  readonly source: string
  readonly edits: readonly Edit[]
  /** Simulator options that override the randomly drawn ones. Set for a bug that shows only in a corner case. */
  readonly focus?: Focus | undefined
}

/** Creates a mutant with a single replacement. */
export function defineMutant<Focus>(
  name: string,
  source: string,
  file: string,
  find: string,
  replace: string,
  focus?: Focus,
): MutantDefinition<Focus> {
  return { name, source, edits: [{ file, find, replace }], focus }
}

/** Applies an edit. Throws unless `edit.find` occurs exactly once, so that an outdated mutant is noticed. */
export function applyEdit(sourceText: string, edit: Edit, mutantName: string): string {
  const count = sourceText.split(edit.find).length - 1
  if (count !== 1) throw new Error(`${mutantName}: found ${count} times in ${edit.file}: ${edit.find}`)
  return sourceText.replace(edit.find, () => edit.replace)
}
