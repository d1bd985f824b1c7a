/**
 * Notices when this broker's disk is slow, hangs or fails, and tracks the same for the other brokers. It runs the
 * probes and peer requests that disk-assessment.ts asks for.
 *
 * A broker with a fault gives up its leaderships (leader-balancer.ts, quorum-member.ts), is not chosen as a successor
 * (eligible-leaders.ts), and campaigns last (replication/campaign-policy.ts).
 */
import { join } from 'node:path'
import { isStratalogError, messageOf } from '@stratalog/proto'
import { isUnknownRequest } from '../peer/peer-requests.ts'
import type { DiskCondition, DiskConditions } from '../replication/raft-group-types.ts'
import type { DiskWatch } from '../storage/disk-watch.ts'
import { shortageOf } from '../storage/file-system.ts'
import type { ClusterDiskSpace, ClusterDiskSpaceOptions } from './cluster-disk-space.ts'
import type { ReportedDiskFault } from './cluster-types.ts'
import { ASSUMED_READING, blocksWrites, DISK_TICK_MS, DiskAssessment } from './disk-assessment.ts'
import { DISK_CHECK } from './peer-requests.ts'

export interface DiskHealthOptions extends Omit<ClusterDiskSpaceOptions, 'reserveBytes' | 'brokerCount'> {
  readonly diskWatch: DiskWatch
  readonly diskSpace: Pick<ClusterDiskSpace, 'acceptsRecords' | 'measure'>
}

/** Exists only during a probe. It is created each time, so that a probe needs new space. */
const PROBE_FILE = 'disk-probe'
const PROBE_BLOCK = Buffer.alloc(4096, 1)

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

  constructor(options: DiskHealthOptions) {
    this.#options = options
    options.requests.serve(DISK_CHECK, ({ condition }, { brokerId }) => {
      this.#assessment.onPeerRequest(brokerId, condition)
      return this.#assessment.reading
    })
  }

  /** Returns a function that stops the checks. */
  start(): () => void {
    return this.#options.clock.every(DISK_TICK_MS, () => this.#tick())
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
    const { brokerId, diskWatch, diskSpace, onChange } = this.#options
    const previousKind = this.#assessment.fault?.kind
    const { startsProbe, asksPeers } = this.#assessment.tick(diskWatch.tick(), !diskSpace.acceptsRecords(brokerId))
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
