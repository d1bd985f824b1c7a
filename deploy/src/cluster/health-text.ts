/** Problems of a cluster for people: the most urgent first, each with what it means and the command that shows or mends it. */

import type { ClusterProblem } from '@stratalog/client'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { formatDuration } from '../output/quantity.ts'

/** @param nowMs ms since 1970. */
export function renderProblems(problems: readonly ClusterProblem[], nowMs: number): string {
  return problems.map((problem) => renderProblem(problem, nowMs)).join('\n')
}

function renderProblem({ severity, title, text, sinceAtMs, command }: ClusterProblem, nowMs: number): string {
  const since = sinceAtMs === null ? '' : `, for ${formatDuration(Math.max(0, nowMs - sinceAtMs))}`
  const next = command === null ? '' : `  see: ${escapeLine(command)}\n`
  return `${severity}: ${escapeLine(title)}${since}\n  ${escapeLine(text)}\n${next}`
}

/** Problems of consumers: the cluster itself can be healthy with them. */
export function isOfReaders({ kind }: ClusterProblem): boolean {
  return kind === 'stuck-group' || kind === 'lagging-group' || kind === 'group-without-members'
}
