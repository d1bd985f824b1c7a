/** A Kafka Connect worker in distributed mode, and its REST API. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { freePorts } from 'stratalog'
import { javaCommand, renderProperties } from './java-programs.ts'

/** The topics in which workers keep their state. */
export const STORAGE_TOPICS = {
  config: 'connect-configs',
  offset: 'connect-offsets',
  status: 'connect-status',
} as const

export interface ConnectWorker {
  /** The command that starts the worker. */
  readonly command: readonly string[]
  /** Creates or updates a connector. Throws if the worker is not responding yet or rejects the configuration. */
  configure(name: string, config: Readonly<Record<string, string>>): Promise<void>
  /** Throws with the stack trace if a task of the connector has failed. */
  assertRunning(name: string): Promise<void>
}

const STRING_CONVERTER = 'org.apache.kafka.connect.storage.StringConverter'

/** Writes the worker's configuration into `directory`. `jars` is the class path. */
export async function prepareWorker(jars: string, directory: string, brokers: string): Promise<ConnectWorker> {
  const [port = 0] = await freePorts(1)
  const url = `http://127.0.0.1:${port}`
  const file = join(directory, 'worker.properties')
  const topics = Object.entries(STORAGE_TOPICS).map(([name, topic]) => [`${name}.storage.topic`, topic])
  const properties = {
    'bootstrap.servers': brokers,
    'group.id': 'connect-workers',
    'key.converter': STRING_CONVERTER,
    'value.converter': STRING_CONVERTER,
    'offset.flush.interval.ms': 1000,
    'plugin.discovery': 'service_load',
    listeners: url,
    ...Object.fromEntries(topics),
  }
  await writeFile(file, renderProperties(properties))
  return {
    command: javaCommand(jars, 'org.apache.kafka.connect.cli.ConnectDistributed', file),
    configure: async (name, config) => {
      const response = await fetch(`${url}/connectors/${name}/config`, {
        method: 'PUT',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ 'tasks.max': '1', ...config }),
      })
      if (!response.ok) throw new Error(`connector ${name}: ${response.status} ${await response.text()}`)
    },
    assertRunning: async (name) => {
      const response = await fetch(`${url}/connectors/${name}/status`)
      const { tasks = [] } = (await response.json()) as { tasks?: { state: string; trace?: string }[] }
      const failed = tasks.find(({ state }) => state === 'FAILED')
      if (failed !== undefined) throw new Error(`connector ${name} has failed: ${failed.trace}`)
    },
  }
}
