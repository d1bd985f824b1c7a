/**
 * The scenario `append`: fills a large log in ten equal steps, to see whether the cost of a record depends on the log's
 * size. After each step a plain file is written, to detect changes in the disk's own speed. Nothing is read back,
 * because that would double the run time.
 */
import { z } from 'zod'
import { runLoad } from '../load/load-process.ts'
import type { SystemLoad } from '../systems/system.ts'
import { defineScenario, GIGABYTE, positiveInteger } from './scenario.ts'
import { loadFigures } from './throughput.ts'
import { type ContenderSample, runEachContender, type Turn } from './turns.ts'

const parametersSchema = z.strictObject({
  /** Total size of the values, in 10^9 bytes. */
  gigabytes: z.number().positive(),
  valueBytes: positiveInteger.default(10_240),
  partitionCount: positiveInteger.default(1),
})

type StepFigures = ContenderSample['figures']
type Load = Omit<SystemLoad, 'kind' | 'recordCount'>

const STEPS = 10
/** Written to another topic first, so that the slow start of a new server is not measured. */
const WARM_UP_BYTES = 512e6
/** Size of the plain file, as a fraction of one step. */
const PLAIN_FILE_FRACTION = 0.2

export const appendScenario = defineScenario(parametersSchema, ({ gigabytes, ...topic }, context) =>
  runEachContender(context, async (turn) => {
    const samples: ContenderSample[] = []
    const load: Load = { ...topic, topic: 'append', directory: turn.directory }
    const recordsIn = (bytes: number) => Math.ceil((bytes * context.scale) / topic.valueBytes)
    await turn.system.createTopic({ name: 'warm-up', partitionCount: topic.partitionCount })
    await turn.system.runLoad({ ...load, topic: 'warm-up', kind: 'produce', recordCount: recordsIn(WARM_UP_BYTES) })
    await turn.system.createTopic({ name: load.topic, partitionCount: topic.partitionCount })
    const recordCount = recordsIn((gigabytes * GIGABYTE) / STEPS)
    for (let step = 0; step < STEPS; step++) {
      // The sample's label in the result table: `empty` for the first step, otherwise the log's size after the step.
      const cell = step === 0 ? 'empty' : `${(gigabytes * (step + 1)) / STEPS} GB`
      context.onProgress(`  ${cell}`)
      samples.push({ cell, figures: await writeStep(turn, { ...load, firstRecord: step * recordCount }, recordCount) })
    }
    return [
      ...samples,
      { cell: 'last tenth to first', figures: costRatios(samples.at(0)!.figures, samples.at(-1)!.figures) },
    ]
  }),
)

async function writeStep({ system }: Turn, load: Load, recordCount: number): Promise<StepFigures> {
  const written = await system.runLoad({ ...load, kind: 'produce', recordCount })
  if (written === null) return {}
  const plainFileWrite = await runLoad({
    ...load,
    kind: 'bare-write',
    address: '',
    isSynced: false,
    recordCount: Math.ceil(recordCount * PLAIN_FILE_FRACTION),
  })
  const secondsPerByte = written.seconds / written.valueBytes
  return {
    ...loadFigures('write', written),
    writeTimeToBare: secondsPerByte / (plainFileWrite.seconds / plainFileWrite.valueBytes),
  }
}

function costRatios(first: StepFigures, last: StepFigures): StepFigures {
  const ratio = (name: keyof StepFigures): number => (last[name] ?? Number.NaN) / (first[name] ?? Number.NaN)
  return { appendCostRatio: ratio('writeServerCpuSecondsPerGigabyte'), appendTimeRatio: ratio('writeTimeToBare') }
}
