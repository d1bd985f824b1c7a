/**
 * The routes of the read-only Iceberg REST catalog. It has one namespace, `topics`, with a table for each topic that
 * has a `table.location`. Source: open-api/rest-catalog-open-api.yaml of Apache Iceberg.
 */
import type { TableMetadata } from '@stratalog/iceberg'
import { StratalogError } from '@stratalog/proto'
import type { RequestContext } from '../../service/request-context.ts'
import type { TableApi } from '../../service/tables/table-api.ts'
import { HttpError } from '../http/error-response.ts'
import { CatalogError } from './catalog-errors.ts'

export interface CatalogRequest {
  readonly context: RequestContext
  readonly tables: Pick<TableApi, 'listLoadable' | 'load'>
  readonly query: URLSearchParams
  /** The table or view in the path; empty if there is none. */
  readonly name: string
}

export interface CatalogRoute {
  /** Labels the request's metrics. */
  readonly id: string
  /** Returns the JSON text of the response, or null for no content. */
  readonly serve: (request: CatalogRequest) => Promise<string | null>
}

/** A route and the parameters in its path. */
export interface RouteMatch extends CatalogRoute {
  readonly namespace: string | null
  readonly name: string
}

const NAMESPACE = 'topics'
const NAMESPACE_PATH = '/v1/{prefix}/namespaces/{namespace}'

/** By the form that clients expect in `endpoints`. This catalog uses no prefix. */
const ADVERTISED_ROUTES: Readonly<Record<string, CatalogRoute>> = {
  'GET /v1/{prefix}/namespaces': { id: 'icebergListNamespaces', serve: listNamespaces },
  [`GET ${NAMESPACE_PATH}`]: constant('icebergLoadNamespace', { namespace: [NAMESPACE], properties: {} }),
  [`HEAD ${NAMESPACE_PATH}`]: constant('icebergNamespaceExists', null),
  [`GET ${NAMESPACE_PATH}/tables`]: { id: 'icebergListTables', serve: listTables },
  [`GET ${NAMESPACE_PATH}/tables/{table}`]: { id: 'icebergLoadTable', serve: loadTable },
  [`HEAD ${NAMESPACE_PATH}/tables/{table}`]: { id: 'icebergTableExists', serve: checkTableExists },
  [`GET ${NAMESPACE_PATH}/views`]: constant('icebergListViews', { identifiers: [] }),
  [`GET ${NAMESPACE_PATH}/views/{view}`]: { id: 'icebergLoadView', serve: rejectView },
  [`HEAD ${NAMESPACE_PATH}/views/{view}`]: { id: 'icebergViewExists', serve: rejectView },
}

const ROUTES = Object.entries({
  ...ADVERTISED_ROUTES,
  'GET /v1/config': constant('icebergConfig', {
    defaults: {},
    overrides: {},
    endpoints: Object.keys(ADVERTISED_ROUTES),
  }),
  // Reports are discarded. The route is not advertised, so only older clients send them.
  [`POST ${NAMESPACE_PATH}/tables/{table}/metrics`]: constant('icebergReportMetrics', null),
}).map(([endpoint, route]) => {
  const pattern = endpoint.replace('/{prefix}', '').replace(/\{\w+\}/g, '([^/]+)')
  return { ...route, pattern: new RegExp(`^${pattern}$`) }
})

/**
 * For an unknown request, returns a route that rejects it, so that the caller is authenticated first.
 * @param path below `/iceberg`, not decoded.
 */
export function findRoute(method: string, path: string): RouteMatch {
  for (const candidate of method === 'HEAD' ? ['HEAD', 'GET'] : [method]) {
    for (const { id, serve, pattern } of ROUTES) {
      const [whole, namespace, name = ''] = pattern.exec(`${candidate} ${path}`) ?? []
      if (whole === undefined) continue
      return { id, serve, namespace: namespace === undefined ? null : decode(namespace), name: decode(name) }
    }
  }
  const isWrite = method !== 'GET' && method !== 'HEAD' && !/\/tables\/[^/]+\/(plan|tasks|sign)(\/|$)/.test(path)
  const serve = (): Promise<never> => Promise.reject(isWrite ? readOnlyError() : unsupportedError(method, path))
  return { id: 'icebergUnsupported', serve, namespace: null, name: '' }
}

/** Engines differ in how they fold the case of names, so it is ignored. */
export function assertNamespaceExists(namespace: string): void {
  if (namespace.toLowerCase() === NAMESPACE) return
  const message = `there is no namespace ${JSON.stringify(namespace.slice(0, 300))}; all tables are in ${NAMESPACE}`
  throw new CatalogError(404, 'NoSuchNamespaceException', message)
}

function constant(id: string, body: object | null): CatalogRoute {
  return { id, serve: async () => body && JSON.stringify(body) }
}

async function listNamespaces({ query }: CatalogRequest): Promise<string> {
  const parent = query.get('parent') || null
  if (parent !== null) assertNamespaceExists(parent)
  return JSON.stringify({ namespaces: parent === null ? [[NAMESPACE]] : [] })
}

/** Always returns one page, which the specification allows. */
async function listTables({ context, tables: api }: CatalogRequest): Promise<string> {
  const tables = await api.listLoadable(context)
  return JSON.stringify({ identifiers: tables.map(({ topic }) => ({ namespace: [NAMESPACE], name: topic })) })
}

async function loadTable({ context, tables, query, name }: CatalogRequest): Promise<string> {
  const snapshots = query.get('snapshots')?.toLowerCase() ?? 'all'
  if (snapshots !== 'all' && snapshots !== 'refs')
    throw new HttpError(400, 'the parameter snapshots must be all or refs')
  const { head, url, location } = await tables.load(context, 'read', name)
  const members = JSON.stringify({ 'metadata-location': `${url}/${head.key}`, config: storageConfig(location) })
  const isFiltered = snapshots === 'refs'
  return `${members.slice(0, -1)},"metadata":${isFiltered ? JSON.stringify(withNamedSnapshots(head.metadata)) : head.text}}`
}

function withNamedSnapshots(metadata: TableMetadata): TableMetadata {
  const named = Object.values(metadata.refs ?? {}).map((reference) => reference['snapshot-id'])
  const ids = new Set([metadata['current-snapshot-id'], ...named].map((id) => JSON.stringify(id)))
  return { ...metadata, snapshots: metadata.snapshots.filter((each) => ids.has(JSON.stringify(each['snapshot-id']))) }
}

async function checkTableExists({ context, tables, name }: CatalogRequest): Promise<null> {
  await tables.load(context, 'describe', name)
  return null
}

/**
 * Passes on only the options that the location names. They override the client's own settings, and those
 * in the broker's environment may be valid only in its network.
 */
function storageConfig(location: string): Record<string, string> {
  if (!/^s3:/i.test(location)) return {}
  const { searchParams } = new URL(location)
  const [endpoint, region] = [searchParams.get('endpoint')?.replace(/\/+$/, ''), searchParams.get('region')]
  const [addressing, kmsKeyId] = [searchParams.get('addressing'), searchParams.get('kms.key.id')]
  const sseType = /^sse-(.+)/.exec(searchParams.get('encryption') ?? '')?.[1]
  return {
    ...(endpoint && { 's3.endpoint': endpoint, 's3.path-style-access': 'true' }),
    ...(region && { 's3.region': region, 'client.region': region }),
    // Iceberg's Java library reads the first property, and PyIceberg the second.
    ...((addressing === 'path' || addressing === 'virtual-hosted') && {
      's3.path-style-access': String(addressing === 'path'),
      's3.force-virtual-addressing': String(addressing === 'virtual-hosted'),
    }),
    ...(sseType && { 's3.sse.type': sseType }),
    ...(kmsKeyId && { 's3.sse.key': kmsKeyId }),
  }
}

function rejectView({ name }: CatalogRequest): Promise<never> {
  const message = `there is no view ${JSON.stringify(name.slice(0, 300))}; this catalog has no views`
  return Promise.reject(new CatalogError(404, 'NoSuchViewException', message))
}

function readOnlyError(): StratalogError {
  const message =
    'this catalog is read-only; to create a table, set table.location on a topic and produce records to it'
  return new CatalogError(403, 'ForbiddenException', message)
}

function unsupportedError(method: string, path: string): StratalogError {
  const hint = 'GET /iceberg/v1/config lists the endpoints.'
  return new StratalogError('RESOURCE_NOT_FOUND', `this catalog does not serve ${method} /iceberg${path}`, { hint })
}

function decode(segment: string): string {
  try {
    return decodeURIComponent(segment)
  } catch {
    throw new HttpError(400, 'the path has an invalid percent-encoding')
  }
}
