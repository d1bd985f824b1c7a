/**
 * Tracks which brokers have free disk space. This broker measures its own disk, and the others report theirs.
 *
 * Free space is classified into the levels `ample`, `low`, `reserve` and `exhausted`. At the last two, a broker rejects
 * writes and reports its level to all others every two seconds. A report is valid until the next one arrives, for at
 * most seven seconds. A broker without a valid report counts as having space, although it may be down or run a release
 * that sends no reports. No reports are sent while all disks have space.
 * BrokerCore owns the instance.
 */

import type { Peers } from '../peer/peer-network.ts'
import type { PeerRequests } from '../peer/peer-requests.ts'
import type { ReplicaDiskSpace } from '../replication/disk-space-gate.ts'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'
import { DISK_SPACE_LEVELS, type DiskSpaceLevel, DiskSpaceMonitor } from '../storage/disk-space.ts'
import type { DiskSpace, FileSystem } from '../storage/file-system.ts'
import { nullOnError } from './leader-requests.ts'
import { DISK_SPACE_REPORT } from './peer-requests.ts'

export interface ClusterDiskSpaceOptions {
  readonly brokerId: number
  readonly fileSystem: FileSystem
  /** A directory on the disk to measure. */
  readonly directory: string
  /** Space reserved for requests that free space; null selects a default, which is a fraction of the disk's size. */
  readonly reserveBytes: number | null
  /** The number of brokers that write to the disk. Default 1. */
  readonly brokerCount?: number
  readonly clock: Clock
  readonly peers: Pick<Peers, 'isUp'>
  readonly requests: PeerRequests
  readonly brokerIds: () => Iterable<number>
  readonly onChange: () => void
  readonly logger: EventLog
}

const REPORT_INTERVAL_MS = 2000
const REPORT_VALID_MS = 7000

interface DiskSpaceReport {
  readonly level: DiskSpaceLevel
  readonly validUntilMs: number
}

export class ClusterDiskSpace implements ReplicaDiskSpace {
  readonly #options: ClusterDiskSpaceOptions
  readonly #localMonitor: DiskSpaceMonitor
  readonly #peerReports = new Map<number, DiskSpaceReport>()
  readonly #cancelTimer: () => void
  #isAmple = true
  #lowSinceMs: number | null = null

  constructor(options: ClusterDiskSpaceOptions) {
    const { fileSystem, directory, reserveBytes, brokerCount = 1, clock, logger, requests } = options
    this.#options = options
    this.#localMonitor = new DiskSpaceMonitor({
      query: async () => {
        const space = (await fileSystem.space?.(directory)) ?? null
        return space !== null && brokerCount > 1 ? { ...space, brokerCount } : space
      },
      clock,
      reserveBytes,
      onLevel: (level, previousLevel) => this.#onLevelChange(level, previousLevel),
      onQueryFailed: (err) => logger.warn({ directory, err }, 'the free space of the disk cannot be measured'),
    })
    requests.serve(DISK_SPACE_REPORT, ({ level }, { brokerId }) => {
      this.#receiveReport(brokerId, level)
      return null
    })
    this.#cancelTimer = clock.every(REPORT_INTERVAL_MS, () => {
      this.#dropExpired()
      if (rejectsWrites(this.#localMonitor.level)) this.#sendReports()
    })
  }

  /** Whether every broker, including this one, has enough disk space to accept writes. */
  get isAmple(): boolean {
    return this.#isAmple
  }

  /** The last measurement of this broker's disk; null if it is unknown. */
  get space(): DiskSpace | null {
    return this.#localMonitor.space
  }

  /** The space level of this broker's disk, and the time at which it fell below `ample`, in ms since 1970. */
  get level(): { readonly level: DiskSpaceLevel; readonly sinceMs: number | null } {
    return { level: this.#localMonitor.level, sinceMs: this.#lowSinceMs }
  }

  /** The size of the reserve, which is the disk space that records may not use; 0 until the disk was measured. */
  get reserveBytes(): number {
    return this.#localMonitor.limits?.reserveBytes ?? 0
  }

  /** Measures the disk. Never rejects. */
  measure(): Promise<void> {
    return this.#localMonitor.query()
  }

  async stop(): Promise<void> {
    this.#cancelTimer()
    await this.#localMonitor.stop()
  }

  /** Counts bytes that were accepted for writing as used, before they reach the disk. */
  reserve(bytes: number): void {
    this.#localMonitor.recordAccepted(bytes)
  }

  onWritten(bytes: number): void {
    this.#localMonitor.recordWritten(bytes)
  }

  acceptsRecords(brokerId: number): boolean {
    return !rejectsWrites(this.#levelOf(brokerId))
  }

  acceptsReplicatedRecords(brokerId: number): boolean {
    return this.#levelOf(brokerId) !== 'exhausted'
  }

  /** Returns this broker's disk problems, one sentence each. */
  problems(): readonly string[] {
    const { level } = this.#localMonitor
    return level === 'ample' ? [] : [`${this.#describeSpace()}: ${LEVEL_DESCRIPTIONS[level]}`]
  }

  #levelOf(brokerId: number): DiskSpaceLevel {
    return brokerId === this.#options.brokerId
      ? this.#localMonitor.level
      : (this.#peerReports.get(brokerId)?.level ?? 'ample')
  }

  #onLevelChange(level: DiskSpaceLevel, previousLevel: DiskSpaceLevel): void {
    const { logger, onChange } = this.#options
    const { space, unclaimedBytes, limits } = this.#localMonitor
    const fields = { freeBytes: unclaimedBytes, totalBytes: space?.totalBytes, reserveBytes: limits?.reserveBytes }
    this.#lowSinceMs = level === 'ample' ? null : (this.#lowSinceMs ?? this.#options.clock.nowMs())
    const isWorse = DISK_SPACE_LEVELS.indexOf(level) > DISK_SPACE_LEVELS.indexOf(previousLevel)
    if (!isWorse)
      logger.info(
        fields,
        rejectsWrites(level) ? 'the disk has more space, but is still low' : 'the disk has space again',
      )
    else if (level === 'low') logger.warn({ ...fields, hint: HINT }, 'the disk is nearly full')
    else logger.error({ ...fields, hint: HINT }, `the disk is full: ${LEVEL_DESCRIPTIONS[level]}`)
    this.#updateIsAmple()
    if (rejectsWrites(level) || rejectsWrites(previousLevel)) this.#sendReports()
    onChange()
  }

  #sendReports(): void {
    const { brokerId, peers, requests, brokerIds } = this.#options
    for (const id of brokerIds()) {
      if (id === brokerId || !peers.isUp(id)) continue
      // Fails if the peer is down, or its release does not support this request.
      void nullOnError(requests.send(id, DISK_SPACE_REPORT, { level: this.#localMonitor.level }))
    }
  }

  #receiveReport(brokerId: number, level: DiskSpaceLevel): void {
    if (rejectsWrites(level)) this.#peerReports.set(brokerId, { level, validUntilMs: this.#nowMs + REPORT_VALID_MS })
    else this.#peerReports.delete(brokerId)
    this.#updateIsAmple()
  }

  #dropExpired(): void {
    for (const [brokerId, report] of this.#peerReports) {
      if (report.validUntilMs <= this.#nowMs) this.#peerReports.delete(brokerId)
    }
    this.#updateIsAmple()
  }

  #updateIsAmple(): void {
    this.#isAmple = this.#peerReports.size === 0 && !rejectsWrites(this.#localMonitor.level)
  }

  get #nowMs(): number {
    return this.#options.clock.monotonicMs()
  }

  #describeSpace(): string {
    const { space, limits } = this.#localMonitor
    if (space === null || limits === null) return 'its disk'
    const [free, total, reserve] = [space.freeBytes, space.totalBytes, limits.reserveBytes].map(mebibytes)
    return `its disk has ${free} of ${total} MiB free, ${reserve} MiB of them in reserve`
  }
}

const HINT = 'Delete records or topics, lower retention, or add space; see docs/operations.md, "A full disk".'

const LEVEL_DESCRIPTIONS: Readonly<Record<DiskSpaceLevel, string>> = {
  ample: 'it accepts writes',
  low: 'it will reject writes once only the reserve is left',
  reserve: 'it rejects writes until space is freed',
  exhausted: 'it rejects writes and replication until space is freed',
}

function rejectsWrites(level: DiskSpaceLevel): boolean {
  return level === 'reserve' || level === 'exhausted'
}

function mebibytes(bytes: number): string {
  return String(Math.floor(bytes / (1024 * 1024)))
}
