/** A broker that enforces ACLs, with connections for its administrator and for the user under test. */
import { GROUP, type KafkaTarget, NEW_TOPIC, type PermissionName, TOPIC } from '@stratalog/broker/testing'
import {
  type Api,
  CreateAcls,
  type CreateAclsRequest,
  CreateTopics,
  DeleteAcls,
  DeleteTopics,
  DescribeAcls,
  type Draft,
  FindCoordinator,
  InitProducerId,
  KAFKA_ERRORS,
  Metadata,
  OffsetCommit,
  SaslAuthenticate,
  SaslHandshake,
} from '@stratalog/kafka'
import { ACL_OPERATIONS, ACL_PERMISSIONS, PATTERN_TYPES, RESOURCE_TYPES } from '@stratalog/proto'
import { withRetries } from '../../../with-retries.ts'
import { EVERY_ACL } from '../requests/acl-filter.ts'
import { RawConnection } from '../requests/raw-connection.ts'

const ADMIN = 'admin'
export const USER = 'alice'
const PASSWORD = 'secret'
/** The users that the broker must know; the first is a super user. */
export const USERS: Readonly<Record<string, string>> = { [ADMIN]: PASSWORD, [USER]: PASSWORD }

const TIMEOUT_MS = 10_000
/** The key is a group, any topic id and a partition. */
const SHARE_COORDINATOR_REQUEST = { keyType: 2, coordinatorKeys: [`${GROUP}:c3RyYXRhbG9nLWthZmthLQ:0`] }

export type AclMessage = CreateAclsRequest['creations'][number]

export class AclBroker implements KafkaTarget, Disposable {
  readonly #address: string
  readonly #admin: RawConnection
  #user: RawConnection
  #topicId = ''

  private constructor(address: string, admin: RawConnection, user: RawConnection) {
    this.#address = address
    this.#admin = admin
    this.#user = user
  }

  /** @param address HOST:PORT */
  static async connect(address: string): Promise<AclBroker> {
    const broker = new AclBroker(address, await openAs(ADMIN, address), await openAs(USER, address))
    await broker.#admin.call(FindCoordinator, 4, { keyType: 0, coordinatorKeys: [GROUP] })
    // Creates Kafka's share state topic, without which it does not respond to DescribeShareGroupOffsets.
    await withRetries(async () => {
      const { coordinators } = await broker.#admin.call(FindCoordinator, 6, SHARE_COORDINATOR_REQUEST)
      if (coordinators[0]?.errorCode === KAFKA_ERRORS.COORDINATOR_NOT_AVAILABLE)
        throw new Error('there is no share coordinator yet')
    })
    await withRetries(async () => {
      const { errorCode } = await broker.#admin.call(InitProducerId, 4, { transactionalId: null })
      if (errorCode !== KAFKA_ERRORS.NONE) throw new Error(`there are no producer ids yet: error ${errorCode}`)
    })
    return broker
  }

  get topicId(): string {
    return this.#topicId
  }

  /** Sends a request as the user. */
  readonly kafka = async <Request, Response>(
    api: Api<Request, Response>,
    version: number,
    request: Draft<Request>,
  ): Promise<Response> => {
    try {
      return await this.#user.call(api, version, request)
    } catch (error) {
      this.#user[Symbol.dispose]()
      this.#user = await openAs(USER, this.#address)
      throw error
    }
  }

  /** Grants the user these permissions and revokes all others. */
  async grant(permissions: readonly PermissionName[]): Promise<void> {
    await this.setAcls(permissions.map(aclOf))
  }

  /** Replaces all ACLs. */
  async setAcls(acls: readonly AclMessage[]): Promise<void> {
    await this.#admin.call(DeleteAcls, 3, { filters: [EVERY_ACL] })
    const { results } = await this.#admin.call(CreateAcls, 3, { creations: acls })
    const rejected = results.find(({ errorCode }) => errorCode !== KAFKA_ERRORS.NONE)
    if (rejected !== undefined) throw new Error(`an ACL was rejected: ${rejected.errorMessage}`)
    const expected = [...new Set(acls.map(textOf))].sort().join()
    await withRetries(async () => {
      const { resources } = await this.#admin.call(DescribeAcls, 3, EVERY_ACL)
      const known = resources.flatMap(({ patternType: resourcePatternType, acls: resourceAcls, ...resource }) => {
        return resourceAcls.map((acl) => textOf({ resourcePatternType, ...resource, ...acl }))
      })
      if (known.sort().join() !== expected) throw new Error(`the ACLs are ${known}, not ${expected}`)
    })
  }

  /** Resolves when the topics can be used. */
  async createTopics(names: readonly string[]): Promise<void> {
    const topics = names.map((name) => ({ name, numPartitions: 1, replicationFactor: 1 }))
    await this.#admin.call(CreateTopics, 7, { topics, timeoutMs: TIMEOUT_MS })
    await withRetries(async () => {
      const response = await this.#admin.call(Metadata, 12, { topics: names.map((name) => ({ name })) })
      const missing = response.topics.find(({ errorCode }) => errorCode !== KAFKA_ERRORS.NONE)
      if (missing !== undefined) throw new Error(`topic ${missing.name} has error ${missing.errorCode}`)
    })
  }

  /** Undoes a tested request: re-creates TOPIC and GROUP if they were deleted, and deletes NEW_TOPIC. */
  async undoRequestEffects(): Promise<void> {
    await this.#admin.call(DeleteTopics, 6, { topics: [{ name: NEW_TOPIC }], timeoutMs: TIMEOUT_MS })
    const topic = { name: TOPIC, numPartitions: 1, replicationFactor: 1 }
    const [created] = (await this.#admin.call(CreateTopics, 7, { topics: [topic], timeoutMs: TIMEOUT_MS })).topics
    const newId = created?.errorCode === KAFKA_ERRORS.NONE ? created.topicId : null
    await withRetries(async () => {
      const { topics } = await this.#admin.call(Metadata, 12, { topics: null })
      const known = topics.find(({ name }) => name === TOPIC)
      const hasLeader =
        known?.partitions[0]?.errorCode === KAFKA_ERRORS.NONE && (newId ?? known.topicId) === known.topicId
      if (!hasLeader || topics.some(({ name }) => name === NEW_TOPIC))
        throw new Error('the topics are not restored yet')
      this.#topicId = known.topicId
    })
    const partitions = [{ partitionIndex: 0, committedOffset: 0 }]
    const commit = { groupId: GROUP, topics: [{ name: TOPIC, partitions }] }
    await withRetries(async () => {
      const { topics } = await this.#admin.call(OffsetCommit, 8, commit)
      const errorCode = topics[0]?.partitions[0]?.errorCode
      if (errorCode !== KAFKA_ERRORS.NONE) throw new Error(`an offset is not committed: error ${errorCode}`)
    })
  }

  [Symbol.dispose](): void {
    this.#admin[Symbol.dispose]()
    this.#user[Symbol.dispose]()
  }
}

function textOf(acl: AclMessage): string {
  const { resourceType, resourcePatternType, resourceName, principal, host, operation, permissionType } = acl
  return [resourceType, resourcePatternType, resourceName, principal, host, operation, permissionType].join(' ')
}

function aclOf(permission: PermissionName): AclMessage {
  const [operation, type] = permission.split(' ') as [keyof typeof ACL_OPERATIONS, keyof typeof RESOURCE_TYPES]
  return {
    resourceType: RESOURCE_TYPES[type],
    resourceName: type === 'cluster' ? 'kafka-cluster' : '*',
    resourcePatternType: PATTERN_TYPES.literal,
    principal: `User:${USER}`,
    host: '*',
    operation: ACL_OPERATIONS[operation],
    permissionType: ACL_PERMISSIONS.allow,
  }
}

async function openAs(user: string, address: string): Promise<RawConnection> {
  const connection = await RawConnection.open(address)
  await connection.call(SaslHandshake, 1, { mechanism: 'PLAIN' })
  const authBytes = Buffer.from(`\0${user}\0${PASSWORD}`)
  const { errorCode, errorMessage } = await connection.call(SaslAuthenticate, 2, { authBytes })
  if (errorCode !== KAFKA_ERRORS.NONE) throw new Error(`${user} cannot authenticate to ${address}: ${errorMessage}`)
  return connection
}
