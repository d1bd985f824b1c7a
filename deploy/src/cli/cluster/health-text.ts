/** Formats cluster problems in the given order, each with its impact and a command to inspect or fix it. */

import type { ClusterProblem } from '@stratalog/client'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { formatDuration } from '../output/quantity.ts'

/** @param nowMs ms since 1970. */
export function renderProblems(problems: readonly ClusterProblem[], nowMs: number): string {
  return problems.map((problem) => renderProblem(problem, nowMs)).join('\n')
}

function renderProblem({ severity, title, text, sinceAtMs, command }: ClusterProblem, nowMs: number): string {
  const since = sinceAtMs === null ? '' : `, for ${formatDuration(Math.max(0, nowMs - sinceAtMs))}`
  const commandLine = command === null ? '' : `  see: ${escapeLine(command)}\n`
  return `${severity}: ${escapeLine(title)}${since}\n  ${escapeLine(text)}\n${commandLine}`
}

/** The kind of reader that has this problem; null for a problem of the cluster itself, which makes it unhealthy. */
export function readerAreaOf({ kind }: ClusterProblem): 'consumers' | 'tables' | null {
  if (kind.startsWith('table-')) return 'tables'
  return kind === 'stuck-group' || kind === 'lagging-group' || kind === 'group-without-members' ? 'consumers' : null
}
