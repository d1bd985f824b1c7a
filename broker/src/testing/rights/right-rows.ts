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

/** Sends requests as the user whose permissions are being tested. */
export interface KafkaTarget {
  readonly kafka: KafkaCall
  /** The current id of {@link TOPIC}, which earlier requests may have caused to be re-created. */
  readonly topicId: string
}

export interface GrpcTarget {
  /** @returns the response, the first message of a stream, or the error as `{ code }`. */
  grpc<In>(method: RpcMethod<In, unknown, never, unknown>, request: In): Promise<unknown>
}

/** A permission on every resource of a type. */
export type RightName = `${Operation} ${ResourceType}`

/** The result for an unauthorized caller: an error code, or a filtered response. */
export type Refusal = 29 | 30 | 31 | 53 | 'left out'

export interface Need {
  /** Any one of these is sufficient. An empty list means that the request is always denied. */
  readonly anyOf: readonly RightName[]
  readonly refusal: Refusal
}

export interface RightsRow<Target = KafkaTarget & GrpcTarget> {
  /** Kafka's name of the request, or the path of the gRPC method. */
  readonly request: string
  /** Distinguishes several rows for the same request. */
  readonly remark: string
  /** The first permission that the caller lacks determines the error. */
  readonly needs: readonly Need[]
  readonly send: (target: Target) => Promise<unknown>
  /** Whether the response is unfiltered. */
  readonly isComplete: (answer: never) => boolean
}

/** Every permission that ACLs can grant. */
export const RIGHTS: readonly RightName[] = [
  ...rightsOn('topic', ['read', 'write', 'create', 'delete', 'alter', 'describe', 'describe-configs', 'alter-configs']),
  ...rightsOn('group', ['read', 'delete', 'describe', 'describe-configs', 'alter-configs']),
  ...rightsOn('cluster', ['create', 'alter', 'describe', 'cluster-action', 'describe-configs', 'alter-configs']),
  ...rightsOn('cluster', ['idempotent-write']),
  ...rightsOn('transactional-id', ['write', 'describe']),
]

const IMPLIED: Partial<Record<Operation, Operation>> = {
  read: 'describe',
  write: 'describe',
  delete: 'describe',
  alter: 'describe',
  'alter-configs': 'describe-configs',
}

/** The expected denial for a caller with these permissions, or null. */
export function expectedRefusal({ needs }: Pick<RightsRow, 'needs'>, granted: readonly RightName[]): Refusal | null {
  const rights = new Set(granted.flatMap((right) => [right, ...impliedBy(right)]))
  return needs.find(({ anyOf }) => !anyOf.some((right) => rights.has(right)))?.refusal ?? null
}

/** Sends the row's request and returns the denial in its response, or null. */
export async function actualRefusal<Target>(row: RightsRow<Target>, target: Target): Promise<Refusal | null> {
  const answer = await row.send(target)
  const isComplete = row.isComplete as (answer: unknown) => boolean
  return refusalIn(answer) ?? (isComplete(answer) ? null : 'left out')
}

function rightsOn(type: ResourceType, operations: readonly Operation[]): RightName[] {
  return operations.map((operation): RightName => `${operation} ${type}`)
}

function impliedBy(right: RightName): RightName[] {
  const [operation, type] = right.split(' ') as [Operation, ResourceType]
  const implied = IMPLIED[operation]
  return implied === undefined ? [] : [`${implied} ${type}`]
}

const REFUSALS: ReadonlySet<unknown> = new Set<Refusal>([29, 30, 31, 53])
/** The fields that hold an error code in Kafka, gRPC and HTTP responses. */
const ERROR_FIELDS: ReadonlySet<string> = new Set(['errorCode', 'partitionErrorCode', 'code'])

function refusalIn(answer: unknown): Refusal | null {
  if (typeof answer !== 'object' || answer === null || answer instanceof Uint8Array) return null
  for (const [name, value] of Object.entries(answer)) {
    const found = ERROR_FIELDS.has(name) && REFUSALS.has(value) ? (value as Refusal) : refusalIn(value)
    if (found !== null) return found
  }
  return null
}
