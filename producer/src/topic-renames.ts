/**
 * Detects a topic that was undeleted under another name. Its partitions still know the sequence numbers that a producer
 * used under the former name, so they would reject its new batches, or discard them as duplicates.
 */

export class TopicRenames {
  /** The name under which each topic was written last, by its id in hexadecimal digits. */
  readonly #names = new Map<string, string>()
  /** The id objects that were checked. Metadata has one per name, so this spares each batch a conversion. */
  readonly #checked = new WeakSet<Uint8Array>()

  /** Returns true once if the topic with this id was written under another name before. */
  isRenamed(topic: string, topicId: Uint8Array): boolean {
    if (this.#checked.has(topicId)) return false
    this.#checked.add(topicId)
    const key = Buffer.from(topicId).toString('hex')
    const formerName = this.#names.get(key) ?? topic
    this.#names.set(key, topic)
    return formerName !== topic && topicId.some((byte) => byte !== 0)
  }
}
