/** Validates the stored state and creates a Raft node from it. */

import { NO_NODE } from './ids.ts'
import { invariant } from './invariant.ts'
import { confStateDefect } from './membership.ts'
import type { ResolvedOptions } from './options.ts'
import { Raft } from './raft.ts'
import { newRecovery } from './recovery.ts'
import { becomeFollower } from './roles.ts'

export function startRaft<D>(options: ResolvedOptions<D>): Raft<D> {
  const initial = options.storage.initialState()
  const { hardState } = initial
  const raft = new Raft(options, initial)
  const { log } = raft
  const defect = confStateDefect(raft.confState)
  invariant(defect === null, () => `stored configuration: ${defect}`)
  raft.tracker.configure(raft.confState, new Set(), log.boundaryBelow(log.lastEnd()))
  if (raft.tracing) raft.trace({ kind: 'configuration', confState: raft.confState })
  if (hardState !== null) {
    const { term, vote, commit } = hardState
    // The commit position is written to disk only after the entries that it covers. A commit position past the log end
    // therefore means that synced entries were lost.
    invariant(commit <= log.lastEnd(), () => `stored commit ${commit} is past the end of the log at ${log.lastEnd()}`)
    log.committed = Math.max(log.committed, commit)
    raft.term = term
    raft.vote = vote ?? NO_NODE
  }
  // `confPosition` is the position of the last applied membership change. Only committed changes are applied, so the
  // commit position is at least that high.
  if (log.confPosition <= log.lastEnd()) log.committed = Math.max(log.committed, log.confPosition)
  const lastTerm = log.lastTerm()
  invariant(
    raft.term >= lastTerm || hardState === null,
    () => `stored term ${raft.term} is older than the log's ${lastTerm}`,
  )
  if (initial.isRecovering === true)
    raft.recovery = newRecovery(raft.options.random, initial.hasLostDurableEntries === true)
  const { applied } = options
  if (applied !== null) {
    invariant(applied <= log.committed, () => `applied ${applied}, but only ${log.committed} is committed`)
    log.appliedTo(applied)
  }
  becomeFollower(raft, raft.term, NO_NODE)
  return raft
}
