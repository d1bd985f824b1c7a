/** Prints the plan and the result of `stratalog import`. */
import { formatCount, mapConcurrently, pluralize } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { REQUESTS_IN_FLIGHT_MAX } from '../../backup/concurrency.ts'
import type { ImportPlan } from '../../kafka-import/cutover.ts'
import { findActivity, findDifferences, listed, readBounds } from '../../kafka-import/import-checks.ts'
import type { ImportContext, TargetTopic } from '../../kafka-import/import-plan.ts'
import { readSizes } from '../../kafka-import/source-state.ts'
import type { OutputFormat } from '../output/failure.ts'
import { printDocument } from '../output/printer.ts'
import { formatBytes } from '../output/quantity.ts'
import { type Column, leftColumn, renderTable, rightColumn } from '../output/table.ts'
import type { RegistryOutcome } from './import-schemas.ts'

interface TopicRow {
  readonly topic: string
  readonly partitionCount: number
  readonly offsetCount: number
  /** Null if Kafka does not tell. */
  readonly bytes: number | null
  readonly stagedBytes: number
  readonly cutover: 'copy' | 'attach' | 'done'
}

const COLUMNS: readonly Column<TopicRow>[] = [
  leftColumn('TOPIC', ({ topic }) => topic),
  rightColumn('PARTITIONS', ({ partitionCount }) => formatCount(partitionCount)),
  rightColumn('OFFSETS', ({ offsetCount }) => formatCount(offsetCount)),
  rightColumn('SIZE', ({ bytes }) => (bytes === null ? '?' : formatBytes(bytes))),
  rightColumn('STAGED', ({ stagedBytes }) => formatBytes(stagedBytes)),
  leftColumn('CUTOVER', ({ cutover }) => cutover),
]

export async function printDryRun(
  context: ImportContext,
  plan: ImportPlan,
  {
    obstacles,
    registry,
    bucketUrl,
  }: { obstacles: readonly string[]; registry: RegistryOutcome | null; bucketUrl: string },
  output: OutputFormat,
): Promise<void> {
  const { kafka, stage } = context
  const sizes = await readSizes(kafka)
  const rowOf = async ({ source, isImported, isAttached, existing }: TargetTopic): Promise<TopicRow> => {
    const bounds = plan.bounds.get(source.name)!
    let stagedBytes = 0
    for (const partition of bounds.keys()) stagedBytes += (await stage.manifestOf(source, partition))?.bytes ?? 0
    const offsetCount = bounds.reduce((sum, { startOffset, endOffset }) => sum + endOffset - startOffset, 0)
    const cutover = isImported ? 'done' : isAttached && existing === null ? 'attach' : 'copy'
    const bytes = sizes.get(source.name) ?? null
    return { topic: source.name, partitionCount: bounds.length, offsetCount, bytes, stagedBytes, cutover }
  }
  const topics = await mapConcurrently(plan.topics, REQUESTS_IN_FLIGHT_MAX, rowOf)
  const cutoverBytes = topics.reduce((sum, { cutover, bytes }) => sum + (cutover === 'copy' ? (bytes ?? 0) : 0), 0)
  const activity = findActivity(plan.bounds, await readBounds(context, plan.topics), plan.groups)
  const differences = [...findDifferences(plan.topics, plan.groups, plan.access), ...schemaSteps(context, registry)]
  const unknown = topics.some(({ bytes, cutover }) => bytes === null && cutover === 'copy') ? 'at least ' : ''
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

export async function printImported(
  context: ImportContext,
  plan: ImportPlan,
  { steps, registry, elapsedMs }: { steps: readonly string[]; registry: RegistryOutcome | null; elapsedMs: number },
  output: OutputFormat,
): Promise<void> {
  const { access, topics, groups } = plan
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
    ...schemaSteps(context, registry),
    ...steps,
    ...(context.selection.topics.length + context.selection.groups.length === 0
      ? []
      : [`keep ${context.stage.storage.url}, which later imports from this cluster need`]),
    'start the clients with the new bootstrap.servers, and make sure that none still uses Kafka for these topics',
  ]
  const differences = findDifferences(topics, groups, access)
  const summary = `imported and verified ${pluralize(topics.length, 'topic')}, ${contentsOf(plan, registry)} in ${(elapsedMs / 1000).toFixed(1)} s\n`
  const result = { ...countsOf(plan, registry), topics: topics.map(({ source }) => source.name), differences, leftToDo }
  printDocument(result, () => summary + section('What differs', differences) + section('Left to do', leftToDo), output)
}

function schemaSteps({ kafka }: ImportContext, registry: RegistryOutcome | null): string[] {
  if (registry !== null) return listed('these schemas are not copied:', registry.omissions)
  return kafka.topics.has('_schemas')
    ? ['Kafka has a schema registry, whose schemas are copied only with --from-registry URL']
    : []
}

function countsOf({ groups, access }: ImportPlan, registry: RegistryOutcome | null) {
  const groupIds = groups.flatMap(({ groupId, offsets }) => (offsets.length > 0 ? groupId : []))
  return {
    groups: groupIds,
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
