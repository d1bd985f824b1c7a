/** Formats cluster problems in the given order, each with its consequence and a command to inspect or fix it. */

import type { ClusterDescription, ClusterProblem } from '@stratalog/client'
import { CONSEQUENCE_LABELS } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { formatDuration } from '../output/quantity.ts'

/** The cluster's incidents and problems, the worst first. Nothing ranks above an incident. */
export function incidentsAndCauses({ incidents, causes }: ClusterDescription): ClusterProblem[] {
  return [...incidents.map(({ problem }) => problem), ...causes]
}

/** @param nowMs ms since 1970. */
export function renderProblems(problems: readonly ClusterProblem[], nowMs: number): string {
  return problems.map((problem) => renderProblem(problem, nowMs)).join('\n')
}

function renderProblem(problem: ClusterProblem, nowMs: number): string {
  const { kind, severity, consequence, title, text, sinceAtMs, command } = problem
  const age = formatDuration(Math.max(0, nowMs - (sinceAtMs ?? nowMs)))
  const since = sinceAtMs === null ? '' : kind === 'recovery' ? `, ${age} ago` : `, for at least ${age}`
  const rank = consequence === undefined ? '' : ` (${CONSEQUENCE_LABELS[consequence]})`
  const commandLine = command === null ? '' : `  see: ${escapeLine(command)}\n`
  return `${severity}: ${escapeLine(title)}${since}${rank}\n  ${escapeLine(text)}\n${commandLine}`
}

/** The kind of reader that has this problem; null for a problem of the cluster itself, which makes it unhealthy. */
export function readerAreaOf({ kind }: ClusterProblem): 'consumers' | 'tables' | 'standby' | null {
  if (kind.startsWith('standby-')) return 'standby'
  if (kind.startsWith('table-')) return 'tables'
  return kind === 'stuck-group' || kind === 'lagging-group' || kind === 'group-without-members' ? 'consumers' : null
}
