/** The subcommands of `stratalog topic` that delete, undelete and purge topics, and list the deleted ones. */
import type { AdminClient, DeletedTopic } from '@stratalog/client'
import { pluralize } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { fallbackOnClusterError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { confirm } from '../confirm.ts'
import { formatTimestamp } from '../input/timestamp.ts'
import { printDone, printListing } from '../output/printer.ts'
import { type Column, leftColumn, rightColumn } from '../output/table.ts'
import { findTables } from '../table/topic-tables.ts'
import { topicAsJson } from './topic-description.ts'

interface UndeleteOptions extends ClusterOptions<'dryRun'> {
  readonly id?: string
  readonly as?: string
}

interface PurgeOptions extends ClusterOptions<'yes'> {
  readonly id?: string
}

const DELETED_TOPIC_COLUMNS: readonly Column<DeletedTopic>[] = [
  leftColumn('NAME', ({ name }) => name),
  leftColumn('ID', ({ topicId }) => topicId),
  rightColumn('PARTITIONS', ({ partitionCount }) => partitionCount),
  leftColumn('DELETED', ({ deletedAtMs }) => formatTimestamp(deletedAtMs)),
  leftColumn('EXPIRES', ({ expiresAtMs }) => formatTimestamp(expiresAtMs)),
  leftColumn('LOST ON BROKERS', ({ lostBrokerIds }) => lostBrokerIds.join(',') || 'none'),
]

export async function listDeletedTopics(options: ClusterOptions): Promise<void> {
  const topics = await withClient(options, ({ admin }) => admin.listDeletedTopics())
  printListing(topics, DELETED_TOPIC_COLUMNS, options.output)
}

export async function deleteTopic(name: string, options: ClusterOptions<'permanent' | 'yes'>): Promise<void> {
  const { permanent, yes, output } = options
  const warning = `This ${permanent ? 'permanently ' : ''}deletes all records of topic ${name}.`
  await confirm({ warning, name, declinedMessage: `topic ${name} was not deleted` }, yes === true)
  const { retained, table } = await withClient(options, async ({ admin }) => {
    const [topic] = await admin.describeTopics([name])
    const [table] = await findTables(admin, [name])
    await admin.deleteTopic(name, { permanent })
    return { table, retained: permanent ? null : await findDeleted(admin, topic!.topicId.toString('hex')) }
  })
  const undo =
    retained === null
      ? ''
      : `; until ${formatTimestamp(retained.expiresAtMs)}, and while the disks have space, undo it with: ${cli`topic undelete ${name}`}`
  const hasTable = table !== undefined && table.state !== 'pending'
  const kept = hasTable ? `; its table${table.location === null ? '' : ` at ${table.location}`} is kept` : ''
  const result = {
    deleted: true,
    name,
    ...(retained !== null && { expiresAtMs: retained.expiresAtMs }),
    ...(hasTable && { keptTable: { location: table.location } }),
  }
  printDone(`deleted topic ${name}${kept}${undo}`, result, output)
}

/** Returns null if the topic is not listed. A failure does not fail the command, because the deletion has succeeded. */
async function findDeleted(admin: AdminClient, topicId: string): Promise<DeletedTopic | null> {
  const deleted = await admin.listDeletedTopics().catch(fallbackOnClusterError([]))
  return deleted.find((topic) => topic.topicId === topicId) ?? null
}

export async function undeleteTopic(name: string, options: UndeleteOptions): Promise<void> {
  const { id: topicId, as: newName, dryRun: validateOnly, output } = options
  const topic = await withClient(options, ({ admin }) => admin.undeleteTopic({ name, topicId, newName, validateOnly }))
  const details = `${topic.name === name ? '' : `as ${topic.name} `}with ${pluralize(topic.partitions.length, 'partition')}`
  const sentence = validateOnly ? `topic ${name} can be undeleted ${details}` : `undeleted topic ${name} ${details}`
  printDone(sentence, { undeleted: !validateOnly, ...topicAsJson(topic) }, output)
}

export async function purgeTopic(name: string, options: PurgeOptions): Promise<void> {
  const { id: topicId, yes, output } = options
  await withClient(options, async ({ admin }) => {
    await admin.purgeTopic({ name, topicId, validateOnly: true })
    const warning = `This permanently removes the deleted topic ${name}, which can then no longer be undeleted.`
    await confirm({ warning, name, declinedMessage: `topic ${name} was not purged` }, yes === true)
    await admin.purgeTopic({ name, topicId })
  })
  printDone(`purged deleted topic ${name}`, { purged: true, name }, output)
}
