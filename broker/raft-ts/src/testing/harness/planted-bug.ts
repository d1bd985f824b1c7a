/** A mutant: edits of the source text that introduce a bug. */

/** One replacement; `find` occurs exactly once in the file. */
export interface Edit {
  /** Path relative to the catalogue's source directory. */
  readonly file: string
  readonly find: string
  readonly replace: string
}

/** A mutant. @typeParam Focus the type of the simulator options in {@link focus}. */
export interface PlantedBug<Focus> {
  readonly name: string
  /** Origin of the bug: another system's issue, a section of the Raft paper (§) or dissertation, or this project. */
  readonly source: string
  readonly edits: readonly Edit[]
  /** Simulator options that override the randomly drawn ones. Set for a bug that shows only in a corner case. */
  readonly focus?: Focus | undefined
}

/** Creates a mutant with a single replacement. */
export function plant<Focus>(
  name: string,
  source: string,
  file: string,
  find: string,
  replace: string,
  focus?: Focus,
): PlantedBug<Focus> {
  return { name, source, edits: [{ file, find, replace }], focus }
}

/** Applies an edit. Throws unless `edit.find` occurs exactly once, which detects changes of the source. */
export function applyEdit(source: string, edit: Edit, bug: string): string {
  const count = source.split(edit.find).length - 1
  if (count !== 1) throw new Error(`${bug}: found ${count} times in ${edit.file}: ${edit.find}`)
  return source.replace(edit.find, () => edit.replace)
}
