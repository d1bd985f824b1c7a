/** The `stratalog import` command: connects to both clusters, and runs the step that the options select. */
import { setMaxListeners } from 'node:events'
import { type BucketLocation, parsePathOrUrl } from '@stratalog/bucket'
import { type Client, delay, isStratalogError, StratalogError, tuneHeapForPayloads } from '@stratalog/client'
import { createRateLimit, RateLimiter } from '@stratalog/consumer/output'
import { formatCount, mapConcurrently, messageOf, pluralize } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { summarizeProblems } from '../../backup/backup-summary.ts'
import { REQUESTS_IN_FLIGHT_MAX } from '../../backup/concurrency.ts'
import { CommandError, interruptedError, usageError } from '../../diagnostics/command-error.ts'
import type { Warning } from '../../diagnostics/warning.ts'
import { securityOf } from '../../kafka-import/client-properties.ts'
import { TopicCopier } from '../../kafka-import/copy-topics.ts'
import { cutOver, type ImportPlan } from '../../kafka-import/cutover.ts'
import {
  estimateBytes,
  findActivity,
  findDifferences,
  findObstacles,
  findOmissions,
  findSchemaUse,
  isTiered,
  listed,
  readBounds,
} from '../../kafka-import/import-checks.ts'
import { type ImportContext, planTargets, selectSource, type TargetTopic } from '../../kafka-import/import-plan.ts'
import { KafkaCluster } from '../../kafka-import/kafka-cluster.ts'
import { KafkaError } from '../../kafka-import/kafka-error.ts'
import { readProperties } from '../../kafka-import/properties-file.ts'
import { readAccess, readSizes } from '../../kafka-import/source-state.ts'
import { Stage } from '../../kafka-import/stage.ts'
import { accessOfService } from '../../kafka-import/write-state.ts'
import type { CopyInOptions } from '../backup/copy-options.ts'
import { withClient } from '../cluster/connect.ts'
import { type OutputFormat, printDocument, printDone } from '../output/printer.ts'
import { ProgressLine } from '../output/progress.ts'
import { formatBytes } from '../output/quantity.ts'
import { type Column, leftColumn, renderTable, rightColumn } from '../output/table.ts'
import { printWarning } from '../output/warning.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { type RegistryOutcome, type SchemaImport, schemaImportOf } from './import-schemas.ts'

interface TopicRow {
  readonly topic: string
  readonly partitionCount: number
  readonly offsetCount: number
  /** Null if Kafka does not tell. */
  readonly bytes: number | null
  /** Whether `bytes` is extrapolated from samples. */
  readonly isEstimated: boolean
  readonly stagedBytes: number
  readonly cutover: 'copy' | 'attach' | 'done'
}

const COLUMNS: readonly Column<TopicRow>[] = [
  leftColumn('TOPIC', ({ topic }) => topic),
  rightColumn('PARTITIONS', ({ partitionCount }) => formatCount(partitionCount)),
  rightColumn('OFFSETS', ({ offsetCount }) => formatCount(offsetCount)),
  rightColumn('SIZE', ({ bytes, isEstimated }) =>
    bytes === null ? '?' : `${isEstimated ? '~' : ''}${formatBytes(bytes)}`,
  ),
  rightColumn('STAGED', ({ stagedBytes }) => formatBytes(stagedBytes)),
  leftColumn('CUTOVER', ({ cutover }) => cutover),
]

export interface KafkaImportOptions extends CopyInOptions<'follow' | 'finish'> {
  readonly from: string
  readonly commandConfig?: string
  readonly fromRegistry?: string
  readonly group?: readonly string[]
  readonly stage: string
}

/** Short, so that a wrong address is reported quickly. */
const CONNECT_TIMEOUT_MS = 3000
const PASS_INTERVAL_MS = 2000
/** How often `--follow` looks for new topics and settings. */
const SELECTION_INTERVAL_MS = 15_000

/** Errors: BLOCKED, INCOMPLETE, INTERRUPTED; those of Kafka, the stage and the cluster. */
export async function runKafkaImport(options: KafkaImportOptions): Promise<void> {
  const properties = options.commandConfig === undefined ? new Map() : readProperties(options.commandConfig)
  const [security, location] = [securityOf(properties), parsePathOrUrl(options.stage)]
  const addresses = options.from.split(',').map(addressOf)
  tuneHeapForPayloads()
  using shutdown = new ShutdownSignal()
  const { signal } = shutdown
  setMaxListeners(0, signal)
  using progress = new ProgressLine(options.output, options.quiet)
  try {
    using kafka = new KafkaCluster(addresses, security, signal)
    await kafka.retrying(() => kafka.refresh(), CONNECT_TIMEOUT_MS)
    await withClient(options, async (client) => {
      const { clusterId, foundingId = clusterId, brokerId, brokers } = await client.admin.describeCluster({ signal })
      if (clusterId === kafka.clusterId)
        throw usageError('--from names the target itself', 'name the target with --bootstrap')
      const bucketUrl = await bucketUrlOf(client, brokerId)
      await using stage = new Stage(location, kafka.clusterId, bucketUrl !== '' && isSamePlace(location, bucketUrl))
      const { topic: topics = [], group: groups = [], exclude: excludedTopics = [], replicationFactor = null } = options
      const target = { clusterId, foundingId, brokerCount: brokers.filter(({ standby }) => !standby).length }
      const context = { kafka, client, stage, target, selection: { topics, groups, excludedTopics, replicationFactor } }
      await run(context, options, { progress, bucketUrl, schemas: schemaImportOf(options, properties, context) })
    })
  } catch (error) {
    if (!signal.aborted) throw error
    if (!options.follow)
      throw interruptedError('stopped before the import was complete', 'run the same command to continue')
  }
}

interface RunParts {
  readonly progress: ProgressLine
  readonly bucketUrl: string
  readonly schemas: SchemaImport
}

async function run(
  context: ImportContext,
  options: KafkaImportOptions,
  { progress, bucketUrl, schemas }: RunParts,
): Promise<void> {
  const { kafka, stage } = context
  const { parallel: parallelism, rateLimit, output } = options
  const startMs = performance.now()
  if (!options.dryRun) await lockStage(stage)
  const plan = await planImport(context)
  const importsRecords = plan.topics.some(({ isImported }) => !isImported)
  const registry = await schemas({ isDryRun: true, importsRecords })
  const differences = await checkPlan(context, plan, { registry, bucketUrl }, options)
  if (options.dryRun) return
  const onWarning = (warning: Warning): void => printWarning(warning, output)
  const copier = new TopicCopier(kafka, stage, {
    parallelism,
    limiter: rateLimit === undefined ? null : new RateLimiter(createRateLimit(rateLimit)),
    onWarning,
    onProgress: (copied) =>
      progress.show(`copied ${formatBytes(copied.bytes)} from Kafka; lag ${formatCount(copied.lag)}`, copied),
  })
  const onCaughtUp = (): void => {
    progress.stop()
    printDone(
      'caught up with Kafka, and following it; for the cutover, press Ctrl-C and run --finish',
      { caughtUp: true },
      output,
    )
  }
  if (options.follow) return await follow(context, plan, { copier, onWarning, onCaughtUp })
  if (options.finish && plan.topics.length > 0 && plan.topics.every(({ note }) => note === null)) {
    const hint = 'if --follow ran elsewhere, stop this command, and give its --stage'
    onWarning({
      code: 'NOTHING_STAGED',
      message: `${stage.storage.url} has none of these topics, so all records are copied now`,
      hint,
    })
  }
  const steps = await cutOver(context, plan, {
    copier,
    parallelism,
    allowsIncomplete: options.allowIncomplete === true,
    onWarning,
    onProgress: (written) =>
      progress.show(`wrote ${formatBytes(written.bytes)} to the cluster`, { writtenBytes: written.bytes }),
    beforeWrite: async () => {
      const { missing = [], omissions = [] } = (await schemas({ isDryRun: false, importsRecords })) ?? {}
      const unforeseen = omissions.filter((each) => !registry?.omissions.includes(each))
      differences.push(...listed('these schemas were copied in part:', unforeseen))
      const [rejected] = listed('these schemas were not copied:', missing)
      if (rejected === undefined || options.allowIncomplete) return
      throw new CommandError('INCOMPLETE', rejected, 'accept this with --allow-incomplete')
    },
  })
  progress.stop()
  await printImported(context, plan, { steps, differences, registry, elapsedMs: performance.now() - startMs }, output)
}

/** Prints the report of a dry run. Returns what will differ from Kafka. Errors: BLOCKED. */
async function checkPlan(
  context: ImportContext,
  plan: ImportPlan,
  { registry, bucketUrl }: { registry: RegistryOutcome | null; bucketUrl: string },
  options: KafkaImportOptions,
): Promise<string[]> {
  const omissions = [
    ...findOmissions(plan.groups, plan.access),
    ...(registry === null
      ? await findSchemaUse(context, plan.topics, plan.bounds, options.schemas)
      : listed('these schemas cannot be copied:', registry.missing)),
  ]
  const obstacles = [
    ...(await findObstacles(context, plan.topics, plan.bounds)),
    ...(registry?.conflicts ?? []),
    ...(options.allowIncomplete ? [] : omissions),
  ]
  const differences = [
    ...listed('these topics are not copied:', plan.skippedTopics),
    ...listed('these groups stay in Kafka, where these topics get no new records:', plan.skippedGroups),
    ...findDifferences(plan.topics, plan.groups),
    ...listed('these schemas are copied in part:', registry?.omissions ?? []),
    ...(options.allowIncomplete ? omissions : []),
  ]
  if (options.dryRun) await printDryRun(context, plan, { obstacles, differences, registry, bucketUrl }, options.output)
  if (obstacles.length > 0) {
    const acceptance =
      omissions.length > 0 && !options.allowIncomplete ? '; --allow-incomplete accepts what is not copied' : ''
    throw new CommandError(
      'BLOCKED',
      summarizeProblems(obstacles),
      `remove the cause, or select other topics with --topic${acceptance}`,
    )
  }
  return differences
}

async function planImport(context: ImportContext): Promise<ImportPlan> {
  const { kafka, selection } = context
  const { topics: sources, groups, ...skipped } = await selectSource(context)
  const [bounds, boundsMs] = [await readBounds(context, sources), performance.now()]
  const [topics, all] = [await planTargets(context, sources), await readAccess(kafka)]
  const isAll = selection.topics.length + selection.groups.length === 0
  const groupIds = groups.map(({ groupId }) => groupId)
  const access = isAll ? all : accessOfService(all, [...bounds.keys()], groupIds)
  return { topics, groups, ...skipped, access, bounds, boundsMs }
}

interface FollowParts {
  readonly copier: TopicCopier
  readonly onWarning: (warning: Warning) => void
  /** Called after the first pass without a failure. */
  readonly onCaughtUp: () => void
}

/** Runs until it is interrupted, and outlasts the failures of Kafka and the stage. It does not need the target. */
async function follow(
  context: ImportContext,
  plan: ImportPlan,
  { copier, onWarning, onCaughtUp }: FollowParts,
): Promise<never> {
  const { signal } = context.kafka
  const importedIds = new Set(plan.topics.flatMap(({ source, isImported }) => (isImported ? source.topicId : [])))
  let topics: Parameters<TopicCopier['copy']>[0] = plan.topics
  let reported = new Set<string>()
  let hasCaughtUp = false
  for (let selectedMs = performance.now(); ; await delay(PASS_INTERVAL_MS, signal)) {
    const failures: unknown[] = []
    if (performance.now() - selectedMs > SELECTION_INTERVAL_MS) {
      await selectSource(context).then(
        (selected) => ({ topics } = selected),
        (error: unknown) => failures.push(error),
      )
      selectedMs = performance.now()
    }
    const pending = topics.filter(({ source }) => !importedIds.has(source.topicId))
    failures.push(...(await copier.copy(pending, false)).values())
    for (const error of failures) {
      const isExpected = error instanceof KafkaError || (isStratalogError(error) && error.code !== 'OUTPUT_IN_USE')
      if (!isExpected || signal.aborted) throw error
      if (!reported.has(error.message))
        onWarning({ code: error.code, message: error.message, hint: 'the import keeps trying' })
    }
    reported = new Set(failures.map(messageOf))
    if (!hasCaughtUp && failures.length === 0) onCaughtUp()
    hasCaughtUp ||= failures.length === 0
  }
}

async function lockStage(stage: Stage): Promise<void> {
  try {
    await stage.lock()
  } catch (error) {
    if (!isStratalogError(error, 'OUTPUT_IN_USE')) throw error
    const hint = 'Stop it with Ctrl-C. Whatever it has copied is kept.'
    throw new StratalogError('OUTPUT_IN_USE', `another import is using ${stage.storage.url}`, { cause: error, hint })
  }
}

async function bucketUrlOf(client: Client, brokerId: number): Promise<string> {
  const entries = await client.admin.describeBrokerConfig(brokerId)
  return entries.find(({ key }) => key === 'remote.storage.url')?.value ?? ''
}

/** This machine may reach the bucket through another endpoint than the brokers. */
function isSamePlace(location: BucketLocation, url: string): boolean {
  const placeOf = (each: BucketLocation): string =>
    each.kind === 'directory' ? each.path : `${each.bucket}/${each.prefix}`
  return placeOf(location) === placeOf(parsePathOrUrl(url.split('?')[0]!))
}

function addressOf(text: string): { host: string; port: number } {
  const [, host, port = '9092'] = /^(?:\w+:\/\/)?\[?([\w.-]+|[\da-f:]+(?=]))]?(?::(\d{1,5}))?$/i.exec(text.trim()) ?? []
  if (host !== undefined && Number(port) <= 0xffff) return { host, port: Number(port) }
  throw usageError('--from is not a list of HOST:PORT', 'give the brokers as in bootstrap.servers')
}

interface Findings {
  readonly differences: readonly string[]
  readonly registry: RegistryOutcome | null
}

async function printDryRun(
  context: ImportContext,
  plan: ImportPlan,
  { obstacles, differences, registry, bucketUrl }: Findings & { obstacles: readonly string[]; bucketUrl: string },
  output: OutputFormat,
): Promise<void> {
  const { kafka, stage } = context
  const sizes = await readSizes(kafka)
  const rowOf = async (topic: TargetTopic): Promise<TopicRow> => {
    const { source, isImported, isAttached, existing } = topic
    const bounds = plan.bounds.get(source.name)!
    let stagedBytes = 0
    for (const partition of bounds.keys()) stagedBytes += (await stage.manifestOf(source, partition))?.bytes ?? 0
    const offsetCount = bounds.reduce((sum, { startOffset, endOffset }) => sum + endOffset - startOffset, 0)
    const cutover = isImported ? 'done' : isAttached && existing === null ? 'attach' : 'copy'
    const isEstimated = isTiered(topic)
    const bytes = isEstimated ? await estimateBytes(context, topic, bounds) : (sizes.get(source.name) ?? null)
    return { topic: source.name, partitionCount: bounds.length, offsetCount, bytes, isEstimated, stagedBytes, cutover }
  }
  const topics = await mapConcurrently(plan.topics, REQUESTS_IN_FLIGHT_MAX, rowOf)
  const cutoverBytes = topics.reduce((sum, { cutover, bytes }) => sum + (cutover === 'copy' ? (bytes ?? 0) : 0), 0)
  const activity = findActivity(plan.bounds, await readBounds(context, plan.topics), plan.groups)
  const copied = topics.filter(({ cutover }) => cutover === 'copy')
  const about = copied.some(({ isEstimated }) => isEstimated) ? 'about ' : ''
  const unknown = copied.some(({ bytes }) => bytes === null) ? 'at least ' : about
  const advice =
    bucketUrl === '' || stage.isTargetBucket ? '' : `; with --stage ${bucketUrl}, it writes only the compacted topics`
  const text = (): string =>
    [
      `${renderTable(COLUMNS, topics)}and ${contentsOf(plan, registry)}\n`,
      `the cutover writes ${unknown}${formatBytes(cutoverBytes)} to the brokers, after it has read what is not staged${advice}\n`,
      section('What will differ', differences),
      section('To stop before --finish', activity),
      section('What prevents the import', obstacles),
      'nothing was copied (--dry-run)\n',
    ].join('')
  printDocument({ ...countsOf(plan, registry), topics, cutoverBytes, differences, activity, obstacles }, text, output)
}

async function printImported(
  context: ImportContext,
  plan: ImportPlan,
  { steps, differences, registry, elapsedMs }: Findings & { steps: readonly string[]; elapsedMs: number },
  output: OutputFormat,
): Promise<void> {
  const { access, topics } = plan
  const principals = access.acls.flatMap(({ principal }) => /^User:([^*].*)$/.exec(principal)?.[1] ?? [])
  const known = await context.client.admin.security.listUsers([]).catch(() => [])
  const users = [...new Set([...access.users, ...principals])].filter((user) =>
    known.every(({ name }) => name !== user),
  )
  const leftToDo = [
    ...listed(
      'passwords cannot be exported from Kafka: unless they use certificates or tokens, run `stratalog user add` for',
      users,
    ),
    ...(access.acls.length === 0 ? [] : ['the ACLs apply only if the brokers enforce them: see docs/security.md']),
    ...steps,
    ...(context.selection.topics.length + context.selection.groups.length === 0
      ? []
      : [`keep ${context.stage.storage.url}, which later imports from this cluster need`]),
    'start the clients with the new bootstrap.servers, and make sure that none still uses Kafka for these topics',
  ]
  const summary = `imported and verified ${pluralize(topics.length, 'topic')}, ${contentsOf(plan, registry)} in ${(elapsedMs / 1000).toFixed(1)} s\n`
  const result = { ...countsOf(plan, registry), topics: topics.map(({ source }) => source.name), differences, leftToDo }
  printDocument(result, () => summary + section('What differs', differences) + section('Left to do', leftToDo), output)
}

function countsOf({ groups, skippedTopics, access }: ImportPlan, registry: RegistryOutcome | null) {
  const groupIds = groups.flatMap(({ groupId, offsets }) => (offsets.length > 0 ? groupId : []))
  return {
    groups: groupIds,
    skippedTopics,
    aclCount: access.acls.length,
    quotaCount: access.quotas.length,
    schemaChangeCount: registry?.changeCount ?? null,
  }
}

function contentsOf(plan: ImportPlan, registry: RegistryOutcome | null): string {
  const { groups, aclCount, quotaCount, schemaChangeCount } = countsOf(plan, registry)
  const schemas = schemaChangeCount === null ? [] : [pluralize(schemaChangeCount, 'schema change')]
  return [
    pluralize(groups.length, 'group'),
    pluralize(aclCount, 'ACL'),
    pluralize(quotaCount, 'quota'),
    ...schemas,
  ].join(', ')
}

function section(title: string, lines: readonly string[]): string {
  return lines.length === 0 ? '' : `${title}:\n${lines.map((line) => `- ${escapeLine(line)}\n`).join('')}`
}
