/** The routes of the Confluent Schema Registry API. docs/schema-registry-api.md lists them, with the differences. */
import { isStratalogError, VERSION } from '@stratalog/proto'
import { registryError, SCHEMA_TYPES, type SubjectVersion } from '@stratalog/registry'
import type { RegistryCaller, VersionSelector } from '../../service/schemas/registry-parts.ts'
import type { IdentifiedSchema } from '../../service/schemas/registry-reads.ts'
import type { SchemaServices } from '../../service/schemas/schema-services.ts'
import { configOf, modeOf, schemaRequestOf } from './request-bodies.ts'
import type { RouteRequest } from './route-request.ts'

/** Limits the schema texts in one list. */
const LIST_CHARS_MAX = 16 * 1024 * 1024

/** A string is sent as it is, and anything else as JSON. */
type Body = object | number | string
type Handler = (services: SchemaServices, caller: RegistryCaller, request: RouteRequest) => Body | Promise<Body>

export interface RegistryRoute {
  readonly id: string
  readonly method: string
  /** The path's segments. One that begins with a colon is a parameter. */
  readonly pattern: readonly string[]
  /** Whether the route changes nothing. */
  readonly isQuery: boolean
  readonly handle: Handler
}

/** @param line a method and a path. `QUERY` stands for a POST that changes nothing. */
function route(id: string, line: string, handle: Handler): RegistryRoute {
  const [method = '', path = ''] = line.split(' ')
  const pattern = path.split('/').filter((part) => part !== '')
  return {
    id,
    method: method === 'QUERY' ? 'POST' : method,
    pattern,
    isQuery: method === 'GET' || method === 'QUERY',
    handle,
  }
}

/** A route for the whole registry, and the same for one subject. */
function scopedRoutes(id: string, line: string, handle: Handler): RegistryRoute[] {
  return [route(id, line, handle), route(id, `${line}/:subject`, handle)]
}

const SUBJECT_ROUTES: readonly RegistryRoute[] = [
  route('listSubjects', 'GET /subjects', async ({ reads }, caller, request) =>
    request.page(await reads.subjects(caller, request.subjectPrefix, request.liveness)),
  ),
  route('lookUpSchema', 'QUERY /subjects/:subject', async (services, caller, request) => {
    const found = await services.reads.lookUp(caller, schemaRequestOf(request), request.flag('deleted'))
    return versionJson(await formatted(services, request, found))
  }),
  route('deleteSubject', 'DELETE /subjects/:subject', ({ writes }, caller, request) =>
    writes.deleteSubject(caller, request.subject, request.flag('permanent')),
  ),
  route('findSchemaByMetadata', 'GET /subjects/:subject/metadata', findByMetadata),
  route('listSchemaVersions', 'GET /subjects/:subject/versions', async ({ reads }, caller, request) => {
    const negatesDeleted = request.flag('deletedAsNegative')
    const versions = await reads.versions(caller, request.subject, negatesDeleted ? 'all' : request.liveness)
    return request.page(versions.map(({ version, deleted }) => (negatesDeleted && deleted ? -version : version)))
  }),
  route('registerSchema', 'POST /subjects/:subject/versions', async (services, caller, request) => {
    const registered = await services.writes.register(caller, schemaRequestOf(request))
    if (request.query.has('format')) await services.link.current()
    const { id, version } = registered
    return { id, version, ...schemaJson(await formatted(services, request, registered)) }
  }),
  route('getSchemaVersion', 'GET /subjects/:subject/versions/:version', async (...call) =>
    versionJson(await readVersion(...call)),
  ),
  route(
    'getSchemaVersionText',
    'GET /subjects/:subject/versions/:version/schema',
    async (...call) => (await readVersion(...call)).schema,
  ),
  route(
    'listSchemaReferrers',
    'GET /subjects/:subject/versions/:version/referencedby',
    async ({ reads }, caller, request) =>
      request.page(await reads.referrers(caller, request.subject, request.version, request.flag('deleted'))),
  ),
  route('deleteSchemaVersion', 'DELETE /subjects/:subject/versions/:version', ({ writes }, caller, request) =>
    writes.deleteVersion(caller, request.subject, request.version, request.flag('permanent')),
  ),
  route('checkSchema', 'QUERY /compatibility/subjects/:subject/versions', (services, caller, request) =>
    checkCompatibility(services, caller, request, null),
  ),
  route('checkSchema', 'QUERY /compatibility/subjects/:subject/versions/:version', (services, caller, request) =>
    checkCompatibility(services, caller, request, request.version),
  ),
]

const SCHEMA_ROUTES: readonly RegistryRoute[] = [
  route('listSchemas', 'GET /schemas', async ({ reads }, caller, request) => {
    const versions = await reads.allVersions(
      caller,
      request.subjectPrefix,
      request.flag('deleted'),
      request.flag('latestOnly'),
    )
    return versionListJson(request.page(versions))
  }),
  route('listSchemaTypes', 'GET /schemas/types', () => SCHEMA_TYPES),
  route('getSchema', 'GET /schemas/ids/:id', async (services, caller, request) => {
    const schema = await formatted(services, request, await services.reads.schema(caller, request.id))
    return { ...schemaJson(schema), ...(request.flag('fetchMaxId') ? { maxId: services.reads.lastId } : {}) }
  }),
  route('getSchema', 'GET /schemas/guids/:guid', async (services, caller, request) =>
    schemaJson(await formatted(services, request, await services.reads.schema(caller, request.guid))),
  ),
  route('getSchema', 'GET /schemas/guids/:guid/ids', async ({ reads }, caller, request) => [
    { context: '.', id: (await reads.schema(caller, request.guid)).id },
  ]),
  route(
    'getSchemaText',
    'GET /schemas/ids/:id/schema',
    async (services, caller, request) =>
      (await formatted(services, request, await services.reads.schema(caller, request.id))).schema,
  ),
  route('listSubjectsOfSchema', 'GET /schemas/ids/:id/subjects', async ({ reads }, caller, request) => {
    const versions = await reads.versionsWithId(caller, request.id, request.flag('deleted'))
    return request.page([...new Set(versions.map(({ subject }) => subject))])
  }),
  route('listVersionsOfSchema', 'GET /schemas/ids/:id/versions', async ({ reads }, caller, request) => {
    const versions = await reads.versionsWithId(caller, request.id, request.flag('deleted'))
    return request.page(versions.map(({ subject, version }) => ({ subject, version })))
  }),
]

const SETTING_ROUTES: readonly RegistryRoute[] = [
  ...scopedRoutes('getSchemaConfig', 'GET /config', ({ settings }, caller, request) =>
    settings.config(caller, request.scope, request.flag('defaultToGlobal')),
  ),
  ...scopedRoutes('setSchemaConfig', 'PUT /config', async ({ settings }, caller, request) => {
    const config = configOf(request)
    await settings.setConfig(caller, request.scope, config)
    const { compatibilityLevel, ...flags } = config
    return { compatibility: compatibilityLevel, ...flags }
  }),
  ...scopedRoutes('deleteSchemaConfig', 'DELETE /config', ({ settings }, caller, request) =>
    settings.deleteConfig(caller, request.scope),
  ),
  ...scopedRoutes('getSchemaMode', 'GET /mode', async ({ settings }, caller, request) => ({
    mode: await settings.mode(caller, request.scope, request.flag('defaultToGlobal')),
  })),
  ...scopedRoutes('setSchemaMode', 'PUT /mode', async ({ settings }, caller, request) => {
    const mode = modeOf(request)
    await settings.setMode(caller, request.scope, mode, request.flag('force'))
    return { mode }
  }),
  ...scopedRoutes('deleteSchemaMode', 'DELETE /mode', async ({ settings }, caller, request) => {
    if (request.flag('recursive')) throw registryError('notPermitted', 'This registry does not support recursive=true')
    return { mode: await settings.deleteMode(caller, request.scope) }
  }),
]

const SERVER_ROUTES: readonly RegistryRoute[] = [
  route('describeRegistry', 'GET /', () => ({})),
  route('describeRegistry', 'GET /contexts', () => ['.']),
  route('describeRegistry', 'GET /v1/metadata/id', ({ reads }) => ({
    scope: { path: [], clusters: { 'kafka-cluster': reads.clusterId, 'schema-registry-cluster': 'schema-registry' } },
    id: '',
  })),
  route('describeRegistry', 'GET /v1/metadata/version', () => ({ version: VERSION, commitId: '' })),
  // Confluent's serializers ask for a topic's associations before they derive a subject from its name.
  route('describeRegistry', 'GET /associations/resources/:namespace/:name', () => []),
]

export const REGISTRY_ROUTES: readonly RegistryRoute[] = [
  ...SUBJECT_ROUTES,
  ...SCHEMA_ROUTES,
  ...SETTING_ROUTES,
  ...SERVER_ROUTES,
]

async function readVersion(
  services: SchemaServices,
  caller: RegistryCaller,
  request: RouteRequest,
): Promise<SubjectVersion> {
  const found = await services.reads.version(caller, request.subject, request.version, request.flag('deleted'))
  return await formatted(services, request, found)
}

/** Finds the latest version whose metadata has the properties in the query parameters `key` and `value`. */
async function findByMetadata(services: SchemaServices, caller: RegistryCaller, request: RouteRequest): Promise<Body> {
  const values = request.query.getAll('value')
  const versions = await services.reads.versions(caller, request.subject, request.flag('deleted') ? 'all' : 'live')
  const found = versions.findLast(({ metadata }) => {
    const properties = (metadata?.['properties'] ?? {}) as Readonly<Record<string, string>>
    return request.query.getAll('key').every((key, index) => properties[key] === (values[index] ?? ''))
  })
  if (found === undefined) throw registryError('schemaNotFound', 'Schema not found')
  return versionJson(await formatted(services, request, found))
}

async function checkCompatibility(
  { reads }: SchemaServices,
  caller: RegistryCaller,
  request: RouteRequest,
  version: VersionSelector | null,
): Promise<Body> {
  const isVerbose = request.flag('verbose')
  const messages = await reads.violations(caller, schemaRequestOf(request), version).catch((error: unknown) => {
    if (isVerbose && isStratalogError(error, 'INVALID_SCHEMA')) return [error.message]
    throw error
  })
  return { is_compatible: messages.length === 0, ...(isVerbose ? { messages } : {}) }
}

/** Returns the schema with its text in the form that the query parameter `format` selects. */
async function formatted<Schema extends IdentifiedSchema>(
  { reads }: SchemaServices,
  request: RouteRequest,
  schema: Schema,
): Promise<Schema> {
  const format = request.query.get('format')?.toLowerCase()
  // Confluent's registry ignores a format that does not apply to the schema.
  const applies =
    (format === 'serialized' && schema.schemaType === 'PROTOBUF') ||
    (format === 'resolved' && schema.schemaType === 'AVRO')
  if (applies) return { ...schema, schema: await reads.formatted(schema.id, format) }
  if (format === 'logical' || (format === 'ignore_extensions' && schema.schemaType === 'PROTOBUF')) {
    throw registryError('notPermitted', `This registry does not support format=${format}`)
  }
  return schema
}

function schemaJson({ guid, schemaType, references, metadata, schema }: IdentifiedSchema): object {
  return { guid, schemaType, ...(references.length === 0 ? {} : { references }), metadata, schema }
}

function versionJson(found: SubjectVersion): object {
  const { subject, version, id, deleted } = found
  return { subject, version, id, ...schemaJson(found), ...(deleted === true ? { deleted } : {}) }
}

function versionListJson(versions: readonly SubjectVersion[]): object[] {
  if (versions.reduce((sum, { schema }) => sum + schema.length, 0) <= LIST_CHARS_MAX) return versions.map(versionJson)
  throw registryError(
    422,
    `The schemas have more than ${LIST_CHARS_MAX} characters; request fewer with offset and limit`,
  )
}
