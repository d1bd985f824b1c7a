/**
 * Notices when this broker's disk is slow, hangs or fails, and tracks the same for the other brokers. It runs the
 * probes and peer requests that disk-assessment.ts asks for.
 *
 * A broker with a fault gives up its leaderships (leader-balancer.ts, quorum-member.ts), is not chosen as a successor
 * (eligible-leaders.ts), and campaigns last (replication/campaign-policy.ts).
 */
import { join } from 'node:path'
import { isStratalogError, messageOf, StratalogError } from '@stratalog/proto'
import { isUnknownRequest } from '../peer/peer-requests.ts'
import type { DiskCondition, DiskConditions } from '../replication/raft-group-types.ts'
import type { DiskWatch } from '../storage/disk-watch.ts'
import { shortageOf } from '../storage/file-system.ts'
import type { ClusterDiskSpace, ClusterDiskSpaceOptions } from './cluster-disk-space.ts'
import type { ReportedDiskFault } from './cluster-types.ts'
import { ASSUMED_READING, blocksWrites, DISK_TICK_MS, DiskAssessment, HUNG_MS } from './disk-assessment.ts'
import { DISK_CHECK } from './peer-requests.ts'

export interface DiskHealthOptions extends Omit<ClusterDiskSpaceOptions, 'reserveBytes' | 'brokerCount'> {
  readonly diskWatch: DiskWatch
  readonly diskSpace: Pick<ClusterDiskSpace, 'acceptsRecords' | 'measure'>
}

/** Exists only during a probe. It is created each time, so that a probe needs new space. */
const PROBE_FILE = 'disk-probe'
const PROBE_BLOCK = Buffer.alloc(4096, 1)

/** Longer than the interval between ticks, also on a busy event loop. */
const BLOCKING_EXPECTED_MS = 1000

const HINT = 'Check the volume and the kernel log; see StratalogDiskFault in docs/runbook.md.'

/** Describes a fault as a clause about its broker. */
export function describeDiskFault({ directory, detail }: ReportedDiskFault): string {
  return `its disk at ${directory} has a fault: ${detail}`
}

export class DiskHealth implements DiskConditions {
  readonly #options: DiskHealthOptions
  readonly #assessment = new DiskAssessment()
  /** When the fault began, in ms since 1970; null without one. */
  #sinceMs: number | null = null
  #stopTicks = (): void => undefined

  constructor(options: DiskHealthOptions) {
    this.#options = options
    options.requests.serve(DISK_CHECK, ({ condition }, { brokerId }) => {
      this.#assessment.onPeerRequest(brokerId, condition)
      return this.#assessment.reading
    })
  }

  /** Returns a function that stops the checks. */
  start(): () => void {
    this.#stopTicks = this.#options.clock.every(DISK_TICK_MS, () => this.#tick())
    return this.#stopTicks
  }

  /**
   * Ends the checks, and waits for the broker's shutdown.
   * Errors: STORAGE_ERROR as soon as the disk hangs, because the shutdown would then never complete.
   */
  async unlessHung(shutdown: Promise<void>): Promise<void> {
    const { clock, diskWatch, directory } = this.#options
    const hang = Promise.withResolvers<never>()
    this.#stopTicks()
    // The age of an operation says too little here, because thousands of logs queue their last syncs at once.
    let { endedCount } = diskWatch
    let stalledMs = 0
    const stopWatching = clock.every(DISK_TICK_MS, () => {
      const { oldestTicks, oldestReadTicks } = diskWatch.tick()
      const isStalled = oldestTicks + oldestReadTicks > 0 && diskWatch.endedCount === endedCount
      stalledMs = isStalled ? stalledMs + DISK_TICK_MS : 0
      endedCount = diskWatch.endedCount
      if (stalledMs < HUNG_MS) return
      const text = `the broker cannot close its files, because its disk at ${directory} hangs`
      hang.reject(new StratalogError('STORAGE_ERROR', text, { hint: HINT }))
    })
    await Promise.race([shutdown, hang.promise]).finally(stopWatching)
  }

  /** The fault of this broker's disk, or null. */
  get fault(): ReportedDiskFault | null {
    const { fault } = this.#assessment
    return fault && { ...fault, directory: this.#options.directory, sinceMs: this.#sinceMs! }
  }

  /** Says why this broker cannot store anything now, as a clause; null if it can. */
  get blockage(): string | null {
    const { fault } = this
    return fault !== null && blocksWrites(fault) ? describeDiskFault(fault) : null
  }

  /** Whether a broker, which may be this one, has reported a fault. */
  hasFault(brokerId: number): boolean {
    const assessment = this.#assessment
    return brokerId === this.#options.brokerId ? assessment.fault !== null : assessment.peerHasFault(brokerId)
  }

  conditionOf(brokerId: number): DiskCondition {
    const assessment = this.#assessment
    return brokerId === this.#options.brokerId ? assessment.condition : assessment.conditionOfPeer(brokerId)
  }

  #tick(): void {
    const { brokerId, diskWatch, diskSpace, fileSystem, onChange } = this.#options
    const previousKind = this.#assessment.fault?.kind
    const isFull = !diskSpace.acceptsRecords(brokerId)
    const { isLate, startsProbe, asksPeers } = this.#assessment.tick(diskWatch.tick(), isFull)
    // Once a device hangs, the kernel soon blocks even calls that only touch the page cache, such as a probe's open.
    if (isLate) fileSystem.expectBlocking?.(BLOCKING_EXPECTED_MS)
    if (this.hasFault(brokerId) !== (this.#sinceMs !== null)) this.#recordTransition()
    if (this.#assessment.fault?.kind !== previousKind) onChange()
    if (startsProbe) void this.#probe()
    if (asksPeers) this.#askPeers()
  }

  #recordTransition(): void {
    const { directory, clock, logger } = this.#options
    const { fault } = this.#assessment
    this.#sinceMs = fault === null ? null : clock.nowMs()
    if (fault === null) logger.info({ directory }, 'the disk has recovered: this broker takes its leaderships back')
    else {
      const fields = { directory, kind: fault.kind, detail: fault.detail, hint: HINT }
      logger.error(fields, 'the disk has a fault: leaderships move to brokers with working disks')
    }
  }

  async #probe(): Promise<void> {
    const { fileSystem, directory, diskSpace } = this.#options
    const path = join(directory, PROBE_FILE)
    let error: string | null = null
    try {
      const file = await fileSystem.open(path, { create: true, syncsSeparately: true })
      try {
        this.#assessment.onProbeOpened()
        await file.write([PROBE_BLOCK], 0)
        await file.datasync()
      } finally {
        this.#assessment.onProbeMeasured()
        await file.close()
        await fileSystem.remove(path)
      }
    } catch (cause) {
      const shortage = shortageOf(cause)
      // The disk may have filled up since it was last measured.
      if (shortage === 'disk') void diskSpace.measure()
      // A lack of file handles or memory says nothing about the disk.
      if (shortage === null || shortage === 'disk') error = messageOf(cause)
    }
    this.#assessment.onProbeEnded(error)
  }

  #askPeers(): void {
    const { brokerId, brokerIds, peers, requests } = this.#options
    const request = { condition: this.#assessment.condition }
    for (const id of brokerIds()) {
      if (id === brokerId || !peers.isUp(id)) continue
      requests.send(id, DISK_CHECK, request).then(
        (reading) => this.#assessment.onPeerReading(id, reading),
        (error: unknown) => {
          if (!isStratalogError(error)) throw error
          if (isUnknownRequest(error, DISK_CHECK)) this.#assessment.onPeerReading(id, ASSUMED_READING)
        },
      )
    }
  }
}
