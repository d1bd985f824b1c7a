/** Handlers for topic settings. */
import type { Setting, TopicsOperations } from '@stratalog/proto/http-api'
import type { TopicSetting } from '../../../service/topics/topic-settings.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'

type Operations = Pick<TopicsOperations, 'describeTopicSettings' | 'changeTopicSettings'>

export function topicSettingHandlers({ services }: HandlerOptions): Handlers<Operations> {
  const { topicSettings } = services
  return {
    describeTopicSettings: async (call, { topic }) => {
      return { settings: (await topicSettings.describe(call, topic)).map(settingOf) }
    },
    changeTopicSettings: async (call, { topic: name, dryRun }, { set = {}, unset = [] }) => {
      const change = { name, set, unset, validateOnly: dryRun, commandId: '' }
      const { settings, deletedBytes, deletedRemoteBytes } = await topicSettings.change(call, change)
      return { settings: settings.map(settingOf), deletedBytes, deletedRemoteBytes }
    },
  }
}

function settingOf({ choices, ...setting }: TopicSetting): Setting {
  return { ...setting, choices: [...choices] }
}
