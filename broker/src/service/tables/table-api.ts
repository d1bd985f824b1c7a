/** Assigns tables to writers, and describes them. Any broker serves these requests for all tables. */

import { isDeepStrictEqual } from 'node:util'
import {
  type RejectedTable,
  StratalogError,
  TABLE_WRITERS_GROUP,
  type TableAssignment,
  type TableInfo,
  type TableWriterError,
} from '@stratalog/proto'
import { DEFAULT_TABLE_SETTINGS } from '@stratalog/proto/table-settings'
import { tableSettingsOf } from '../../config/table-config.ts'
import { findTopic } from '../../controller/commands.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { AccessControl } from '../../security/access-control.ts'
import { joinNames } from '../format-text.ts'
import { invalidField } from '../invalid-field.ts'
import type { RequestContext } from '../request-context.ts'
import { type TopicLookup, unconfirmedError } from '../topics/topic-lookup.ts'
import type { ActiveTables } from './active-tables.ts'
import type { StoredTable } from './table-stores.ts'
import type { TableWriters } from './table-writers.ts'
import { byTopic, type TopicTable, type TopicTables } from './topic-tables.ts'

export interface TableHeartbeat {
  readonly writerName: string
  /** Empty = all tables that the caller may read. */
  readonly topics: readonly string[]
  readonly errors: readonly TableWriterError[]
  readonly isLeaving: boolean
  /** False for a writer that would ignore the mode, the partitioning and the retention. */
  readonly supportsSettings: boolean
  /** False for a writer that would delete files that the other catalog needs. */
  readonly supportsCatalog: boolean
}

export interface TableSelection<Table> {
  /** By topic name. */
  readonly tables: readonly Table[]
  readonly rejected: readonly RejectedTable[]
}

export interface TableApiOptions {
  readonly access: AccessControl
  readonly image: () => MetadataImage
  readonly lookup: Pick<TopicLookup, 'catchUp' | 'isCurrent' | 'confirmAbsence'>
  /** Throws while the broker starts, when its metadata may be incomplete. */
  readonly assertStarted: () => void
  readonly tables: TopicTables
  readonly writers: TableWriters
  readonly load: () => Promise<Pick<ActiveTables, 'inspector' | 'loader'>>
}

const WRITER_NAME_CHARS_MAX = 255
const SUMMARY_AGE_MS_MAX = 1000
const STORAGE_WAIT_MS = 3000

export class TableApi {
  readonly #options: TableApiOptions

  constructor(options: TableApiOptions) {
    this.#options = options
  }

  /**
   * Errors: GROUP_AUTHORIZATION_FAILED, INVALID_REQUEST, OVERLOADED; LEADER_NOT_AVAILABLE while the broker starts.
   */
  async heartbeat(context: RequestContext, request: TableHeartbeat): Promise<TableSelection<TableAssignment>> {
    const { access, assertStarted, writers } = this.#options
    const { writerName, topics, errors, isLeaving } = request
    access.assert(context, 'read', 'group', TABLE_WRITERS_GROUP)
    if (writerName === '' || writerName.length > WRITER_NAME_CHARS_MAX || /\p{Cc}/u.test(writerName)) {
      const limits = `1 to ${WRITER_NAME_CHARS_MAX} characters, and no control characters`
      throw invalidField('writer_name', `writer_name must have ${limits}`)
    }
    if (isLeaving) {
      writers.remove(writerName)
      return { tables: [], rejected: [] }
    }
    assertStarted()
    const selection = await this.select(context, 'read', topics)
    const { tables, rejected } = supportedTables(selection, request)
    writers.register(writerName, tables, errors)
    const assignments = tables.map(({ config, ...table }) => ({
      ...table,
      commitIntervalMs: config.tableCommitIntervalMs,
      snapshotRetentionMs: config.tableSnapshotRetentionMs,
      fields: config.tableFields,
      catalog: config.tableCatalog,
      ...tableSettingsOf(config),
      writerName: writers.ownershipOf(table).writerName ?? writerName,
    }))
    return { tables: assignments, rejected }
  }

  /**
   * Describes the tables of the topics that the caller may describe. Errors: LEADER_NOT_AVAILABLE while the broker
   * starts.
   * @param topics empty = all, as of a second ago. Named tables are read now, so they show every earlier commit.
   */
  async list(context: RequestContext, topics: readonly string[]): Promise<TableSelection<TableInfo>> {
    const { access, lookup, load } = this.#options
    await lookup.catchUp()
    const { tables, rejected } = await this.select(context, 'describe', topics)
    if (tables.length === 0) return { tables: [], rejected }
    const ageMsMax = topics.length === 0 ? SUMMARY_AGE_MS_MAX : 0
    const infos = await (await load()).inspector.inspect(tables, () => ageMsMax, STORAGE_WAIT_MS)
    const maySeeDetails = ({ topic }: TableInfo): boolean =>
      access.allows(context, 'read', 'topic', topic) || access.allows(context, 'describe-configs', 'topic', topic)
    return { tables: infos.map((info) => (maySeeDetails(info) ? info : withoutDetails(info))), rejected }
  }

  /** Lists the tables that the caller may describe and that can be loaded. Errors: as for {@link list}. */
  async listLoadable(context: RequestContext): Promise<readonly TopicTable[]> {
    const { tables } = await this.select(context, 'describe', [])
    if (tables.length === 0) return []
    return await (await this.#options.load()).inspector.loadable(tables, SUMMARY_AGE_MS_MAX, STORAGE_WAIT_MS)
  }

  /** The caller must be authorized to describe the topic. */
  hasTable(topic: string): boolean {
    return this.#options.tables.all().has(topic)
  }

  /** Errors: as for {@link list}; TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION, TABLE_NOT_FOUND. */
  async describe(context: RequestContext, topic: string): Promise<TableInfo> {
    const { tables, rejected } = await this.list(context, [topic])
    if (rejected[0] !== undefined) throw rejected[0].error
    return tables[0]!
  }

  /**
   * Reads a table's current metadata.
   * Errors: TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION, TABLE_NOT_FOUND; those of TableLoader.load.
   * @param name may differ in case from the topic's, because SQL engines fold names.
   */
  async load(context: RequestContext, operation: 'read' | 'describe', name: string): Promise<StoredTable> {
    const { access, assertStarted, image, lookup, tables, load } = this.#options
    assertStarted()
    const isVisible = tables.all().has(name) && access.allows(context, 'describe', 'topic', name)
    const isCurrent = isVisible || (await lookup.isCurrent())
    const topic = this.#topicIgnoringCase(context, name)
    access.assert(context, operation, 'topic', topic)
    const table = tables.all().get(topic)
    if (table === undefined) throw isCurrent ? noTableError(image(), topic) : unconfirmedError(`table ${topic}`)
    return await (await load()).loader.load(table)
  }

  /**
   * Finds the tables on whose topics the caller has a permission. Errors: as for {@link list}.
   * @param topics empty = all.
   */
  async select(
    context: RequestContext,
    operation: 'read' | 'describe',
    topics: readonly string[],
  ): Promise<TableSelection<TopicTable>> {
    const { access, assertStarted, image, lookup, tables } = this.#options
    assertStarted()
    const isAllowed = (topic: string): boolean => access.allows(context, operation, 'topic', topic)
    if (topics.length === 0) {
      return { tables: [...tables.all().values()].filter(({ topic }) => isAllowed(topic)), rejected: [] }
    }
    const areKnown = (): boolean => topics.every((topic) => tables.all().has(topic) || !isAllowed(topic))
    if (!areKnown()) await lookup.confirmAbsence(areKnown, 'the table')
    const selection = { tables: [] as TopicTable[], rejected: [] as RejectedTable[] }
    for (const topic of new Set(topics)) {
      const found =
        access.authorizationError(context, operation, 'topic', topic) ??
        tables.all().get(topic) ??
        noTableError(image(), topic)
      if (found instanceof StratalogError) selection.rejected.push({ topic, error: found })
      else selection.tables.push(found)
    }
    selection.tables.sort(byTopic)
    return selection
  }

  /** Considers only topics that the caller may describe, and prefers an exact match. Errors: INVALID_REQUEST. */
  #topicIgnoringCase(context: RequestContext, name: string): string {
    const { access, image, tables } = this.#options
    const isVisible = (topic: string): boolean => access.allows(context, 'describe', 'topic', topic)
    if (image().topicsByName.has(name) && isVisible(name)) return name
    const folded = name.toLowerCase()
    const matches = [...tables.all().keys()].filter((topic) => topic.toLowerCase() === folded && isVisible(topic))
    if (matches.length < 2) return matches[0] ?? name
    const message = `the table name ${name} matches the topics ${joinNames(matches)}`
    throw new StratalogError('INVALID_REQUEST', message, { hint: 'Write the name in the exact case of its topic.' })
  }
}

function supportedTables(
  { tables, rejected }: TableSelection<TopicTable>,
  writer: TableHeartbeat,
): TableSelection<TopicTable> {
  const needOf = ({ config }: TopicTable): string | null => {
    if (!writer.supportsCatalog && config.tableCatalog !== '') return '0.5.0 or later, because of table.catalog'
    if (writer.supportsSettings || isDeepStrictEqual(tableSettingsOf(config), DEFAULT_TABLE_SETTINGS)) return null
    return '0.4.0 or later, because of table.mode, table.partition.by or table.retention.ms'
  }
  const unsupported = tables
    .filter((table) => needOf(table) !== null)
    .map((table) => {
      const { topic } = table
      const message = `the table of ${topic} needs a writer of release ${needOf(table)}`
      return { topic, error: new StratalogError('INVALID_REQUEST', message, { topic, hint: 'Upgrade this writer.' }) }
    })
  return { tables: tables.filter((table) => needOf(table) === null), rejected: [...rejected, ...unsupported] }
}

function noTableError(image: MetadataImage, topic: string): StratalogError {
  const found = findTopic(image, topic)
  if (found instanceof StratalogError) return found
  return new StratalogError('TABLE_NOT_FOUND', `topic ${topic} has no table, because table.location is not set`, {
    topic,
  })
}

/** Removes what reveals the location or the structure of the records. An error's message can name both. */
function withoutDetails(info: TableInfo): TableInfo {
  const { topic, contents, error } = info
  const divergence = contents?.divergence ? { ...contents.divergence, reason: 'it may differ from its source' } : null
  return {
    ...info,
    location: null,
    fields: null,
    partitionBy: '',
    catalog: '',
    contents: contents && { ...contents, columns: [], divergence, catalogLag: null },
    error: error && new StratalogError(error.code, undefined, { topic }),
  }
}
