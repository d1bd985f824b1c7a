/**
 * The scenario `queues`: a backlog builds up in a work queue. Then more jobs are put, some are taken and acknowledged
 * one by one, and others are delivered to a handler. A duplicate delivery invalidates the run.
 */
import { z } from 'zod'
import type { LoadResult } from '../load/job.ts'
import { isQueueName } from '../work-queues/known-queues.ts'
import { totalServerCpuSeconds } from './load-figures.ts'
import { defineScenario, MILLION, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  /** The cases to measure. */
  cells: z.array(z.strictObject({ name: z.string().min(1), valueBytes: positiveInteger })).min(1),
  /** The concurrency: the number of concurrent calls, or of jobs in flight. */
  lanes: positiveInteger,
  /** Time limit for each of the three phases: putting jobs, taking them, and delivering them to a handler. */
  secondsMax: z.number().positive(),
  /** Unmeasured warm-up before each phase, in the same process. */
  warmUpSeconds: z.number().positive(),
  /** The initial backlog, limited to the jobs that can be put in `secondsMax`. */
  backlog: z.strictObject({ jobs: positiveInteger, secondsMax: z.number().positive(), lanes: positiveInteger }),
})

/** More jobs than any system can process within the time limit. */
const JOBS_MAX = 10_000_000
/**
 * The fraction of the jobs that may be taken one by one. The handler phase then processes only half of the remaining
 * jobs, so that no worker waits on an empty queue.
 */
const TAKEN_FRACTION = 0.3

export const queuesScenario = defineScenario(parametersSchema, (parameters, context) =>
  runEachContender(context, async ({ contender, system, directory }) => {
    const { cells, lanes, secondsMax, warmUpSeconds, backlog } = parameters
    const client = isQueueName(contender.client) ? contender.client : null
    const samples: ContenderSample[] = []
    for (const [index, { name, valueBytes }] of cells.entries()) {
      context.onProgress(`  ${name}`)
      const topic = `jobs-${index}`
      await system.createTopic({ name: topic, partitionCount: 1 })
      const common = { topic, partitionCount: 1, directory, valueBytes }
      const measuredLoadOptions = {
        secondsMax: secondsMax * context.scale,
        workQueue: { name: client, lanes, warmUpSeconds },
      }
      const backlogResult = await system.runLoad({
        ...common,
        kind: 'queue-put',
        recordCount: Math.ceil(backlog.jobs * context.scale),
        secondsMax: backlog.secondsMax,
        workQueue: { name: client, lanes: backlog.lanes, warmUpSeconds: 0 },
      })
      const backlogCount = backlogResult?.writtenCount ?? 0
      const putResult = await system.runLoad({
        ...common,
        ...measuredLoadOptions,
        kind: 'queue-put',
        recordCount: JOBS_MAX,
        firstRecord: backlogCount,
      })
      const putCount = backlogCount + (putResult?.writtenCount ?? 0)
      const takenMax = Math.floor(putCount * TAKEN_FRACTION)
      const takeResult = await system.runLoad({
        ...common,
        ...measuredLoadOptions,
        kind: 'queue-take',
        recordCount: takenMax,
      })
      const remainingCount = putCount - (takeResult?.writtenCount ?? 0)
      const handlerResult = await system.runLoad({
        ...common,
        ...measuredLoadOptions,
        kind: 'queue-work',
        recordCount: Math.floor(remainingCount / 2),
      })
      const figures = {
        jobsPutPerSecond: perSecond(putResult),
        jobsTakenPerSecond: perSecond(takeResult),
        jobsWorkedPerSecond: perSecond(handlerResult),
        jobPutCpuMicroseconds: cpuMicroseconds(putResult),
        jobTakenCpuMicroseconds: cpuMicroseconds(takeResult),
        jobWorkedCpuMicroseconds: cpuMicroseconds(handlerResult),
      }
      samples.push({ cell: name, figures })
    }
    return samples
  }),
)

function perSecond(load: LoadResult | null): number {
  return load === null ? 0 : load.records / load.seconds
}

/** CPU time of client and servers per job. */
function cpuMicroseconds(load: LoadResult | null): number {
  if (load === null) return 0
  const serverCpuSeconds = totalServerCpuSeconds(load)
  return ((load.cpuSeconds + serverCpuSeconds) * MILLION) / load.records
}
