/** Warns before a command makes an older value of a key current, because the key has records in several partitions. */
import { type Client, sendRequest } from '@stratalog/client'
import { KeysService } from '@stratalog/proto'
import type { OutputFormat } from '../output/failure.ts'
import { printWarning } from '../output/warning.ts'

const HINT = 'write the current value of such keys again: see Partitions in docs/keys.md'

/** Before records of the topic are deleted. Only a topic with a key index knows its misplaced keys. */
export async function warnIfMisplaced(client: Client, topic: string, output: OutputFormat): Promise<void> {
  if ((await client.metadata.topic(topic)).configs['key.index'] !== 'true') return
  const { partitions } = await sendRequest(client, KeysService.describeIndex, { topic }, {})
  if (!partitions.some(({ state }) => state === 'misplaced')) return
  const message = `topic ${topic} has misplaced keys; if the newest record of one is deleted, an older value in another partition becomes current`
  printWarning({ code: 'KEYS_MOVED', message, hint: `first ${HINT}` }, output)
}
