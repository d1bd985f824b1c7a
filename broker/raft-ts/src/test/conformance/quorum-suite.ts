/**
 * Runs etcd/raft's quorum scripts, which compute commit positions and vote results for simple and joint configurations.
 * The output includes etcd's chart of each voter's index.
 */
import type { NodeId } from '../../core/ids.ts'
import { jointVoteResult, reachedByMajority, voteResult } from '../../core/quorum.ts'
import { argOf, type Directive } from './datadriven.ts'

/** Runs one directive and returns the output to compare with the script. */
export function runQuorum(directive: Directive): string {
  const ids = (argOf(directive.args, 'cfg') ?? []).map(Number)
  const outgoingArg = argOf(directive.args, 'cfgj')
  const outgoing = (outgoingArg ?? []).filter((value) => value !== 'zero').map(Number)
  const voters = [...new Set([...ids, ...outgoing])]
  const values = argOf(directive.args, directive.command === 'vote' ? 'votes' : 'idx') ?? []
  if (values.length !== voters.length) {
    const shownValues = values.map((value) =>
      directive.command === 'vote' ? 'nyz'.indexOf(value) + 1 : value.replace('_', '0'),
    )
    return `error: mismatched input (explicit or _) for voters map[${voters
      .sort((a, b) => a - b)
      .map((id) => `${id}:{}`)
      .join(' ')}]: [${shownValues.join(' ')}]`
  }
  const valueByVoter = new Map<NodeId, string>()
  voters.forEach((id, i) => {
    if (values[i] !== '_') valueByVoter.set(id, values[i]!)
  })
  if (directive.command === 'vote') return runVote(ids, outgoingArg === undefined ? null : outgoing, valueByVoter)
  return runCommitted(ids, outgoing, valueByVoter)
}

function runVote(ids: NodeId[], outgoing: NodeId[] | null, valueByVoter: Map<NodeId, string>): string {
  const votes = new Map([...valueByVoter].map(([id, vote]) => [id, vote === 'y']))
  const result = outgoing === null ? voteResult(ids, votes) : jointVoteResult(ids, outgoing, votes)
  if (outgoing !== null && result !== jointVoteResult(outgoing, ids, votes)) return 'asymmetric'
  if (outgoing === null && result !== jointVoteResult(ids, ids, votes)) return 'unequal to its joint self'
  return { won: 'VoteWon', lost: 'VoteLost', pending: 'VotePending' }[result]
}

function runCommitted(ids: NodeId[], outgoing: NodeId[], valueByVoter: Map<NodeId, string>): string {
  const majorityPosition = (voters: NodeId[]): number =>
    reachedByMajority([...new Set(voters)].map((id) => Number(valueByVoter.get(id) ?? 0)))
  const position = Math.min(majorityPosition(ids), majorityPosition(outgoing))
  if (position !== bruteForceCommit(new Set(ids), new Set(outgoing), valueByVoter)) return 'differs from counting'
  const allVoterIds = [...new Set([...ids, ...outgoing])].sort((a, b) => a - b)
  return `${renderChart(allVoterIds, valueByVoter)}${position === Number.POSITIVE_INFINITY ? '∞' : position}`
}

/** Computes the commit position by brute force: the highest position that a majority of each voter set has reached. */
function bruteForceCommit(ids: Set<NodeId>, outgoing: Set<NodeId>, valueByVoter: Map<NodeId, string>): number {
  const majorityPosition = (voters: Set<NodeId>): number => {
    if (voters.size === 0) return Number.POSITIVE_INFINITY
    const candidates = [0, ...[...voters].map((id) => Number(valueByVoter.get(id) ?? 0))]
    const isReachedByMajority = (position: number): boolean =>
      [...voters].filter((id) => Number(valueByVoter.get(id) ?? 0) >= position).length * 2 > voters.size
    return Math.max(...candidates.filter(isReachedByMajority))
  }
  return Math.min(majorityPosition(ids), majorityPosition(outgoing))
}

function renderChart(ids: NodeId[], valueByVoter: Map<NodeId, string>): string {
  if (ids.length === 0) return '<empty majority quorum>'
  const rows = ids.map((id) => ({ id, index: Number(valueByVoter.get(id) ?? 0), ok: valueByVoter.has(id), bar: 0 }))
  const sorted = [...rows].sort((a, b) => a.index - b.index || a.id - b.id)
  sorted.forEach((row, i) => {
    if (i > 0) row.bar = sorted[i - 1]!.index < row.index ? i : sorted[i - 1]!.bar
  })
  const n = ids.length
  const lines = rows.map((row) => {
    const mark = row.ok ? `${'x'.repeat(row.bar)}>${' '.repeat(n - row.bar)}` : `?${' '.repeat(n)}`
    return `${mark} ${String(row.index).padStart(5)}    (id=${row.id})`
  })
  return `${' '.repeat(n)}    idx\n${lines.join('\n')}\n`
}
