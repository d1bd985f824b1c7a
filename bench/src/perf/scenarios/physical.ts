/**
 * The benchmark scenario `physical`. It measures the limits of the machine's disk, sockets and memory, which are the
 * baseline for all other results.
 */
import { z } from 'zod'
import { groupCommitProbe } from '../physical/group-commit-probe.ts'
import { memoryProbe } from '../physical/memory-probe.ts'
import type { Probe } from '../physical/probe.ts'
import { socketProbe } from '../physical/socket-probe.ts'
import { syncProbe } from '../physical/sync-probe.ts'
import { defineScenario } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const PROBES = { sync: syncProbe, groupCommit: groupCommitProbe, socket: socketProbe, memory: memoryProbe } as const

const parametersSchema = z.strictObject({
  probes: z.array(z.enum(Object.keys(PROBES) as (keyof typeof PROBES)[])).min(1),
})

/** Runs the selected probes in the benchmark's own process. No broker runs, so the only system measured is `bare`. */
export const physicalScenario = defineScenario(parametersSchema, ({ probes }, context) =>
  runEachContender(context, async ({ directory }) => {
    const samples: ContenderSample[] = []
    for (const name of probes) {
      context.onProgress(`  ${name}`)
      const probe: Probe = PROBES[name]
      samples.push(...(await probe({ directory, scale: context.scale })))
    }
    return samples
  }),
)
