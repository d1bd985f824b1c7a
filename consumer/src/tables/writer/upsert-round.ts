/** Writes the files of a planned round for an upsert table, after any repair that is due. */
import {
  type Checkpoint,
  divergenceOf,
  NOT_STARTED,
  nextOffsetOf,
  type TableHead,
  type TableStorage,
  tableModeOf,
} from '@stratalog/iceberg'
import type { Append } from '@stratalog/iceberg/write'
import { StratalogError } from '@stratalog/proto'
import type { TableColumns } from '../columns/table-columns.ts'
import type { EncodedTopic, EncodeTopicRequest } from '../files/encode-topic.ts'
import { olderThan, type RowTest } from '../upserts/source-rows.ts'
import { divergenceOfSources, type Loss, uncheckedSnapshots, withoutDivergence } from '../upserts/source-state.ts'
import { EMPTY_VIEW, editBetween, stateOf, type TableView } from '../upserts/table-view.ts'
import type { AppliedRound, UpsertRound, UpsertRounds } from '../upserts/upsert-rounds.ts'
import { planRound, type RoundLimits, type RoundPlan } from './plan-round.ts'
import { approvedSnapshots, pendingResync, type ResyncRequest } from './resync-request.ts'
import type { PartitionEnd, TopicLog } from './topic-log.ts'

export interface RoundFiles extends Pick<Append, 'edit'> {
  readonly encoded: EncodedTopic
  /** It may end before the one that was given. */
  readonly plan: RoundPlan
  /** Set if the table was rebuilt: the counts before the round's own records. */
  readonly counts?: Counts | undefined
  readonly findings?: Pick<AppliedRound, 'unresolvedCount' | 'keylessCount'>
}

export interface UpsertCommitParts {
  readonly rounds: UpsertRounds
  readonly table: TableStorage
  readonly log: TopicLog
  readonly limits: RoundLimits
  readonly base: TableHead
  readonly checkpoint: Checkpoint
  readonly plan: RoundPlan
  /** Those of a new table, with ids that the table has not used. */
  readonly emptyColumns: TableColumns
  /** The time of the round's gaps. */
  readonly foundAtMs: number
}

type Counts = Pick<Checkpoint, 'rejectedCount' | 'misfitCount'>

/** The table within a commit. */
interface Draft {
  readonly view: TableView
  readonly request: EncodeTopicRequest
  readonly counts?: Counts | undefined
  /** Set if the log was read again, and lacked values that its change events leave unchanged. */
  readonly lacksValues?: boolean
}

export class UpsertCommit {
  readonly #parts: UpsertCommitParts

  constructor(parts: UpsertCommitParts) {
    this.#parts = parts
  }

  async write(given: EncodeTopicRequest): Promise<RoundFiles> {
    const { rounds, table, base: head, checkpoint, foundAtMs, plan } = this.#parts
    const base = await rounds.load(table, head.metadata)
    let draft: Draft = { view: base, request: { ...given, upsert: tableModeOf(head.metadata).envelope } }
    let losses = lossesOf(plan, checkpoint)
    const resync = pendingResync(head.metadata, base.sources)
    if (resync !== null && plan.error === null) draft = await this.#resync(draft, resync, losses.length > 0)
    if (draft.request.upsert === 'none' && losses.length > 0 && this.#canRollBack(losses)) {
      draft = await this.#rollBack(draft, losses)
      losses = []
    }
    const round = { ...this.#roundOf(plan, draft.request), losses }
    const { view, encoded, heldAt, ...counts } = await rounds.apply(draft.view, round)
    const gapsUntilMs = Math.max(view.sources.gapsUntilMs, foundAtMs)
    const { files, edit } = editBetween(base, { ...view, sources: { ...view.sources, gapsUntilMs } }, 'overwrite')
    const offsets = plan.offsets.map((offset, partition) => heldAt.get(partition) ?? offset)
    const advances = plan.advances.map((advance) => ({ ...advance, endOffset: offsets[advance.partition]! }))
    return {
      encoded: { ...encoded, files, misfitCount: encoded.misfitCount + counts.unresolvedCount },
      plan: heldAt.size === 0 ? plan : { ...plan, offsets, advances },
      edit,
      counts: draft.counts,
      findings: counts,
    }
  }

  #roundOf(plan: RoundPlan, request: EncodeTopicRequest): UpsertRound {
    const { base, checkpoint, log } = this.#parts
    const { topic, topicId } = checkpoint
    const logRanges = plan.ends.flatMap((end, partition) => {
      if (end instanceof Error) return []
      const range = { topic, topicId, partition, startOffset: end.logStartOffset, endOffset: end.visibleEnd }
      return { ...range, id: '', bytes: 0, leaderEpoch: null, leaderEpochMax: end.leaderEpoch, hosts: [] }
    })
    return {
      request: { ...request, tasks: plan.tasks },
      baseVersion: base.version,
      gaps: [...checkpoint.gaps, ...this.#parts.plan.gaps],
      unfinished: unfinishedOf(plan),
      hasMovedKeys: log.hasMovedKeys,
      isBehind: plan.isBehind,
      isCaughtUp: !plan.isBehind && plan.error === null,
      // A partition that has failed may have reported the end of a deposed leader.
      logRanges: plan.error === null ? logRanges : [],
    }
  }

  /** A request whose snapshots are no longer the latest, or no longer in the log, changes no row. */
  async #resync(
    draft: Draft,
    { id, snapshots: wanted, startOffsets, accepts }: ResyncRequest,
    hasLoss: boolean,
  ): Promise<Draft> {
    const { rounds, base, checkpoint, emptyColumns } = this.#parts
    const sources = { ...draft.view.sources, resyncId: id }
    if (accepts) return { ...draft, view: { ...draft.view, sources: withoutDivergence(sources, null) } }
    const snapshots = approvedSnapshots(wanted, sources)
    const isDeleted = this.#ends.some((end, partition) => (startOffsets?.[partition] ?? Infinity) < end.logStartOffset)
    if (snapshots === null || isDeleted || hasLoss) return { ...draft, view: { ...draft.view, sources } }
    const request = { ...draft.request, columns: emptyColumns, committedId: emptyColumns.lastColumnId }
    const empty = { view: EMPTY_VIEW, request, counts: { rejectedCount: 0, misfitCount: 0 } }
    const reread = startOffsets === null ? null : await this.#reread(empty, startOffsets)
    // After compaction has removed rows of the snapshot, only the table has their large values, so its rows stay.
    const isRebuilt = reread !== null && !reread.lacksValues
    const rebuilt = isRebuilt ? reread : draft
    const repaired = withoutDivergence(sources, reread === null ? [...snapshots.keys()] : null)
    const { keyTypes, divergence } = isRebuilt ? rebuilt.view.sources : repaired
    const view = { ...rebuilt.view, sources: { ...repaired, keyTypes, divergence } }
    const isOlder = olderThan(snapshots, checkpoint.gaps)
    return { ...rebuilt, view: await rounds.without(view, rebuilt.request.columns, isOlder, base.version) }
  }

  /** The earlier records of a lost record's key must still be in the log. */
  #canRollBack(losses: readonly Loss[]): boolean {
    const isWhole = ({ cause, partition }: Loss): boolean =>
      cause === 'truncated' && this.#ends[partition]!.logStartOffset === 0
    return this.#parts.plan.error === null && losses.every(isWhole)
  }

  /** Undoes the records that the log has lost. */
  async #rollBack(draft: Draft, losses: readonly Loss[]): Promise<Draft> {
    const { rounds, base } = this.#parts
    const isLost: RowTest = ({ partition, offset }) =>
      losses.some((loss) => loss.partition === partition && offset >= loss.startOffset && offset < loss.endOffset)
    const view = await rounds.without({ ...draft.view, tombstones: [] }, draft.request.columns, isLost, base.version)
    const startOffsets = this.#ends.map(({ logStartOffset }) => logStartOffset)
    return await this.#reread({ ...draft, view }, startOffsets)
  }

  /** Applies the log again, from these offsets up to those at which the round begins. */
  async #reread(start: Draft, startOffsets: readonly number[]): Promise<Draft> {
    const { rounds, log, limits, checkpoint } = this.#parts
    const ends = this.#ends.map((end, partition) => {
      const advance = this.#parts.plan.advances.find((each) => each.partition === partition)
      const offset = Math.max(advance?.startOffset ?? nextOffsetOf(checkpoint, partition), end.logStartOffset)
      return { ...end, visibleEnd: Math.min(offset, end.visibleEnd), stableEnd: offset, highWatermark: offset }
    })
    const leaderEpochs = ends.map(({ leaderEpoch }) => leaderEpoch)
    let offsets = ends.map(({ stableEnd }, partition) => Math.min(startOffsets[partition] ?? 0, stableEnd))
    for (let draft = start; ;) {
      const position = { ...checkpoint, offsets, leaderEpochs, trails: [] }
      const plan = await planRound({ ...log, ends: async () => ends }, position, limits)
      if (plan.error !== null) throw plan.error
      if (plan.tasks.length === 0) return draft
      const round = {
        ...this.#roundOf(plan, { ...draft.request, onDeleted: 'fail' }),
        logRanges: [],
        isCaughtUp: false,
      }
      const { view, encoded, heldAt, unresolvedCount } = await rounds.apply(draft.view, round)
      const next = plan.offsets.map((offset, partition) => heldAt.get(partition) ?? offset)
      if (String(next) === String(offsets))
        throw new StratalogError('OFFSET_NOT_AVAILABLE', 'the rebuild waits for the second event of a key change')
      offsets = next
      const counts = draft.counts && {
        rejectedCount: draft.counts.rejectedCount + encoded.rejectedCount,
        misfitCount: draft.counts.misfitCount + encoded.misfitCount + unresolvedCount,
      }
      const { columns } = encoded
      const lacksValues = draft.lacksValues === true || unresolvedCount > 0
      draft = { view, counts, lacksValues, request: { ...draft.request, columns, committedId: columns.lastColumnId } }
    }
  }

  /** Only for a plan without an error. */
  get #ends(): readonly PartitionEnd[] {
    return this.#parts.plan.ends as readonly PartitionEnd[]
  }
}

/** Whether earlier rounds or a command have left work that needs no new records, and that this round can do. */
export function hasDeferredWork({ metadata }: TableHead, plan: RoundPlan): boolean {
  if (tableModeOf(metadata).mode !== 'upsert' || plan.error !== null) return false
  const { tombstones, unverified, sources } = stateOf(metadata)
  if (pendingResync(metadata, sources) !== null || uncheckedSnapshots(sources).size > 0) return true
  if (divergenceOfSources(sources)?.reason !== divergenceOf(metadata)?.reason) return true
  const isDeferred = tombstones.length > 0 || unverified.some((partition) => partition < plan.ends.length)
  return isDeferred && unfinishedOf(plan).length === 0
}

function lossesOf({ gaps, advances }: RoundPlan, checkpoint: Checkpoint): Loss[] {
  const beforeStart = advances
    .filter(({ partition, end }) => nextOffsetOf(checkpoint, partition) === NOT_STARTED && end.logStartOffset > 0)
    .map(({ partition, end }): Loss => ({ cause: 'start', partition, startOffset: 0, endOffset: end.logStartOffset }))
  return [...beforeStart, ...gaps.flatMap(({ cause, ...range }) => (cause === 'compacted' ? [] : { cause, ...range }))]
}

function unfinishedOf({ ends, offsets }: RoundPlan): number[] {
  return ends.flatMap((end, partition) =>
    end instanceof Error || offsets[partition]! < end.highWatermark ? partition : [],
  )
}
