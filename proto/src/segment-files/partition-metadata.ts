/**
 * Encodes and decodes the file `partition.metadata`, which holds the id of the topic that a partition's directory
 * belongs to. The format is Kafka's: a version line, and a line with the id in URL-safe base64.
 */

/** @param topicId 32 hexadecimal digits. */
export function encodePartitionMetadata(topicId: string): Buffer {
  return Buffer.from(`version: 0\ntopic_id: ${Buffer.from(topicId, 'hex').toString('base64url')}`)
}

/** The topic id (32 hexadecimal digits); null when the text has another form. */
export function decodePartitionMetadata(bytes: Buffer): string | null {
  const match = /^version: 0\ntopic_id: ([\w-]{22})\s*$/.exec(bytes.toString('latin1'))
  return match === null ? null : Buffer.from(match[1]!, 'base64url').toString('hex')
}
