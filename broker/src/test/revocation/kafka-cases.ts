/** Test cases that revoke a user's access while one of its Kafka requests, such as a long poll, is waiting. */
import {
  Fetch,
  Heartbeat,
  JoinGroup,
  KAFKA_ERRORS,
  kafkaErrorName,
  Metadata,
  ShareFetch,
  SyncGroup,
} from '@stratalog/kafka'
import { until } from '@stratalog/test-support'
import type { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import {
  ADMIN_CREDENTIALS,
  type CaseContext,
  LONG_WAIT_MS,
  type OpenCall,
  type RevocationCase,
} from './case-context.ts'

const FETCH_BYTES_MAX = 1_000_000
/** The last version in which a new member joins with one request. */
const JOIN_VERSION = 3

/**
 * Derives a call's outcome from its error code. Kafka has no error code for an authenticated session that was revoked.
 * Instead, the response is empty or retriable and further requests on the connection fail, which is reported here as
 * SESSION_ENDED.
 */
function openCallOf(client: KafkaWireClient, errorCode: Promise<number>): OpenCall {
  const classify = async (code: number): Promise<string> => {
    if (code !== 0 && code !== KAFKA_ERRORS.REBALANCE_IN_PROGRESS) return kafkaErrorName(code)
    return await client.call(Metadata, 12, { topics: [] }).then(
      () => 'a connection that is still served',
      () => 'SESSION_ENDED',
    )
  }
  return { outcome: errorCode.then(classify, String) }
}

function join(client: KafkaWireClient, groupId: string, memberId = '') {
  const timeouts = { sessionTimeoutMs: LONG_WAIT_MS, rebalanceTimeoutMs: LONG_WAIT_MS }
  const protocols = [{ name: 'any', metadata: Buffer.alloc(0) }]
  return client.call(JoinGroup, JOIN_VERSION, { groupId, memberId, protocolType: 'test', protocols, ...timeouts })
}

/** Creates the group with a leader that then sends no more requests on its own. */
async function startLeader(scene: CaseContext) {
  const leader = await scene.connectKafka(ADMIN_CREDENTIALS)
  const { memberId, generationId } = await join(leader, scene.name)
  const identity = { groupId: scene.name, memberId, generationId }
  await leader.call(SyncGroup, 3, identity)
  return { leader, identity }
}

export async function prepareShareFetch(scene: CaseContext): Promise<() => OpenCall> {
  const client = await scene.connectKafka()
  const { topicId } = (await client.call(Metadata, 12, { topics: [{ name: scene.name }] })).topics[0]!
  const fetch = (shareSessionEpoch: number, maxWaitMs: number) =>
    client.call(ShareFetch, 2, {
      groupId: scene.name,
      memberId: 'm',
      shareSessionEpoch,
      maxWaitMs,
      maxBytes: FETCH_BYTES_MAX,
      maxRecords: 10,
      topics: [{ topicId, partitions: [{ partitionIndex: 0 }] }],
    })
  await fetch(0, 0)
  return () => {
    const response = fetch(1, LONG_WAIT_MS)
    return openCallOf(
      client,
      response.then(({ errorCode, responses }) => errorCode || (responses[0]?.partitions[0]?.errorCode ?? 0)),
    )
  }
}

export const KAFKA_CASES: readonly RevocationCase[] = [
  {
    operation: Fetch.name,
    needs: ['topic'],
    prepare: async (scene) => {
      const client = await scene.connectKafka()
      // One record is less than `minBytes`, so the broker holds it back while the fetch waits.
      await scene.write('held')
      const topics = [
        { topic: scene.name, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: FETCH_BYTES_MAX }] },
      ]
      const fetch = async (): Promise<number> => {
        const { responses } = await client.call(Fetch, 12, {
          maxWaitMs: LONG_WAIT_MS,
          minBytes: 1000,
          maxBytes: FETCH_BYTES_MAX,
          topics,
        })
        const { errorCode, records } = responses[0]!.partitions[0]!
        if (records?.length) throw new Error('records were delivered')
        return errorCode
      }
      return () => openCallOf(client, fetch())
    },
  },
  { operation: ShareFetch.name, needs: ['topic', 'group'], takesJobs: true, prepare: prepareShareFetch },
  {
    operation: JoinGroup.name,
    needs: ['group'],
    prepare: async (scene) => {
      await startLeader(scene)
      const client = await scene.connectKafka()
      return () =>
        openCallOf(
          client,
          join(client, scene.name).then(({ errorCode }) => errorCode),
        )
    },
  },
  {
    operation: SyncGroup.name,
    needs: ['group'],
    prepare: async (scene) => {
      const { leader, identity } = await startLeader(scene)
      const client = await scene.connectKafka()
      const joining = join(client, scene.name)
      await until(async () => (await leader.call(Heartbeat, 3, identity)).errorCode !== 0, 'a rebalance')
      await join(leader, scene.name, identity.memberId)
      const { memberId, generationId } = await joining
      const sync = () => client.call(SyncGroup, 3, { groupId: scene.name, memberId, generationId })
      return () =>
        openCallOf(
          client,
          sync().then(({ errorCode }) => errorCode),
        )
    },
  },
]
