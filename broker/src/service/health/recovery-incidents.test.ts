import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RecordBatchBuilder } from '@stratalog/proto/records'
import { replay } from '../../metadata/apply-records.ts'
import { encodeMetadataRecord } from '../../metadata/metadata-codec.ts'
import { EMPTY_IMAGE } from '../../metadata/metadata-image.ts'
import { USER_HEADER } from '../../metadata/metadata-log.ts'
import { type MetadataRecord, newPartition } from '../../metadata/metadata-records.ts'
import { RecoveryIncidents } from './recovery-incidents.ts'

const HOUR_MS = 3_600_000
const topicId = 'a'.repeat(32)
const partitions = Array.from({ length: 20 }, (_, partition) => newPartition(partition, [1]))
const IMAGE = replay(EMPTY_IMAGE, [{ type: 'topic-created', name: 'orders', topicId, partitions, configs: {} }])
const COMPLETED: MetadataRecord = { type: 'recovery-completed' }

function recovered(partition: number, endOffset: number): MetadataRecord {
  const replica = { brokerId: 1, generation: 1 }
  const recovery = { replica, sourceGeneration: 0, endOffset, leaderEpoch: 100_001, isPending: true }
  return { type: 'partition-recovered', topicId, partition, recovery }
}

/** Reads a metadata log with one batch for each command. */
async function incidentsOf(...commands: (readonly [atMs: number, ...MetadataRecord[]])[]): Promise<RecoveryIncidents> {
  const batches = new Map<number, { readonly chunks: Buffer[]; readonly nextOffset: number }>()
  let metadataOffset = 0
  for (const [timestamp, ...records] of commands) {
    const builder = new RecordBatchBuilder({ codec: 'none' })
    const all: MetadataRecord[] = [...records, { type: 'command-executed', commandId: 'c', result: {} }]
    const headers = [{ key: USER_HEADER, value: Buffer.from('mara') }]
    for (const record of all) builder.append({ key: null, value: encodeMetadataRecord(record), headers, timestamp })
    const batch = builder.buildSync()
    batch.writeBigInt64BE(BigInt(metadataOffset))
    batches.set(metadataOffset, { chunks: [batch], nextOffset: metadataOffset + all.length })
    metadataOffset += all.length
  }
  const image = { ...IMAGE, metadataOffset }
  const incidents = new RecoveryIncidents(() => ({ image, readMetadataLog: async (offset) => batches.get(offset)! }))
  await incidents.refresh()
  return incidents
}

test('a resumed recovery is one incident, and is listed for three days after its completion', async () => {
  const incidents = await incidentsOf([0, recovered(0, 9)], [1], [HOUR_MS, recovered(0, 7)], [2 * HOUR_MS, COMPLETED])
  const [incident, ...others] = incidents.recent(73 * HOUR_MS)
  assert.deepEqual(others, [])
  assert.deepEqual(incident!.partitions, [{ topic: 'orders', partition: 0, endOffset: 7 }])
  assert.equal(incident!.problem.title, 'A recovery may have lost records of orders-0')
  assert.match(incident!.problem.text, /^It was run by mara at 1970-01-01T00:00:00.000Z\..*orders-0 from offset 7\.$/)
  assert.deepEqual(incidents.recent(74 * HOUR_MS), [])
})

test('separate recoveries are listed newest first, each with all its partitions', async () => {
  const incidents = await incidentsOf(
    [0, { type: 'broker-fenced', brokerId: 2, controllerCount: 3 }],
    [HOUR_MS, ...partitions.map(({ partition }) => recovered(partition, 5)), COMPLETED],
    [HOUR_MS + 1, recovered(3, 0), COMPLETED],
  )
  const recent = incidents.recent(2 * HOUR_MS)
  assert.deepEqual(
    recent.map(({ problem, partitions }) => [problem.title, partitions.length]),
    [
      ['A recovery may have lost records of orders-3', 1],
      ['A recovery may have lost records of 20 partitions', 20],
      ['A recovery may have lost recent metadata changes', 0],
    ],
  )
  assert.match(recent[1]!.problem.text, /orders-9 from offset 5 and 10 more\.$/)
})
