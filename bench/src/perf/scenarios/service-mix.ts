/**
 * The scenario `service-mix`: the workloads that services produce. All clusters keep running, and their clients take
 * turns every few seconds, so that a host whose speed varies slows them alike.
 */
import { randomInt } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import { inScratchDirectory } from '../cluster/scratch-directory.ts'
import { BenchCertificate } from '../cluster/server-certificate.ts'
import { type MixCase, selectCases, WARM_UP_CASE } from '../mix/mix-cases.ts'
import { MixDriver } from '../mix/mix-driver.ts'
import { writeRecordFiles } from '../mix/mix-records.ts'
import { type MixSide, measureTurn } from '../mix/mix-turn.ts'
import { withProfileSubdirectory } from '../profiles/profile-flags.ts'
import { geometricMeans } from '../results/geometric-means.ts'
import type { Sample } from '../results/samples.ts'
import type { Contender } from '../systems/contender.ts'
import { defineScenario, MEBIBYTE, MILLION, type ScenarioContext } from './scenario.ts'
import { measureEachTurn, planTurns, profileDirectoryName, startSystem } from './turns.ts'
import { untilCompiled, untilLevel } from './warm-up.ts'

const parametersSchema = z.strictObject({ usesTls: z.boolean().default(false) })

const TURN_SECONDS = 2
const CASE_WARM_UP_SECONDS = 12
/** Retention keeps one or two segments of each partition, so that a run does not fill the disk. */
const TOPIC_BYTES = 1536 * MEBIBYTE
const SEGMENT_BYTES_MAX = 64 * MEBIBYTE

interface MixRun {
  readonly context: ScenarioContext
  readonly sides: ReadonlyMap<Contender, MixSide>
  readonly seed: number
  readonly directory: string
}

export const serviceMixScenario = defineScenario(parametersSchema, ({ usesTls }, context) =>
  inScratchDirectory(context.outDirectory, async (directory) => {
    const cases = selectCases(process.env['MIX_CASES'])
    const seed = Number(process.env['MIX_SEED'] ?? randomInt(2 ** 31))
    context.onProgress(`  MIX_SEED=${seed}`)
    context.onPlanned(
      cases.flatMap(() => planTurns(context.contenders, context.rounds).map((each) => each.contender.name)),
    )
    await using stack = new AsyncDisposableStack()
    const certificate = usesTls ? stack.use(new BenchCertificate()) : undefined
    const sides = new Map<Contender, MixSide>()
    for (const contender of context.contenders) {
      const own = join(directory, String(sides.size))
      await mkdir(own)
      const system = stack.use(await startSystem(context, contender, own, { certificate, deletesPromptly: true }))
      const target = { address: system.clientAddress!(usesTls), caFile: certificate?.caFile ?? null }
      const nodeFlags = withProfileSubdirectory(context.nodeFlags, join(profileDirectoryName(contender), 'client'))
      sides.set(contender, { system, driver: stack.use(await MixDriver.start(contender.client, target, nodeFlags)) })
    }
    const run = { context, sides, seed, directory }
    await withCase(WARM_UP_CASE, run, () => warmUp(run))
    const samples: Sample[] = []
    for (const each of cases) samples.push(...(await withCase(each, run, () => measureCase(each, run))))
    return [...samples, ...geometricMeans(samples, ['mixRate', 'mixRecordsPerCore'])]
  }),
)

async function withCase<Result>(mixCase: MixCase, run: MixRun, use: () => Promise<Result>): Promise<Result> {
  const { id: name, kind, partitionCount } = mixCase
  const { context, sides, seed, directory } = run
  context.onProgress(`  ${mixCase.name}`)
  const files = await writeRecordFiles(mixCase, seed, directory)
  const segmentBytes = String(Math.min(SEGMENT_BYTES_MAX, TOPIC_BYTES / partitionCount))
  const configs = { 'segment.bytes': segmentBytes, 'retention.bytes': segmentBytes }
  const recordCount = kind === 'catch-up' ? Math.ceil(mixCase.recordCount * context.scale) : mixCase.recordCount
  for (const { system, driver } of sides.values()) {
    await system.createTopic({ name, partitionCount, configs })
    await driver.open({ ...mixCase, recordCount }, files)
  }
  const result = await use()
  for (const { system, driver } of sides.values()) {
    await driver.send('close')
    await system.deleteTopic!(name)
  }
  return result
}

async function warmUp({ context, sides }: MixRun): Promise<void> {
  for (const side of sides.values()) {
    await untilLevel(side.system, context, async (seconds) => {
      return MILLION / (await measureTurn(side, seconds)).mixRecordsPerCore!
    })
  }
}

async function measureCase({ name }: MixCase, { context, sides }: MixRun): Promise<Sample[]> {
  for (const side of sides.values())
    await untilCompiled(side.system, () => measureTurn(side, CASE_WARM_UP_SECONDS * context.scale))
  return await measureEachTurn(context, async (contender) => [
    { cell: name, figures: await measureTurn(sides.get(contender)!, TURN_SECONDS) },
  ])
}
