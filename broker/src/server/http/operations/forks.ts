/** The handler that forks a tiered topic. */
import type { TopicsOperations } from '@stratalog/proto/http-api'
import type { HandlerOptions, Handlers } from '../handlers.ts'
import { changedTopicAsJson, NO_COMMAND_ID } from './topics.ts'

export function forkHandlers({ services }: HandlerOptions): Handlers<Pick<TopicsOperations, 'forkTopic'>> {
  return {
    forkTopic: async (call, { topic, dryRun }, { name, replicationFactor, settings }) => {
      const created = await services.forks.fork(call, {
        source: topic,
        name,
        replicationFactor: replicationFactor ?? null,
        configs: settings ?? {},
        validateOnly: dryRun,
        commandId: NO_COMMAND_ID,
      })
      return await changedTopicAsJson(services, call, created)
    },
  }
}
