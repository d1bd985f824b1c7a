/** The scenario `features`, for Stratalog only: times each feature beside a peer, and lists the worst ratios first. */
import { execFile, spawn } from 'node:child_process'
import { promisify } from 'node:util'
import { createClient } from '@stratalog/client'
import { freePorts } from 'stratalog'
import { z } from 'zod'
import { withRetries } from '../../with-retries.ts'
import { killedWithParent } from '../competitors/killed-with-parent.ts'
import { FeatureBed } from '../features/feature-bed.ts'
import { FEATURE_ROWS, type FeatureRow } from '../features/feature-rows.ts'
import { drawShape } from '../features/input-shape.ts'
import { withProfileSubdirectory } from '../profiles/profile-flags.ts'
import { bundledCliFlags } from '../systems/installed-command.ts'
import { stratalogCluster } from '../systems/stratalog-system.ts'
import { defineScenario } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  /** The megabytes of JSON, by the name of the input. */
  inputs: z.record(z.string(), z.number().positive()),
})

export const featuresScenario = defineScenario(parametersSchema, ({ inputs }, context) =>
  runEachContender(context, async ({ contender, system, directory }) => {
    const { FEATURES_SEED: seed, FEATURES_ROWS: names = '' } = process.env
    const shape = drawShape(seed === undefined ? undefined : Number(seed))
    const rows = FEATURE_ROWS.filter(({ name }) => names.split(',').some((each) => name.startsWith(each)))
    context.onSettings(contender, { ...system.settings, ...shape })
    context.onProgress(`  ${JSON.stringify(shape)}`)
    const { bootstrap: address } = stratalogCluster(system)
    await using client = createClient({ bootstrap: address })
    using redis = await startRedis(directory)
    const options = {
      shape,
      directory,
      client,
      address,
      redisAddress: redis.address,
      serverPids: [...Object.values(system.pids()), redis.pid],
      cliFlags: await bundledCliFlags(),
      nodeFlags: withProfileSubdirectory(context.nodeFlags, 'programs'),
    }
    const samples: ContenderSample[] = []
    for (const [input, megabytes] of Object.entries(inputs)) {
      await using bed = new FeatureBed({ ...options, megabytes: megabytes * context.scale })
      const measured: ContenderSample[] = []
      for (const row of rows) {
        const cell = `${row.name} / ${row.peer}, ${input}`
        context.onProgress(`  ${cell}`)
        measured.push({ cell, figures: await measureRow(bed, row) })
      }
      samples.unshift(...measured.sort((a, b) => b.figures.featureTimeRatio! - a.figures.featureTimeRatio!))
    }
    return samples
  }),
)

async function measureRow(bed: FeatureBed, { measure, measurePeer }: FeatureRow): Promise<ContenderSample['figures']> {
  await bed.reset()
  const ours = await measure(bed)
  await bed.reset()
  const peer = await measurePeer(bed)
  return {
    featureTimeRatio: ours.elapsedMs / peer.elapsedMs,
    featureCpuRatio: ours.cpuMs / Math.max(1, peer.cpuMs),
    featureMilliseconds: ours.elapsedMs,
    featurePeakRssMebibytes: ours.peakMebibytes,
  }
}

export async function startRedis(
  directory: string,
  ...settings: string[]
): Promise<Disposable & { readonly address: string; readonly pid: number }> {
  const port = String((await freePorts(1))[0])
  const args = ['--bind', '127.0.0.1', '--port', port, '--dir', directory, '--save', '', ...settings]
  const server = spawn(...killedWithParent('redis-server', args), { stdio: 'ignore' })
  await withRetries(() => promisify(execFile)('redis-cli', ['-p', port, 'ping']))
  return { address: `127.0.0.1:${port}`, pid: server.pid!, [Symbol.dispose]: () => void server.kill() }
}
