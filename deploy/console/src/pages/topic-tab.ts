/** What the tabs of a topic's page receive. */
import type { Topic } from '@stratalog/proto/http-api'

export interface TopicTabProps {
  readonly topic: string
  /** `null` until the topic's description has been loaded. */
  readonly topicInfo: Topic | null
}
