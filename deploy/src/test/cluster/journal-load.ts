/** Small writes to many partitions, which make brokers use their journal, and offline reads of what they have left. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { createClient, SILENT_LOGGER } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { runCommand } from '../run-command.ts'

export const TOPIC = 'events'
export const PARTITION_COUNT = 24

const REPLAY = ['replay', TOPIC, '--parallel', '1']

export function hasJournal(dataDir: string): boolean {
  return existsSync(join(dataDir, 'journal'))
}

export class JournalLoad {
  /** The acknowledged records, as `PARTITION@OFFSET=KEY`. */
  readonly acknowledged: string[] = []
  #sentCount = 0

  /** Keeps one record in flight per partition while `during` runs. Records that are still in flight are abandoned. */
  async run(bootstrap: string, during: () => Promise<void>): Promise<void> {
    const client = createClient({ bootstrap, logger: SILENT_LOGGER })
    const producer = createProducer(client, { lingerMs: 0, compression: 'none' })
    let isDone = false
    const send = async (partition: number): Promise<void> => {
      while (!isDone) {
        const key = String(this.#sentCount++)
        const { offset } = await producer.send({ topic: TOPIC, partition, key, value: key.padEnd(200) })
        this.acknowledged.push(`${partition}@${offset}=${key}`)
      }
    }
    const senders = Promise.all(Array.from({ length: PARTITION_COUNT }, (_, partition) => send(partition)))
    try {
      await Promise.race([during(), senders])
    } finally {
      isDone = true
      await producer.close({ timeoutMs: 0 }).catch(() => undefined)
      await client.close()
    }
  }

  /** Returns the acknowledged records, after the first `skippedCount`, that are not among `found`. */
  missingFrom(found: readonly string[], skippedCount = 0): string[] {
    const present = new Set(found)
    return this.acknowledged.slice(skippedCount).filter((record) => !present.has(record))
  }
}

/** Returns the topic's records in the form of {@link JournalLoad.acknowledged}, sorted. */
export async function replayed(
  source: { readonly bootstrap: string } | { readonly dataDir: string },
  flags: readonly string[] = [],
): Promise<string[]> {
  const { status, stdout, stderr } =
    'dataDir' in source
      ? await runCommand([...REPLAY, '--data', source.dataDir, '--unsafe-to-log-end', ...flags])
      : await runCommand([...REPLAY, ...flags], source)
  if (status !== 0 && !flags.includes('--skip-corrupt')) throw new Error(`the replay failed: ${stderr}`)
  const records = (String(stdout).match(/.+/g) ?? []).map((line) => JSON.parse(line))
  return records.map(({ partition, offset, key }) => `${partition}@${offset}=${key}`).sort()
}
