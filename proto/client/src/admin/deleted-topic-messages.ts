/** Converts between AdminClient's values for deleted topics and the API's messages. */
import { StratalogError, type stratalog } from '@stratalog/proto'
import { checkedString } from '../option-check.ts'
import type { DeletedTopic, TopicPurge } from './admin-types.ts'

export function toDeletedTopic(topic: stratalog.v1.DeletedTopic): DeletedTopic {
  return { ...topic, topicId: Buffer.from(topic.topicId).toString('hex') }
}

/** Returns the request fields that identify a deleted topic. Errors: INVALID_REQUEST for a malformed topic id. */
export function fromDeletedTopic({ name, topicId, validateOnly = false }: TopicPurge): {
  readonly name: string
  readonly topicId: Buffer
  readonly validateOnly: boolean
} {
  // Without this check, a malformed id would be decoded as empty, which matches any topic with the name.
  if (topicId !== undefined && !/^[0-9a-f]{32}$/i.test(checkedString('topicId', topicId))) {
    const text = `topicId is ${JSON.stringify(topicId)}; it must be 32 hexadecimal digits`
    throw new StratalogError('INVALID_REQUEST', text, { metadata: { field: 'topicId' } })
  }
  return { name: checkedString('name', name), topicId: Buffer.from(topicId ?? '', 'hex'), validateOnly }
}
