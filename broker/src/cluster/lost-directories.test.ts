import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type BrokerImage, EMPTY_IMAGE, type MetadataImage } from '../metadata/metadata-image.ts'
import { nodeOfReplica } from '../replication/raft-ids.ts'
import { LostDirectoryDetector, RebuildNotice } from './lost-directories.ts'

class Log {
  readonly lines: string[] = []
  readonly #add = (_: object, message: string): void => void this.lines.push(message)
  readonly info = this.#add
  readonly warn = this.#add
  readonly error = this.#add
}

test('a broker logs its rebuild, and reports a problem until the last replica is a voter again', () => {
  const logger = new Log()
  const own = nodeOfReplica({ brokerId: 2, generation: 1 })
  const voters = [[1, 3], [own, 3], [1]]
  const partitions = () =>
    voters.map((each) => ({
      describe: () => ({
        generation: 1,
        members: { voters: each, votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false },
      }),
    }))
  const notice = new RebuildNotice({ brokerId: 2, dataDirectory: '/data', partitions, logger })
  assert.deepEqual(
    [notice.problem(), logger.lines],
    [null, []],
    'a broker that kept its data directory reports nothing',
  )
  notice.begin()
  notice.update()
  assert.match(
    logger.lines.join(),
    /^the previous data directory of this broker is gone: .* Is the right disk mounted\?$/,
  )
  assert.match(notice.problem() ?? '', /^its data directory \/data was empty .* 2 replicas are still being rebuilt/)
  voters[0] = [1, own]
  assert.match(notice.problem() ?? '', /1 replica is still being rebuilt/)
  voters[2] = [own]
  notice.update()
  notice.update()
  assert.deepEqual([notice.problem(), logger.lines.length], [null, 2], 'its end is logged once')
})

function image(brokers: Partial<BrokerImage>[]): MetadataImage {
  const entries = brokers.map((broker) => [broker.brokerId!, broker as BrokerImage] as const)
  return { ...EMPTY_IMAGE, brokers: new Map(entries) }
}

test('the active controller logs a lost data directory once, and no earlier ones', () => {
  const before = image([
    { brokerId: 1, run: 'a', storageLost: true },
    { brokerId: 2, run: 'a', storageLost: false },
  ])
  const after = image([
    { brokerId: 1, run: 'a', storageLost: true },
    { brokerId: 2, run: 'b', storageLost: true },
  ])
  for (const [isLeader, count] of [
    [true, 1],
    [false, 0],
  ] as const) {
    const logger = new Log()
    const watch = new LostDirectoryDetector(logger)
    for (const each of [before, after, after, image([...after.brokers.values()])]) watch.update(each, isLeader)
    assert.equal(logger.lines.length, count)
  }
})
