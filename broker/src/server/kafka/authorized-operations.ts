/** Encodes a client's authorized operations as Kafka's bit field. */
import type { ClientServices } from '../../service/client-services.ts'
import { CLUSTER, type RequestContext } from '../../service/request-context.ts'

export type Access = ClientServices['access']

/** Numbers of Kafka's AclOperation. */
const OPERATIONS = {
  read: 3,
  write: 4,
  create: 5,
  delete: 6,
  alter: 7,
  describe: 8,
  'cluster-action': 9,
  'describe-configs': 10,
  'alter-configs': 11,
  'idempotent-write': 12,
} as const

type Operation = keyof typeof OPERATIONS

const OPERATIONS_BY_RESOURCE_TYPE = {
  topic: ['read', 'write', 'create', 'delete', 'alter', 'describe', 'describe-configs', 'alter-configs'],
  group: ['read', 'delete', 'describe', 'describe-configs', 'alter-configs'],
  cluster: [
    ...(['create', 'alter', 'describe', 'cluster-action', 'describe-configs', 'alter-configs'] as const),
    'idempotent-write',
  ],
} as const satisfies Record<string, readonly Operation[]>

/** Reported if the client did not request the operations or may not describe the resource. */
export const OPERATIONS_OMITTED = -2147483648

export function authorizedOperations(
  access: Access,
  context: RequestContext,
  type: 'topic' | 'group',
  name: string,
): number {
  return bitsOf(OPERATIONS_BY_RESOURCE_TYPE[type], (operation) => access.allows(context, operation, type, name))
}

/** The client's authorized operations on the cluster; none if it may not describe the cluster. */
export function clusterOperations(access: Access, context: RequestContext): number {
  const isAllowed = (operation: Operation): boolean => access.allows(context, operation, 'cluster', CLUSTER)
  return isAllowed('describe') ? bitsOf(OPERATIONS_BY_RESOURCE_TYPE.cluster, isAllowed) : 0
}

function bitsOf(operations: readonly Operation[], isAllowed: (operation: Operation) => boolean): number {
  return operations.reduce((bits, operation) => (isAllowed(operation) ? bits | (1 << OPERATIONS[operation]) : bits), 0)
}
