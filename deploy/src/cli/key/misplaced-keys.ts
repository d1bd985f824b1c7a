/** Keeps a command from making an older value of a key current, because the key has records in several partitions. */
import { type Client, sendRequest } from '@stratalog/client'
import { KeysService, StratalogError } from '@stratalog/proto'

/** Before records of the topic are deleted. Only a topic with a key index knows its misplaced keys. */
export async function assertNoMisplacedKeys(client: Client, topic: string): Promise<void> {
  if ((await client.metadata.topic(topic)).configs['key.index'] !== 'true') return
  const { partitions } = await sendRequest(client, KeysService.describeIndex, { topic }, {})
  if (!partitions.some(({ state }) => state === 'misplaced')) return
  const message = `topic ${topic} has misplaced keys; if the newest record of one is deleted, an older value in another partition becomes current`
  const hint = 'Write the current value of such keys again (docs/keys.md#partitions), and then give --force.'
  throw new StratalogError('INVALID_REQUEST', message, { topic, hint })
}
