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

/** Whether this is a consumer problem, which does not make the cluster unhealthy. */
export function isConsumerProblem({ kind }: ClusterProblem): boolean {
  return kind === 'stuck-group' || kind === 'lagging-group' || kind === 'group-without-members'
}
