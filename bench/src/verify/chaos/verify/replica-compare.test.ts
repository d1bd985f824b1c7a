import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { RecordBatchBuilder, stampBatch } from '@stratalog/proto/records'
import { compareReplicas, type ReplicaDirectory } from './replica-compare.ts'

async function batch(baseOffset: number, values: readonly string[]): Promise<Buffer> {
  const builder = new RecordBatchBuilder()
  for (const value of values) builder.append({ key: null, value: Buffer.from(value), timestamp: 1000, headers: [] })
  const bytes = Buffer.from(await builder.build())
  stampBatch(bytes, 0, baseOffset, 1)
  return bytes
}

/** Replicas with these segments each, by base offset. */
async function replicas(
  contents: readonly Record<number, readonly Buffer[]>[],
  body: (directories: ReplicaDirectory[]) => Promise<void>,
): Promise<void> {
  const root = await mkdtemp(join(tmpdir(), 'stratalog-compare-'))
  try {
    const directories: ReplicaDirectory[] = []
    for (const [index, segments] of contents.entries()) {
      const directory = join(root, String(index + 1))
      await mkdir(directory)
      for (const [base, batches] of Object.entries(segments)) {
        await writeFile(join(directory, `${base.padStart(20, '0')}.log`), Buffer.concat(batches))
      }
      directories.push({ brokerId: index + 1, directory })
    }
    await body(directories)
  } finally {
    await rm(root, { recursive: true })
  }
}

const A = await batch(0, ['a', 'b'])
const B = await batch(2, ['c'])
const C = await batch(3, ['d', 'e', 'f'])

test('replicas with equal batches match despite different segment boundaries', async () => {
  await replicas([{ 0: [A, B, C] }, { 0: [A], 2: [B, C] }, { 0: [A, B], 3: [C] }], async (directories) => {
    const found = await compareReplicas(directories, 6)
    assert.deepEqual(found, { comparedBatches: 3, comparedBytes: A.length + B.length + C.length, problems: [] })
  })
})

test('batches above the high watermark may differ', async () => {
  await replicas([{ 0: [A, B, C] }, { 0: [A, B, await batch(3, ['x'])] }, { 0: [A, B] }], async (directories) => {
    assert.deepEqual((await compareReplicas(directories, 3)).problems, [])
  })
})

test('a replica that differs, is too short, or is missing is reported', async () => {
  await replicas([{ 0: [A, B, C] }, { 0: [A, await batch(2, ['x']), C] }, { 0: [A] }], async (directories) => {
    const { problems } = await compareReplicas(
      [...directories, { brokerId: 4, directory: `${directories[0]!.directory}-gone` }],
      6,
    )
    assert.equal(problems.filter((problem) => problem.includes('differs')).length, 3)
    assert.ok(problems.some((problem) => problem.includes('offset 2 (high watermark 6)')))
    assert.ok(problems.some((problem) => problem.includes('the directory is missing')))
  })
})

test('the first replica is checked too', async () => {
  await replicas([{ 0: [A] }, { 0: [A, B, C] }], async (directories) => {
    const { problems } = await compareReplicas(directories, 6)
    assert.equal(problems.length, 1)
    assert.match(problems[0]!, /no batch at offset 2 \(high watermark 6\): the log ends/)
  })
})
