/** The subcommands of `stratalog schema` that show subjects and schemas. */
import { mapConcurrently } from '@stratalog/proto'
import { indentedJson } from '@stratalog/proto/json-text'
import { escapeLine, shellQuote } from '@stratalog/proto/terminal-text'
import type { SchemaDefinition, SchemaKey, SchemaRegistryClient, SubjectVersion } from '@stratalog/registry/client'
import { usageError } from '../../diagnostics/command-error.ts'
import { isJsonText } from '../input/input-record.ts'
import { printDocument, printListing } from '../output/printer.ts'
import { writeDiagnostic, writeRecordData } from '../output/standard-streams.ts'
import { type Column, leftColumn, rightColumn } from '../output/table.ts'
import { type RegistryCommandOptions, unlessMissing, withRegistry } from './open-registry.ts'
import { REQUEST_CONCURRENCY, readVersions } from './read-subjects.ts'

type ListOptions = RegistryCommandOptions<'deleted'>

interface GetOptions extends ListOptions {
  readonly version?: number | 'latest'
  readonly id?: SchemaKey
}

interface SubjectRow {
  readonly subject: string
  readonly schemaType: string
  readonly versions: readonly number[]
  /** The latest version that is not deleted, if there is one, and its schema's id. */
  readonly latestVersion: number
  readonly latestId: number
  readonly deleted: boolean
}

const SUBJECT_COLUMNS: readonly Column<SubjectRow>[] = [
  leftColumn('SUBJECT', ({ subject }) => subject),
  leftColumn('TYPE', ({ schemaType }) => schemaType),
  rightColumn('VERSIONS', ({ versions }) => versions.length),
  rightColumn('LATEST', ({ latestVersion }) => latestVersion),
  rightColumn('ID', ({ latestId }) => latestId),
]
const VERSION_COLUMNS: readonly Column<SubjectVersion>[] = [
  rightColumn('VERSION', ({ version }) => version),
  rightColumn('ID', ({ id }) => id),
  leftColumn('TYPE', ({ schemaType }) => schemaType),
  leftColumn('REFERENCES', (version) => referenceTexts(version).join(',') || '-'),
]
const STATE_COLUMN = leftColumn<Pick<SubjectVersion, 'deleted'>>('STATE', ({ deleted }) =>
  deleted ? 'deleted' : 'active',
)

export async function listSchemas(subject: string | undefined, options: ListOptions): Promise<void> {
  const { deleted, output } = options
  const stateColumns = deleted ? [STATE_COLUMN] : []
  await withRegistry(options, async (registry) => {
    if (subject !== undefined) {
      const versions = await mapConcurrently(
        await readVersions(registry, subject, { deleted }),
        REQUEST_CONCURRENCY,
        async (each) => ({
          ...(await registry.version(subject, each.version, { deleted })),
          deleted: each.deleted,
        }),
      )
      return printListing(versions, [...VERSION_COLUMNS, ...stateColumns], output, schemaAsJson)
    }
    const subjects = (await registry.subjects({ deleted })).sort()
    // A subject may be deleted after it was listed.
    const rows = await mapConcurrently(subjects, REQUEST_CONCURRENCY, (each) =>
      unlessMissing(subjectRow(registry, each, deleted)),
    )
    const existing = rows.filter((row) => row !== null)
    printListing(existing, [...SUBJECT_COLUMNS, ...stateColumns], output)
  })
}

export async function showSchema(subject: string | undefined, options: GetOptions): Promise<void> {
  const { id, version, deleted, output } = options
  if ((subject === undefined) === (id === undefined)) {
    throw usageError('give either a subject or --id', 'such as: schema get orders-value, or schema get --id 7')
  }
  const found = await withRegistry<SchemaDefinition & Partial<SubjectVersion>>(options, async (registry) => {
    if (id === undefined) return await registry.version(subject!, version, { deleted })
    return { ...(await registry.schema(id)), ...(typeof id === 'number' ? { id } : { guid: id }) }
  })
  if (output !== 'table') return printDocument(schemaAsJson(found), () => '', output)
  const origin = subject === undefined ? '' : `, version ${found.version} of ${subject}`
  const references = referenceTexts(found).map((text) => ` --reference ${shellQuote(text)}`)
  const details = `${found.schemaType} schema ${found.id ?? id}${origin}${found.deleted ? ' (deleted)' : ''}`
  writeDiagnostic(`${escapeLine(references.length === 0 ? details : `${details}, with${references.join('')}`)}\n`)
  await writeRecordData(readableSchema(found))
}

async function subjectRow(registry: SchemaRegistryClient, subject: string, deleted?: true): Promise<SubjectRow> {
  const versions = await readVersions(registry, subject, { deleted })
  const live = versions.findLast((each) => !each.deleted)
  const { schemaType, version, id } = await registry.version(subject, (live ?? versions.at(-1))?.version, { deleted })
  return {
    subject,
    schemaType,
    versions: versions.map((each) => each.version),
    latestVersion: version,
    latestId: id,
    deleted: live === undefined,
  }
}

function schemaAsJson(found: SchemaDefinition & Partial<SubjectVersion>): object {
  const { subject, version, id, guid, schemaType, references, metadata, deleted, schema } = found
  return { subject, version, id, guid, schemaType, references, metadata, deleted, schema }
}

function referenceTexts({ references }: SchemaDefinition): string[] {
  return references.map(({ name, subject, version }) => `${name}=${subject}:${version}`)
}

/**
 * Lays out a schema for people to read. Only white space changes, so a registry recognizes the result.
 * The result ends with a newline.
 */
function readableSchema({ schemaType, schema }: SchemaDefinition): string {
  // Other registries accept Avro schemas with comments.
  return `${schemaType !== 'PROTOBUF' && isJsonText(schema) ? indentedJson(schema) : schema.trimEnd()}\n`
}
