/** A short run over every parser; a longer one is `npm run fuzz`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { FuzzTarget } from '@stratalog/proto/fuzzing'
import { scaled, TEST_SEED } from '@stratalog/test-support'
import { parseArguments } from './arguments.ts'
import { FuzzThread } from './fuzz-thread.ts'
import { generateInput, runInputs } from './run-inputs.ts'
import { FUZZ_TARGETS } from './targets.ts'

const SEED = 1
const INPUT_COUNT = scaled(700)

/** For calls, only the request is valid: the topic that it names may not exist. */
async function accept(target: FuzzTarget, sample: Buffer): Promise<void> {
  try {
    await target.parse(Buffer.from(sample))
  } catch (error) {
    if (target.name !== 'network/grpc-call' || !target.isRefusal(error)) throw error
  }
}

for (const target of FUZZ_TARGETS) {
  test(`${target.name} accepts its samples, and parses or rejects their mutations`, async () => {
    for (const sample of await target.samples()) await accept(target, sample)
    const count = Math.ceil(INPUT_COUNT / (target.weight ?? 1))
    try {
      const { findings } = await runInputs(
        target,
        { seed: TEST_SEED, target: target.name, fromIndex: 0, count },
        () => {},
      )
      assert.deepEqual(findings, [])
    } finally {
      await target.close?.()
    }
  })
}

const faulty = (parse: (input: Buffer) => unknown): FuzzTarget => ({
  name: 'test/faulty',
  samples: () => [Buffer.from('{"a":1}')],
  parse,
  isRefusal: (error) => error instanceof SyntaxError,
})

test('unexpected errors and large allocations are findings, and a seed reproduces them', async () => {
  const stretch = { seed: SEED, target: 'test/faulty', fromIndex: 0, count: 300 }
  const careless = faulty((input) => JSON.parse(input.toString()).a.toFixed())
  const first = await runInputs(careless, stretch, () => {})
  assert.ok(first.findings.length > 0)
  assert.ok(first.findings.every(({ kind, text }) => kind === 'error' && text.startsWith('TypeError')))
  const [finding] = first.findings
  const again = await runInputs(careless, { ...stretch, fromIndex: finding!.inputIndex, count: 1 }, () => {})
  assert.equal(again.findings.length, 1)
  const samples = await careless.samples()
  assert.deepEqual(generateInput(careless, samples, SEED, 7), generateInput(careless, samples, SEED, 7))

  const greedy = await runInputs(
    faulty((input) => Buffer.allocUnsafe(100_000_000 + input.length)),
    { ...stretch, count: 1 },
    () => {},
  )
  assert.deepEqual(
    greedy.findings.map(({ kind }) => kind),
    ['memory'],
  )
})

test('the thread runs several input ranges', async () => {
  const thread = new FuzzThread()
  const stretch = { seed: SEED, target: 'files/meta-properties', count: 50 }
  try {
    for (const fromIndex of [0, 50]) {
      const { inputCount, findings } = await thread.run({ ...stretch, fromIndex })
      assert.deepEqual([inputCount, findings], [50, []])
    }
  } finally {
    await thread.close()
  }
})

test('arguments are parsed, and invalid ones are explained', () => {
  const args = parseArguments(['--seed', '5', '--inputs', '100', 'records/'], () => 9)
  assert.deepEqual(args, { seed: 5, inputCount: 100, minutes: Infinity, targets: ['records/'], inputIndex: null })
  assert.deepEqual(
    parseArguments([], () => 9),
    { seed: 9, inputCount: Infinity, minutes: 1, targets: [], inputIndex: null },
  )
  assert.throws(() => parseArguments(['--inputs', 'many'], () => 9), /--inputs is many; it must be a whole number/)
  assert.throws(() => parseArguments(['--unknown'], () => 9), /npm run fuzz/)
})
