/** Which disks have a fault, and which brokers may take over. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ASSUMED_READING, DISK_TICK_MS, DiskAssessment } from './disk-assessment.ts'

const HANGS = Number.POSITIVE_INFINITY

interface Disk {
  syncMs: number
  error: string | null
  readError: string | null
  /** The age of the oldest read. */
  readMs: number
  isFull: boolean
  /** The age of an operation of a log, which is in flight all the time if the disk is slow. */
  operationMs: number
  /** Whether that operation hangs, although probes do not. */
  hasStuckFile: boolean
  probeMs: number | null
  /** How long it takes to close and remove the file of a probe. */
  removalMs: number
  removalLeftMs: number | null
  probeCount: number
  readonly assessment: DiskAssessment
}

/** Brokers that write all the time. Their ids are the indexes. */
class Brokers {
  readonly disks: readonly Disk[]
  /** Brokers of the previous release, which neither probe nor respond. */
  readonly oldIds = new Set<number>()

  constructor(...syncsMs: readonly number[]) {
    const healthy = {
      error: null,
      readError: null,
      readMs: 0,
      isFull: false,
      operationMs: 0,
      hasStuckFile: false,
      probeMs: null,
      removalMs: 0,
      removalLeftMs: null,
      probeCount: 0,
    }
    this.disks = syncsMs.map((syncMs) => ({ ...healthy, syncMs, assessment: new DiskAssessment() }))
  }

  /** Returns the kind of each broker's fault afterwards. */
  run(ms: number): (string | null)[] {
    for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += DISK_TICK_MS)
      for (const id of this.disks.keys()) if (!this.oldIds.has(id)) this.#tick(id)
    return this.disks.map(({ assessment }) => assessment.fault?.kind ?? null)
  }

  successorsOf(id: number): number[] {
    return [...this.disks.keys()].filter(
      (each) => each !== id && this.disks[id]!.assessment.conditionOfPeer(each) === 'good',
    )
  }

  #tick(id: number): void {
    const disk = this.disks[id]!
    const { assessment, syncMs, error } = disk
    disk.operationMs = disk.operationMs < syncMs || disk.hasStuckFile ? disk.operationMs + DISK_TICK_MS : 0
    const activity = {
      oldestTicks: disk.operationMs / DISK_TICK_MS,
      oldestReadTicks: disk.readMs / DISK_TICK_MS,
      hasFailed: error !== null,
      spaceError: null,
      readError: disk.readError,
    }
    const { startsProbe, asksPeers } = assessment.tick(activity, disk.isFull)
    if (startsProbe) disk.probeCount++
    disk.probeMs = startsProbe ? 0 : disk.probeMs === null ? null : disk.probeMs + DISK_TICK_MS
    if (disk.probeMs !== null && disk.probeMs + DISK_TICK_MS > syncMs) {
      disk.probeMs = null
      assessment.onProbeMeasured()
      disk.removalLeftMs = disk.removalMs
    }
    if (disk.removalLeftMs !== null) disk.removalLeftMs -= DISK_TICK_MS
    if (disk.removalLeftMs !== null && disk.removalLeftMs < 0) {
      disk.removalLeftMs = null
      assessment.onProbeEnded(error)
    }
    for (const [peerId, peer] of asksPeers ? this.disks.entries() : []) {
      if (peerId === id) continue
      peer.assessment.onPeerRequest(id, assessment.condition)
      assessment.onPeerReading(peerId, this.oldIds.has(peerId) ? ASSUMED_READING : peer.assessment.reading)
    }
  }
}

test('a busy event loop, which delays each step of a probe by a tick, is not a slow disk', () => {
  const brokers = new Brokers(2 * DISK_TICK_MS, 1, 1)
  brokers.disks[0]!.removalMs = 2 * DISK_TICK_MS
  assert.deepEqual(brokers.run(10_000), [null, null, null])
  assert.ok(brokers.disks[0]!.probeCount > 3)
  brokers.disks[0]!.removalMs = HANGS
  assert.deepEqual(brokers.run(4000), ['hung', null, null])
})

test('a disk whose reads keep failing, or hang, gives up its leaderships and still counts as a voter', () => {
  const brokers = new Brokers(1, 1, 1)
  const disk = brokers.disks[0]!
  disk.readError = 'EIO'
  assert.deepEqual(brokers.run(500), [null, null, null])
  assert.deepEqual(brokers.run(1500), ['unreadable', null, null])
  assert.deepEqual([disk.assessment.condition, brokers.successorsOf(0)], ['poor', [1, 2]])
  disk.readError = null
  disk.readMs = 9000
  assert.deepEqual(brokers.run(13_000), [null, null, null])
  disk.readMs = 10_000
  assert.deepEqual(brokers.run(100), ['unreadable', null, null])
})

test('healthy disks are never probed', () => {
  const brokers = new Brokers(1, 20, 90)
  assert.deepEqual(brokers.run(60_000), [null, null, null])
  assert.ok(brokers.disks.every(({ probeCount }) => probeCount === 0))
})

for (const [syncMs, kind, withinMs] of [
  [500, 'slow', 3000],
  [1500, 'slow', 6000],
  [HANGS, 'hung', 2500],
] as const) {
  test(`a disk whose syncs take ${syncMs} ms is ${kind} within ${withinMs} ms, and the others know it`, () => {
    const brokers = new Brokers(syncMs, 2, 2)
    assert.deepEqual(brokers.run(withinMs), [kind, null, null])
    assert.deepEqual([brokers.successorsOf(0), brokers.successorsOf(1)], [[1, 2], [2]])
    assert.deepEqual(brokers.run(60_000), [kind, null, null])
  })
}

test('a single pause of less than two seconds is no fault', () => {
  const brokers = new Brokers(HANGS, 2, 2)
  brokers.run(1900)
  brokers.disks[0]!.syncMs = 2
  assert.deepEqual(brokers.run(1000), [null, null, null])
})

for (const syncsMs of [[500, 500, 500], [900, 400, 600], [3000, 3000, 3000], [500, 500, 500, 2], [500]]) {
  test(`disks with syncs of ${syncsMs.join(', ')} ms have no fault`, () => {
    const brokers = new Brokers(...syncsMs)
    for (let count = 0; count < 300; count++) assert.deepEqual(new Set(brokers.run(DISK_TICK_MS)), new Set([null]))
  })
}

test('disks that hang together have a fault after ten seconds, and none is a successor at any time', () => {
  const brokers = new Brokers(HANGS, 2, 2)
  brokers.run(500)
  for (const disk of brokers.disks) disk.syncMs = HANGS
  for (let count = 0; count < 120; count++)
    if (brokers.run(DISK_TICK_MS)[0] !== null) assert.deepEqual(brokers.successorsOf(0), [])
  assert.deepEqual(brokers.run(0), ['hung', 'hung', 'hung'])
})

test('a disk that hangs tells a slow one from a good one', () => {
  const brokers = new Brokers(2, 500, 2)
  assert.deepEqual(brokers.run(5000), [null, 'slow', null])
  brokers.disks[0]!.syncMs = HANGS
  assert.equal(brokers.run(3000)[0], 'hung')
  assert.deepEqual(
    [1, 2].map((id) => brokers.disks[0]!.assessment.conditionOfPeer(id)),
    ['poor', 'good'],
  )
})

test('one file that hangs is a fault, although the probes succeed', () => {
  const brokers = new Brokers(2, 2, 2)
  brokers.disks[0]!.hasStuckFile = true
  assert.deepEqual(brokers.run(9000), [null, null, null])
  assert.deepEqual(brokers.run(2000), ['hung', null, null])
  assert.deepEqual(brokers.successorsOf(0), [1, 2])
})

test('lasting errors are a fault, unless the disk is known to be full', () => {
  const brokers = new Brokers(2, 2, 2, 2)
  Object.assign(brokers.disks[0]!, { error: 'ENOSPC' })
  Object.assign(brokers.disks[1]!, { error: 'ENOSPC', isFull: true })
  assert.deepEqual(brokers.run(900), [null, null, null, null])
  assert.deepEqual(brokers.run(1100), ['failing', null, null, null])
  assert.deepEqual(brokers.successorsOf(0), [2, 3])
  Object.assign(brokers.disks[1]!, { error: null, isFull: false })
  assert.deepEqual(brokers.run(1000), ['failing', null, null, null])
})

test('a disk must work for ten seconds before its broker leads again, and the probes then end', () => {
  const brokers = new Brokers(HANGS, 2, 2)
  brokers.run(5000)
  brokers.disks[0]!.syncMs = 2
  assert.deepEqual(brokers.run(9000), ['recovering', null, null])
  assert.deepEqual(brokers.successorsOf(1), [2])
  assert.deepEqual(brokers.run(5000), [null, null, null])
  assert.deepEqual(brokers.successorsOf(1), [0, 2])
  const probeCounts = (): number[] => brokers.disks.map(({ probeCount }) => probeCount)
  const before = probeCounts()
  brokers.run(10_000)
  assert.deepEqual(probeCounts(), before)
})

test('brokers of the previous release take over from a disk that hangs, but not from one that may be saturated', () => {
  for (const [syncMs, kind] of [
    [HANGS, 'hung'],
    [500, null],
  ] as const) {
    const brokers = new Brokers(syncMs, 2, 2)
    brokers.oldIds.add(1).add(2)
    assert.equal(brokers.run(5000)[0], kind)
    assert.deepEqual(brokers.successorsOf(0), [1, 2])
  }
})
