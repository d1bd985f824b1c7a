import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BuilderPool } from './builder-pool.ts'

const KIB = 1024
const RECORD = { value: Buffer.alloc(KIB - 16) }

function batchOf(pool: BuilderPool, kibibytes: number): Buffer {
  const builder = pool.acquire()
  for (let count = 0; count < kibibytes; count++) builder.append(RECORD)
  const batch = builder.buildSync()
  pool.release(builder)
  return batch
}

/**
 * Builds batches of these sizes and returns them all.
 * @returns their memory.
 */
function cycle(pool: BuilderPool, sizes: readonly number[]): Set<ArrayBufferLike> {
  const batches = sizes.map((kibibytes) => batchOf(pool, kibibytes))
  for (const batch of batches) pool.recycle(batch)
  return new Set(batches.map(({ buffer }) => buffer))
}

const countOf = (some: Set<ArrayBufferLike>, among: Set<ArrayBufferLike>): number =>
  [...some].filter((memory) => among.has(memory)).length

test('hundreds of batches of varying size reuse the memory of earlier batches', () => {
  const pool = new BuilderPool('none', undefined)
  const sizes = Array.from({ length: 200 }, (_, index) => 70 + ((index * 37) % 50))
  const first = cycle(pool, sizes)
  assert.ok(countOf(cycle(pool, sizes), first) >= 190)
})

test('one batch that outgrows its slab leaves the other slabs to later batches', () => {
  const pool = new BuilderPool('none', undefined)
  const first = cycle(pool, Array(50).fill(120))
  assert.ok(countOf(cycle(pool, [140, ...Array(40).fill(120)]), first) >= 40)
})

test('an idle pool keeps 8 MiB at most', () => {
  const pool = new BuilderPool('none', undefined)
  const first = cycle(pool, Array(30).fill(1000))
  pool.shrink()
  const keptCount = countOf(cycle(pool, Array(30).fill(1000)), first)
  assert.ok(keptCount >= 7 && keptCount <= 8, `${keptCount} 1 MiB slabs were kept`)
})
