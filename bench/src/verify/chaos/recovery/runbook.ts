/** Reads commands from docs/runbook.md, so that the recovery scenarios fail if its text stops working. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

const RUNBOOK_PATH = join(import.meta.dirname, '../../../../../docs/runbook.md')

/** A numbered step of a section. */
export interface RunbookStep {
  readonly heading: string
  readonly step: number
  /** Which of the step's commands to use, from 0. Default 0. */
  readonly alternative?: number
}

/**
 * Returns the arguments of a `stratalog` command in the runbook.
 * @param values replaces the placeholders, which are upper-case words. Throws if one has no value.
 */
export function runbookCommand(place: RunbookStep, values: Readonly<Record<string, string | number>>): string[] {
  const { heading, step, alternative = 0 } = place
  const sections = readFileSync(RUNBOOK_PATH, 'utf8').split(/^#+ /m)
  const steps = sections.find((section) => section.startsWith(`${heading}\n`))?.split(/\n(?=\d+\. )|\n\n/)
  const text = steps?.find((each) => each.startsWith(`${step}. `)) ?? ''
  const command = [...text.matchAll(/`stratalog ([^`]+)`/g)][alternative]?.[1]
  if (command === undefined) throw new Error(`step ${step} of "${heading}" in the runbook lacks the expected command`)
  return command.split(' ').map((word) =>
    word.replace(/\b[A-Z]+\b/g, (placeholder) => {
      const value = values[placeholder]
      if (value === undefined) throw new Error(`\`stratalog ${command}\` needs a value for ${placeholder}`)
      return String(value)
    }),
  )
}
