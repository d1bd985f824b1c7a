/**
 * Types and helpers for the tables of required permissions, which drive the authorization tests and the ACL reference.
 */
import type { RpcMethod } from '@stratalog/proto'
import type { Operation, ResourceType } from '../../metadata/security-image.ts'
import type { KafkaCall } from '../clients/kafka-calls.ts'

/** The topic and group that the requests refer to. Both exist before each request. */
export const TOPIC = 'orders'
export const GROUP = 'readers'
/** A topic that does not exist. */
export const NEW_TOPIC = 'payments'
/** A deleted topic that can be undeleted. */
export const DELETED_TOPIC = 'refunds'
/** A tiered topic that always exists. */
export const TIERED_TOPIC = 'archive'
/** A topic with a `table.location` that always exists. */
export const TABLE_TOPIC = 'lake'
/** For requests that are only validated. */
export const NEW_TABLE_LOCATION: Record<string, string> = { 'table.location': '/lake/new' }

/** Sends requests as the user whose permissions are being tested. */
export interface KafkaTarget {
  readonly kafka: KafkaCall
  /** The current id of {@link TOPIC}. It changes when a request deletes the topic and the test creates it again. */
  readonly topicId: string
}

export interface GrpcTarget {
  /** @returns the response, the first message of a stream, or the error as `{ code }`. */
  grpc<In>(method: RpcMethod<In, unknown, never, unknown>, request: In): Promise<unknown>
}

/** A permission on every resource of a type. */
export type PermissionName = `${Operation} ${ResourceType}`

/**
 * The result for an unauthorized caller. A number is Kafka's authorization error code for a topic (29), group (30),
 * cluster (31) or transactional id (53). `left out` means that the unauthorized data is omitted from the response.
 */
export type Denial = 29 | 30 | 31 | 53 | 'left out'

export interface Requirement {
  /** Any one of these is sufficient. An empty list means that the request is always denied. */
  readonly anyOf: readonly PermissionName[]
  readonly denial: Denial
}

export interface PermissionRow<Target = KafkaTarget & GrpcTarget> {
  /** Kafka's name of the request, or the path of the gRPC method. */
  readonly request: string
  /** Distinguishes several rows for the same request. */
  readonly remark: string
  /** The requirements, all of which must be met. The first one that the caller does not meet determines the denial. */
  readonly needs: readonly Requirement[]
  readonly send: (target: Target) => Promise<unknown>
  /** Whether the response has all requested data, that is, nothing was omitted for lack of permission. */
  readonly isComplete: (response: never) => boolean
}

/** Every permission that ACLs can grant. */
export const PERMISSIONS: readonly PermissionName[] = [
  ...permissionsOn('topic', [
    'read',
    'write',
    'create',
    'delete',
    'alter',
    'describe',
    'describe-configs',
    'alter-configs',
  ]),
  ...permissionsOn('group', ['read', 'delete', 'describe', 'describe-configs', 'alter-configs']),
  ...permissionsOn('cluster', ['create', 'alter', 'describe', 'cluster-action', 'describe-configs', 'alter-configs']),
  ...permissionsOn('cluster', ['idempotent-write']),
  ...permissionsOn('transactional-id', ['write', 'describe']),
]

const IMPLIED_OPERATIONS: Partial<Record<Operation, Operation>> = {
  read: 'describe',
  write: 'describe',
  delete: 'describe',
  alter: 'describe',
  'alter-configs': 'describe-configs',
}

/** The expected denial for a caller with these permissions, or null. */
export function expectedDenial(
  { needs }: Pick<PermissionRow, 'needs'>,
  granted: readonly PermissionName[],
): Denial | null {
  const permissions = new Set(granted.flatMap((permission) => [permission, ...impliedBy(permission)]))
  return needs.find(({ anyOf }) => !anyOf.some((permission) => permissions.has(permission)))?.denial ?? null
}

/** Sends the row's request and returns the denial in its response, or null. */
export async function actualDenial<Target>(row: PermissionRow<Target>, target: Target): Promise<Denial | null> {
  const response = await row.send(target)
  const isComplete = row.isComplete as (response: unknown) => boolean
  return denialIn(response) ?? (isComplete(response) ? null : 'left out')
}

function permissionsOn(type: ResourceType, operations: readonly Operation[]): PermissionName[] {
  return operations.map((operation): PermissionName => `${operation} ${type}`)
}

function impliedBy(permission: PermissionName): PermissionName[] {
  const [operation, type] = permission.split(' ') as [Operation, ResourceType]
  const implied = IMPLIED_OPERATIONS[operation]
  return implied === undefined ? [] : [`${implied} ${type}`]
}

const DENIAL_CODES: ReadonlySet<unknown> = new Set<Denial>([29, 30, 31, 53])
/** The fields that hold an error code in Kafka, gRPC and HTTP responses. */
const ERROR_FIELDS: ReadonlySet<string> = new Set(['errorCode', 'partitionErrorCode', 'code'])

function denialIn(response: unknown): Denial | null {
  if (typeof response !== 'object' || response === null || response instanceof Uint8Array) return null
  for (const [name, value] of Object.entries(response)) {
    const found = ERROR_FIELDS.has(name) && DENIAL_CODES.has(value) ? (value as Denial) : denialIn(value)
    if (found !== null) return found
  }
  return null
}
