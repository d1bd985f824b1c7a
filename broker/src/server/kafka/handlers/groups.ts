/** Handlers for Kafka's FindCoordinator, ListGroups, DescribeGroups and DeleteGroups requests. */

import {
  DeleteGroups,
  DescribeGroups,
  FindCoordinator,
  type FindCoordinatorResponse,
  KAFKA_ERRORS,
  ListGroups,
} from '@stratalog/kafka'
import { StratalogError } from '@stratalog/proto'
import type { ClientServices } from '../../../service/client-services.ts'
import type { LeaderEndpoint } from '../../../service/cluster/broker-addresses.ts'
import type { ClassicDescription, GroupSummary } from '../../../service/groups/classic-group-api.ts'
import { invalidField } from '../../../service/invalid-field.ts'
import { hostOf } from '../../../service/offsets-topic/kafka-records.ts'
import type { ShareApi } from '../../../service/share-groups/share-api.ts'
import { authorizedOperations } from '../authorized-operations.ts'
import { coordinatorErrorCode, errorMessageOf } from '../error-codes.ts'
import { coordinatorHandler, type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { coordinatorErrorFields, mapDistinct, mapGroupResults } from '../item-results.ts'

/** From this version on a request can look up several coordinators. */
const BATCHED_LOOKUP_VERSION = 4
/** From this version on an unknown group is an error; earlier versions report it in the state `Dead`. */
const UNKNOWN_GROUP_ERROR_VERSION = 6
/** The supported FindCoordinator key types: group and transactional id. */
const GROUP_KEY_TYPE = 0
const TRANSACTION_KEY_TYPE = 1
const SHARE_TYPE = 'share'

const CLASSIC_STATES: Readonly<Record<ClassicDescription['state'], string>> = {
  empty: 'Empty',
  preparing: 'PreparingRebalance',
  completing: 'CompletingRebalance',
  stable: 'Stable',
}
const STATES: Readonly<Record<GroupSummary['state'], string>> = {
  empty: 'Empty',
  reconciling: 'Reconciling',
  stable: 'Stable',
}

export function groupHandlers(services: ClientServices): readonly KafkaHandler[] {
  return [findHandler(services), listHandler(services), describeHandler(services), deleteHandler(services.shares)]
}

type Coordinator = FindCoordinatorResponse['coordinators'][number]

function findHandler({ groups, transactions, locator }: ClientServices): KafkaHandler {
  const coordinatorOf = async (context: KafkaContext, id: string, keyType: number): Promise<LeaderEndpoint> => {
    if (keyType === TRANSACTION_KEY_TYPE) return await transactions.transactionRegistry.findCoordinator(context, id)
    if (keyType !== GROUP_KEY_TYPE) throw unsupportedKeyType(keyType)
    return (await groups.findCoordinator(context, id)).coordinator
  }
  return kafkaHandler(FindCoordinator, [0, 6], async (context, { key, keyType, coordinatorKeys }) => {
    locator.assertReachesActiveSite()
    const find = async (id: string): Promise<Coordinator> => {
      try {
        const { leaderId, endpoint } = await coordinatorOf(context, id, keyType)
        if (endpoint === null) throw new StratalogError('COORDINATOR_NOT_AVAILABLE')
        const { host, port } = endpoint
        return { key: id, nodeId: leaderId, host, port, errorCode: 0, errorMessage: null }
      } catch (error) {
        return { key: id, nodeId: -1, host: '', port: -1, ...coordinatorErrorFields(error) }
      }
    }
    if (context.apiVersion >= BATCHED_LOOKUP_VERSION)
      return { coordinators: await mapDistinct(context, coordinatorKeys, find) }
    const { key: _, ...found } = await find(key)
    return found
  })
}

function unsupportedKeyType(keyType: number): StratalogError {
  const text = `coordinators of type ${keyType} are not supported: use type ${GROUP_KEY_TYPE} for consumer groups or type ${TRANSACTION_KEY_TYPE} for transactions`
  return invalidField('key_type', text)
}

/** Lists only the groups that this broker coordinates. Clients query all brokers and merge the responses. */
function listHandler({ groups, shares }: ClientServices): KafkaHandler {
  return coordinatorHandler(ListGroups, [0, 5], async (context, { statesFilter, typesFilter }) => {
    const matchesFilter = (filter: readonly string[], value: string): boolean =>
      filter.length === 0 || filter.some((each) => each.toLowerCase() === value.toLowerCase())
    const listed = groups.classic.list(context).map(({ groupId, protocolType, state, classicState, isForQueues }) => {
      if (isForQueues === true) {
        const groupState = shares.memberCount(groupId) > 0 ? STATES.stable : STATES.empty
        return { groupId, protocolType: SHARE_TYPE, groupState, groupType: SHARE_TYPE }
      }
      return {
        groupId,
        protocolType,
        groupState: classicState === null ? STATES[state] : CLASSIC_STATES[classicState],
        // As in Kafka, a group that has only offsets counts as classic.
        groupType: classicState === null && protocolType !== '' ? 'consumer' : 'classic',
      }
    })
    return {
      groups: listed.filter(({ groupState, groupType }) => {
        return matchesFilter(statesFilter, groupState) && matchesFilter(typesFilter, groupType)
      }),
    }
  })
}

function describeHandler({ groups, access }: ClientServices): KafkaHandler {
  return kafkaHandler(DescribeGroups, [0, 6], async (context, request) => {
    const operationsOn = (groupId: string) =>
      request.includeAuthorizedOperations
        ? { authorizedOperations: authorizedOperations(access, context, 'group', groupId) }
        : {}
    const describe = async (groupId: string) => {
      try {
        const { state, protocolType, protocol, members } = await groups.classic.describe(context, groupId)
        return {
          groupId,
          groupState: CLASSIC_STATES[state],
          protocolType,
          protocolData: protocol,
          ...operationsOn(groupId),
          members: members.map(({ memberId, instanceId, clientId, address, metadata, assignment }) => ({
            memberId,
            groupInstanceId: instanceId,
            clientId,
            clientHost: hostOf(address),
            memberMetadata: metadata,
            memberAssignment: assignment,
          })),
        }
      } catch (error) {
        const errorCode = coordinatorErrorCode(error)
        const isUnknown = errorCode === KAFKA_ERRORS.GROUP_ID_NOT_FOUND
        const groupState = isUnknown ? 'Dead' : ''
        if (context.apiVersion < UNKNOWN_GROUP_ERROR_VERSION) {
          return isUnknown ? { groupId, groupState, ...operationsOn(groupId) } : { groupId, groupState, errorCode }
        }
        return { groupId, groupState, errorCode, errorMessage: errorMessageOf(error) }
      }
    }
    return { groups: await mapDistinct(context, request.groups, describe) }
  })
}

function deleteHandler(shares: ShareApi): KafkaHandler {
  return kafkaHandler(DeleteGroups, [0, 3], async (context, { groupsNames }) => {
    const remove = async (groupId: string) => {
      await shares.deleteGroup(context, groupId)
      return { groupId }
    }
    return { results: await mapGroupResults(context, groupsNames, remove) }
  })
}
