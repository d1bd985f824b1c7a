import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { LinkedRequests } from '../testing/network/linked-requests.ts'
import { rawIdentity } from '../testing/network/raw-peer.ts'
import { ClusterDiskSpace } from './cluster-disk-space.ts'

const GIB = 1024 ** 3

/** Brokers that report to each other how full their disks are. */
class Brokers {
  readonly clock = new ManualClock()
  readonly rooms = new Map<number, ClusterDiskSpace>()
  readonly disks = new Map<number, FakeFileSystem>()
  readonly logged: string[] = []
  /** Brokers that do not support the request or are unreachable. */
  readonly deaf = new Set<number>()

  constructor(ids: readonly number[]) {
    const links = new LinkedRequests((_from, to, _kind, send) =>
      this.deaf.has(to) ? Promise.reject(new StratalogError('INVALID_REQUEST')) : send(),
    )
    for (const brokerId of ids) {
      const fileSystem = new FakeFileSystem()
      this.disks.set(brokerId, fileSystem)
      const log = (_fields: object, message: string): void => void this.logged.push(`${brokerId}: ${message}`)
      const room = new ClusterDiskSpace({
        brokerId,
        fileSystem,
        directory: '/',
        reserveBytes: null,
        clock: this.clock,
        peers: { isUp: () => true },
        requests: links.add(rawIdentity(brokerId)),
        brokerIds: () => ids,
        onChange: () => undefined,
        logger: { info: log, warn: log, error: log },
      })
      this.rooms.set(brokerId, room)
    }
  }

  /** Sets the free space of a 20 GiB disk. */
  free(brokerId: number, freeBytes: number): void {
    const disk = this.disks.get(brokerId)!
    disk.resizeDisk(20 * GIB)
    disk.diskFullAfterBytes(freeBytes)
  }
}

test('all brokers learn when a disk is full and when it has space again', async () => {
  const brokers = new Brokers([1, 2, 3])
  const [one, two] = [brokers.rooms.get(1)!, brokers.rooms.get(2)!]
  await brokers.clock.advance(1000)
  assert.ok(one.isAmple && two.isAmple)
  assert.deepEqual(two.problems(), [])
  brokers.free(2, 1.8 * GIB)
  await brokers.clock.advance(1000)
  assert.ok(one.isAmple && two.isAmple)
  assert.match(
    two.problems()[0]!,
    /1843 of 20480 MiB free, 1024 MiB of them in reserve: it will reject writes once only the reserve is left/,
  )
  brokers.free(2, 0.9 * GIB)
  await brokers.clock.advance(1000)
  assert.deepEqual([one.acceptsRecords(2), one.acceptsReplicatedRecords(2), one.acceptsRecords(3)], [false, true, true])
  assert.equal(two.acceptsRecords(2), false)
  brokers.free(2, 0.1 * GIB)
  await brokers.clock.advance(20_000)
  assert.equal(one.acceptsReplicatedRecords(2), false)
  brokers.free(2, 15 * GIB)
  await brokers.clock.advance(1000)
  assert.ok(one.isAmple && two.isAmple)
  assert.deepEqual(brokers.logged, [
    '2: the disk is nearly full',
    '2: the disk is full: it rejects writes until space is freed',
    '2: the disk is full: it rejects writes and replication until space is freed',
    '2: the disk has space again',
  ])
})

test('the report of a stopped broker expires, and a broker that does not accept reports is ignored', async () => {
  const brokers = new Brokers([1, 2])
  brokers.free(2, 0.5 * GIB)
  await brokers.clock.advance(1000)
  assert.equal(brokers.rooms.get(1)!.acceptsRecords(2), false)
  brokers.deaf.add(1)
  await brokers.clock.advance(10_000)
  assert.equal(brokers.rooms.get(1)!.acceptsRecords(2), true)
  assert.equal(brokers.rooms.get(2)!.acceptsRecords(2), false)
  await brokers.rooms.get(2)!.stop()
})
