/** Prints what an import has changed or would change, its conflicts, and what it cannot carry over. */
import { pluralize } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import type { OutputFormat } from '../../output/failure.ts'
import { printDocument } from '../../output/printer.ts'
import type { ImportPlan, ImportStep } from './import-plan.ts'
import { versionName } from './importable.ts'
import type { Omission } from './registry-content.ts'

export function printImportReport(plan: ImportPlan, isDryRun: boolean, format: OutputFormat): void {
  const { existingCount, conflicts, omissions } = plan
  const steps = conflicts.length > 0 ? [] : plan.steps
  const importedCount = steps.filter(({ action }) => action === 'register').length
  const summary = `${isDryRun ? 'would import' : 'imported'} ${pluralize(importedCount, 'version')}; ${existingCount} already present`
  const lines = [
    ...steps.map(stepText),
    ...omissions.map(omissionText),
    ...(conflicts.length > 0 ? conflicts.map((conflict) => `conflict: ${conflict}`) : [summary]),
  ]
  const data = { isDryRun, importedCount, existingCount, changes: steps.map(stepAsJson), conflicts, omissions }
  printDocument(data, () => lines.map((line) => `${escapeLine(line)}\n`).join(''), format)
}

function stepAsJson(step: ImportStep): object {
  if (!('schema' in step)) return step
  return { action: step.action, subject: step.subject, version: step.schema.version, id: step.schema.id }
}

function stepText(step: ImportStep): string {
  const scope = step.subject ?? 'the registry'
  switch (step.action) {
    case 'register':
      return `register ${versionName(step.schema)} with id ${step.schema.id}`
    case 'delete':
      return `soft-delete ${versionName(step.schema)}`
    case 'config': {
      const fields = Object.entries(step.config).map(([name, value]) => `${name}=${value}`)
      return `configure ${scope}: ${fields.join(', ')}`
    }
    case 'mode':
      return step.mode === null ? `unset the mode of ${scope}` : `set the mode of ${scope} to ${step.mode}`
  }
}

function omissionText({ subject, version, reason, isSchemaMissing }: Omission): string {
  const scope = subject !== null && version !== null ? versionName({ subject, version }) : (subject ?? 'the registry')
  return `${isSchemaMissing ? 'not imported' : 'incomplete'}: ${scope}: ${reason}`
}
