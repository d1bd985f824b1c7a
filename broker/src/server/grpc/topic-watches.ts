/**
 * Serves the WatchTopics RPC, which sends the topics' descriptions immediately and after every change. Each message
 * waits until the previous one is flushed, so a slow client costs at most one message of memory.
 */
import type { StratalogError, stratalog } from '@stratalog/proto'
import type { TopicApi, TopicFilter, TopicsDescription } from '../../service/topics/topic-api.ts'
import type { OutboundStream } from '../stream-call.ts'
import { topicsMessage } from './description-messages.ts'

type Stream = OutboundStream<stratalog.v1.DescribeTopicsResponse.$Properties>

/** Approximate upper bounds on the encoded size of a topic (without its partitions) and of a partition. */
const TOPIC_BYTES = 400
const PARTITION_BYTES = 120

export class TopicWatches {
  readonly #topics: Pick<TopicApi, 'createDescriber' | 'watch'>
  readonly #streams = new Set<Stream>()

  constructor(topics: Pick<TopicApi, 'createDescriber' | 'watch'>) {
    this.#topics = topics
  }

  open(filter: TopicFilter, stream: Stream): void {
    const describe = this.#topics.createDescriber(stream.context, filter)
    let hasChanged = true
    const send = (): void => {
      if (!hasChanged || stream.unflushedBytes > 0) return
      hasChanged = false
      const description = describe()
      stream.write(topicsMessage(description), estimateBytes(description))
    }
    const stopWatching = this.#topics.watch(() => {
      hasChanged = true
      send()
    })
    this.#streams.add(stream)
    stream.onClose(() => {
      this.#streams.delete(stream)
      stopWatching()
    })
    stream.onFlush(send)
    send()
  }

  /** Ends all streams with the error. */
  fail(error: StratalogError): void {
    for (const stream of [...this.#streams]) stream.fail(error)
  }
}

function estimateBytes({ topics }: TopicsDescription): number {
  return topics.reduce((sum, { partitions }) => sum + TOPIC_BYTES + PARTITION_BYTES * partitions.length, TOPIC_BYTES)
}
