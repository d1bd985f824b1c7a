/** Handlers that list, undelete and purge deleted topics. */
import type { TopicsOperations } from '@stratalog/proto/http-api'
import type { HandlerOptions, Handlers } from '../handlers.ts'
import { topicIdOf } from './topic-ids.ts'
import { changedTopicAsJson, NO_COMMAND_ID } from './topics.ts'

type Operations = Pick<TopicsOperations, 'listDeletedTopics' | 'undeleteTopic' | 'purgeTopic'>

export function deletedTopicHandlers({ services }: HandlerOptions): Handlers<Operations> {
  const { deletedTopics, access } = services
  return {
    listDeletedTopics: async (call) => ({
      topics: (await deletedTopics.list(call)).map((topic) => ({
        ...topic,
        topicId: topic.topicId.toString('hex'),
        lostBrokerIds: [...topic.lostBrokerIds],
        rights: access.allows(call, 'delete', 'topic', topic.name) ? ['delete'] : [],
      })),
    }),
    undeleteTopic: async (call, { topic, topicId, newName = '', dryRun }) => {
      const request = { name: topic, topicId: topicIdOf(topicId), validateOnly: dryRun, commandId: NO_COMMAND_ID }
      return await changedTopicAsJson(services, call, await deletedTopics.undelete(call, { ...request, newName }))
    },
    purgeTopic: async (call, { topic, topicId, dryRun }) => {
      const request = { name: topic, topicId: topicIdOf(topicId), validateOnly: dryRun, commandId: NO_COMMAND_ID }
      await deletedTopics.purge(call, request)
      return null
    },
  }
}
