/** The warning about a table that may differ from its source, which writers and queries print. */
import { cli } from '@stratalog/proto/terminal-text'
import type { Warning } from './warning.ts'

export function divergedWarning(topic: string, reason: string): Warning {
  return { code: 'TABLE_DIVERGED', message: `the rows of ${topic} may be wrong: ${reason}`, hint: resyncHint(topic) }
}

export function resyncHint(topic: string): string {
  return `take a new snapshot if Debezium writes the topic, and run \`${cli`table resync ${topic}`}\`, with --accept to keep all rows (docs/current-state-tables.md)`
}
