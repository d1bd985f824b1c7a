/**
 * Writes a partition's history during one leader epoch, in *rounds*:
 *
 * ```
 *  find the base ─> upload objects ─> apply retention ─> write pages ─> write the manifest ─> confirm leadership ─> pointer
 * ```
 * Raft fences writers; the store does not. If leadership is confirmed after a manifest's PUT, every later leader is
 * elected after that PUT, and so lists this manifest or a descendant. A deposed leader may still write, but only under
 * its own, lower stamps, and only committed records.
 *
 * Invariant: nothing is trimmed or swept on the basis of a manifest that this leader has not written and confirmed.
 * Invariant: a leader continues another's manifest only if its log has the same records at that manifest's end.
 * Invariant: a manifest names only keys whose PUT has succeeded, with its own stamp or named by its base.
 */

import { invariant, isStratalogError, StratalogError } from '@stratalog/proto'
import { spansRecovery } from '@stratalog/proto/segment-files'
import { directAccess, type HistoryAccess } from '../format/history-search.ts'
import { type PageLoader, walkObjects } from '../format/history-walk.ts'
import { manifestKey } from '../format/keys.ts'
import type { Manifest, Mark, Mirror, PartitionIdentity, Pointer } from '../format/manifest.ts'
import { encodeManifest, sha256Of } from '../format/manifest-codec.ts'
import { type Origin, withOrigin } from '../format/origin.ts'
import { pointerOf } from '../format/pointer.ts'
import { epochOfStamp, type Stamp, sequenceOfStamp, stampOf } from '../format/stamp.ts'
import { findCurrentStamp, readManifest } from '../format/verified-reads.ts'
import type { ObjectStore } from '../store/object-store.ts'
import { isLostObject } from '../store/store-errors.ts'
import { isManifestOf } from './ancestry.ts'
import { conflictError, continuedHistory } from './base-check.ts'
import { type CopyResult, copyBorrowed } from './copy-borrowed.ts'
import { historyBelowLog } from './cut-history.ts'
import {
  emptyHistory,
  expiredEnd,
  foldPages,
  type HistoryDraft,
  lastObjectOf,
  newHistory,
  withObjects,
  withoutLastObject,
  withStartAt,
} from './history-draft.ts'
import type { HistoryPolicy } from './leader-log.ts'
import { type SweepResult, sweepPartition } from './sweep.ts'
import { OBJECTS_PER_ROUND_MAX, type UploadContext, uploadObjects } from './upload-objects.ts'

export interface HistoryWriterOptions extends UploadContext, Pick<HistoryAccess, 'guardDecoding'> {
  readonly identity: PartitionIdentity
  readonly leaderEpoch: number
  readonly nowMs: () => number
  /** The time by which objects expire. Default: `nowMs`. */
  readonly expiryTimeMs?: () => number
  /** Set if the partition is a fork. */
  readonly origin?: Origin | undefined
}

export interface RoundResult extends Pick<CopyResult, 'copyError'> {
  readonly pointer: Pointer
  readonly manifest: Manifest
}

export class HistoryWriter {
  readonly #options: HistoryWriterOptions
  /** The view from which pages and borrowed objects are read. */
  readonly #source: ObjectStore
  #nextSequence = 0
  /** The last manifest that this writer has confirmed. */
  #confirmed: Pointer | null = null
  /** The mark for the next manifest, if a sweep has advanced it. */
  #nextMark: Mark | null = null
  /** Whether this writer has ever found that its log continues the bucket's history. */
  #hasContinued = false
  #isVerified = false
  #isInRound = false

  /** There must be only one writer per partition and leader epoch. */
  constructor(options: HistoryWriterOptions) {
    const { store, origin } = options
    this.#options = options
    this.#source = origin === undefined ? store : withOrigin(store, origin, 'own')
  }

  get leaderEpoch(): number {
    return this.#options.leaderEpoch
  }

  /** Whether the bucket's current manifest, when it was last listed, was one that the log continues. */
  get isVerified(): boolean {
    return this.#isVerified
  }

  /**
   * Lists the manifests again, and writes nothing. It must not overlap a round. Errors: those of a round.
   * @returns whether the current manifest is the one of the replica's pointer, and agrees with the log. If not, a round
   * is needed.
   */
  async verify(policy: HistoryPolicy): Promise<boolean> {
    const { log } = this.#options
    const base = await this.#listBase(policy)
    const isOwn = isManifestOf(this.#confirmed, base)
    if (!isOwn) this.#confirmed = null
    this.#isVerified = false
    // A manifest of the epoch after a recovery fences the lost replicas, in case they return.
    const isFenced = !spansRecovery(base === null ? 0 : epochOfStamp(base.stamp), this.leaderEpoch)
    if (base === null && log.pointer === null) return isFenced
    const history = await continuedHistory(base, log, this.#newAccess(), isOwn, this.#expiredBeforeMs(policy))
    if (!isManifestOf(log.pointer, base) || !hasSameRange(base!, history)) return false
    if (!isFenced || epochOfStamp(base!.stamp) > this.leaderEpoch) return false
    this.#isVerified = this.#hasContinued = true
    return true
  }

  /**
   * Runs one round. The caller stores and publishes the pointer.
   * Errors: the store's and the log's; see also {@link continuedHistory}. A failed round changes nothing.
   * @param mustWrite whether to write a manifest even if the history is unchanged, as a sweep requires.
   */
  async runRound(policy: HistoryPolicy, mustWrite = false): Promise<RoundResult> {
    invariant(!this.#isInRound, 'two concurrent rounds')
    this.#isInRound = true
    try {
      return await this.#runRound(policy, mustWrite)
    } finally {
      this.#isInRound = false
    }
  }

  /**
   * Deletes unreferenced keys; see sweep.ts. Later rounds may run meanwhile.
   * @param manifest from a round that has just ended.
   * @returns the result, and the current pointer with the time of the next sweep.
   */
  async sweep(manifest: Manifest, delayMs: number): Promise<SweepResult & { readonly pointer: Pointer }> {
    const { signal } = this.#options
    const result = await sweepPartition(this.#source, manifest, delayMs, { signal })
    // The bucket has lost or replaced this writer's manifest meanwhile.
    if (this.#confirmed === null) return { ...result, pointer: this.#options.log.pointer! }
    if (result.kind === 'swept') {
      this.#nextMark = { stamp: manifest.stamp, writtenAtMs: manifest.writtenAtMs }
      const isFinished = result.isClean && this.#confirmed.stamp === manifest.stamp
      this.#confirmed = { ...this.#confirmed, sweepFromMs: isFinished ? null : manifest.writtenAtMs }
    }
    return { ...result, pointer: this.#confirmed }
  }

  async #runRound(policy: HistoryPolicy, mustWrite: boolean): Promise<RoundResult> {
    const { log } = this.#options
    const base = await this.#findBase(policy)
    if (base !== null && epochOfStamp(base.stamp) > this.leaderEpoch) await this.#overtake(base, policy)
    const stamp = stampOf(this.leaderEpoch, this.#nextSequence++)
    const access = this.#newAccess()
    const { loadPage } = access
    let history = emptyHistory(0)
    let mirror = this.#mirrorAfter(base, policy)
    let isRewritten = false
    if (policy.mode !== 'delete') {
      history = await this.#continuedHistory(base, policy, access, stamp)
      if (policy.mode === 'copy') {
        isRewritten = mirror !== undefined && policy.compaction === 'rewrite' && log.decidedEnd >= history.endOffset
        if (isRewritten) mirror = this.#newMirror()
        history = isRewritten ? await this.#rewrite(stamp) : await this.#upload(history, stamp, mirror, base)
      }
      if (mirror === undefined) history = await this.#applyRetention(history, policy, loadPage)
      else history = await withStartAt(history, loadPage, Math.max(log.localEarliestOffset, log.deletedEnd))
    }
    const { origin, ...copyOutcome } = await this.#continueBorrowing(base, history, loadPage)
    const confirmed = this.#confirmed
    if (
      !mustWrite &&
      !isRewritten &&
      base !== null &&
      base.origin?.startOffset === origin?.startOffset &&
      base.stamp === confirmed?.stamp &&
      !policy.restarts &&
      hasSameRange(base, history)
    ) {
      return { pointer: confirmed, manifest: base, ...copyOutcome }
    }
    const result = await this.#writeManifest({ ...history, origin, mirror }, stamp, base, loadPage)
    await log.confirmLeadership()
    this.#confirmed = result.pointer
    this.#isVerified = this.#hasContinued = true
    return { ...result, ...copyOutcome }
  }

  async #findBase(policy: HistoryPolicy): Promise<Manifest | null> {
    const { store, signal } = this.#options
    if (this.#confirmed !== null) {
      try {
        // Never from a cache: this read stops uploads to a bucket that was emptied or is no longer mounted.
        return await readManifest(store, this.#confirmed, { signal })
      } catch (error) {
        if (!isLostObject(error)) throw error
        this.#confirmed = null
      }
    }
    return await this.#listBase(policy)
  }

  async #listBase({ mode, overwrites }: HistoryPolicy): Promise<Manifest | null> {
    const { store, signal } = this.#options
    const stamp = await findCurrentStamp(store, { signal })
    this.#isVerified &&= stamp === this.#options.log.pointer?.stamp
    if (stamp !== null && epochOfStamp(stamp) === this.leaderEpoch)
      this.#nextSequence = Math.max(this.#nextSequence, sequenceOfStamp(stamp) + 1)
    const reading = stamp === null ? this.#readOriginManifest() : readManifest(store, { stamp }, { signal })
    return await reading.catch((error: unknown) => {
      const isReplaceable = (mode === 'delete' || overwrites) && epochOfStamp(stamp ?? '0') <= this.leaderEpoch
      if (isReplaceable && isLostObject(error)) return null
      throw error
    })
  }

  /**
   * Handles a manifest of a later epoch. If a majority still follows this leader, no successor has written it: the
   * replicas were restored from snapshots. The partition then needs a later epoch, because the greatest stamp counts.
   */
  async #overtake(base: Manifest, policy: HistoryPolicy): Promise<never> {
    const { store, log } = this.#options
    const epoch = epochOfStamp(base.stamp)
    await log.confirmLeadership()
    if (!policy.overwrites) {
      // Another cluster is writing, or these are the replicas that a recovery has declared lost.
      if (this.#hasContinued || spansRecovery(this.leaderEpoch, epoch)) {
        const message = `${store.url} has manifest ${base.stamp}, and this leader has epoch ${this.leaderEpoch}`
        throw conflictError(
          'superseded',
          `${message}; uploads have stopped, and new records stay only on the brokers' disks`,
        )
      }
      if (policy.mode !== 'delete')
        await continuedHistory(base, log, this.#newAccess(), false, this.#expiredBeforeMs(policy))
    }
    log.campaignAbove(epoch)
    throw new StratalogError('NOT_LEADER_OR_FOLLOWER')
  }

  async #continuedHistory(
    base: Manifest | null,
    policy: HistoryPolicy,
    access: HistoryAccess,
    stamp: Stamp,
  ): Promise<HistoryDraft> {
    const { overwrites, restarts } = policy
    const { log } = this.#options
    const isOwn = base !== null && base.stamp === this.#confirmed?.stamp
    try {
      const history = await continuedHistory(base, log, access, isOwn, this.#expiredBeforeMs(policy))
      return restarts && log.logStartOffset >= log.localStartOffset ? newHistory(log) : history
    } catch (error) {
      const isDiverged = isStratalogError(error) && error.metadata['conflict'] === 'diverged'
      if (!overwrites || base === null || !(isDiverged || isLostObject(error))) throw error
      return await historyBelowLog(this.#options, access, base, stamp)
    }
  }

  #expiredBeforeMs({ retentionMs }: HistoryPolicy): number {
    const { nowMs, expiryTimeMs = nowMs } = this.#options
    return retentionMs < 0 ? Number.NEGATIVE_INFINITY : expiryTimeMs() - retentionMs
  }

  #newAccess(): HistoryAccess {
    const { signal, guardDecoding } = this.#options
    return { ...directAccess(this.#source, { signal }), ...(guardDecoding && { guardDecoding }) }
  }

  /** Returns null unless the partition is a fork that has not written a manifest of its own. */
  async #readOriginManifest(): Promise<Manifest | null> {
    const { origin, log, signal } = this.#options
    if (origin === undefined || log.pointer?.stamp !== origin.stamp) return null
    return await readManifest(origin.store, log.pointer, { signal })
  }

  /** Returns what the next manifest borrows. A fork's first round copies nothing, so that offline readers find it soon. */
  async #continueBorrowing(base: Manifest | null, history: HistoryDraft, loadPage: PageLoader): Promise<CopyResult> {
    const { origin } = this.#options
    if (base !== null && base.stamp === origin?.stamp) {
      const { stamp, startOffset, endOffset } = base
      return { origin: { directory: origin.directory, stamp, startOffset, endOffset } }
    }
    if (base?.origin === undefined) return { origin: undefined }
    const source = this.#source
    const originUrl = origin?.store.url ?? source.url
    return await copyBorrowed({ ...this.#options, source, originUrl, loadPage }, history, base.origin)
  }

  /** Whether a history is a mirror is decided when it begins, because replicas act on that until it is deleted. */
  #mirrorAfter(base: Manifest | null, { mode, compaction }: HistoryPolicy): Mirror | undefined {
    if (mode === 'delete') return undefined
    if (base !== null && base.endOffset > 0) return base.mirror
    return compaction === undefined ? undefined : this.#newMirror()
  }

  #newMirror(): Mirror {
    return { rewrittenAtMs: Math.floor(this.#options.nowMs()) }
  }

  /** Uploads the whole log. A part would not do, because it lacks the keys whose latest record is in the rest. */
  async #rewrite(stamp: Stamp): Promise<HistoryDraft> {
    const { log } = this.#options
    const { localStartOffset: from, decidedEnd } = log
    const history = newHistory(log)
    const { objects, endOffset } = await uploadObjects(this.#options, stamp, from, decidedEnd, Number.POSITIVE_INFINITY)
    return withObjects(history, objects, endOffset)
  }

  async #upload(
    history: HistoryDraft,
    stamp: Stamp,
    mirror: Mirror | undefined,
    base: Manifest | null,
  ): Promise<HistoryDraft> {
    const { log, limits } = this.#options
    const { decidedEnd } = log
    if (decidedEnd <= history.endOffset) return history
    const last = lastObjectOf(history)
    // Without this, a slow partition would leave thousands of tiny objects. A compacted log may have lost the last
    // object's tombstones, so a mirror is rewritten instead.
    const replacesLast =
      last !== null &&
      mirror === undefined &&
      last.bytes < limits.replaceBelowBytes &&
      last.startOffset >= log.localStartOffset
    const from = replacesLast ? last.startOffset : history.endOffset
    // Followers may have removed the records of the base, so a history that was cut must regain them in one round.
    const countMax = history.endOffset < (base?.endOffset ?? 0) ? Number.POSITIVE_INFINITY : OBJECTS_PER_ROUND_MAX
    const { objects, endOffset } = await uploadObjects(this.#options, stamp, from, decidedEnd, countMax)
    return withObjects(replacesLast ? withoutLastObject(history) : history, objects, endOffset)
  }

  async #applyRetention(uploaded: HistoryDraft, policy: HistoryPolicy, loadPage: PageLoader): Promise<HistoryDraft> {
    const { log, nowMs, expiryTimeMs = nowMs } = this.#options
    const history = await withStartAt(uploaded, loadPage, log.deletedEnd)
    const wantedEnd = await expiredEnd(history, loadPage, policy, expiryTimeMs(), log.bytesFrom(history.endOffset))
    if (wantedEnd <= history.startOffset) return history
    return await withStartAt(history, loadPage, (await policy.expirableEnd?.(wantedEnd)) ?? wantedEnd)
  }

  async #writeManifest(
    { origin, mirror, ...draft }: HistoryDraft & Pick<Manifest, 'origin' | 'mirror'>,
    stamp: Stamp,
    base: Manifest | null,
    loadPage: PageLoader,
  ): Promise<RoundResult> {
    const { store, log, signal, identity, limits, nowMs } = this.#options
    const { value: oldest } = await walkObjects(draft, loadPage).next()
    const { history, pages } = foldPages(draft, stamp, limits.pageEntryCount)
    for (const { key, body } of pages) await store.put(key, body, { signal })
    const { endOffset } = history
    const writtenAtMs = Math.floor(nowMs())
    const manifest: Manifest = {
      ...identity,
      stamp,
      writtenAtMs,
      ...history,
      endEpoch: endOffset === 0 ? 0 : log.epochAt(endOffset - 1),
      visibleEnd: log.visibleEnd(endOffset),
      mark: this.#markAfter(base) ?? { stamp, writtenAtMs },
      ...(origin && { origin }),
      ...(mirror && { mirror }),
    }
    const body = encodeManifest(manifest)
    await store.put(manifestKey(stamp), body, { signal })
    return { pointer: pointerOf(manifest, sha256Of(body), oldest ?? null), manifest }
  }

  /** Returns an ancestor of the next manifest; null if it has none. */
  #markAfter(base: Manifest | null): Mark | null {
    const { log, origin } = this.#options
    const { pointer } = log
    if (base === null || base.stamp === origin?.stamp || base.stamp < (pointer?.stamp ?? '')) return null
    if (this.#nextMark !== null && this.#confirmed !== null) return this.#nextMark
    // The pointer shows that an earlier leader has swept after it wrote the base.
    const isSwept = pointer?.stamp === base.stamp && pointer.sweepFromMs !== base.mark.writtenAtMs
    return isSwept ? { stamp: base.stamp, writtenAtMs: base.writtenAtMs } : base.mark
  }
}

/** Only a rewrite changes objects while the offsets stay the same, so this compares two versions of one history. */
function hasSameRange(left: HistoryDraft, right: HistoryDraft): boolean {
  return left.startOffset === right.startOffset && left.endOffset === right.endOffset
}
