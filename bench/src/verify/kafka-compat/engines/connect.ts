/** Checks Kafka Connect in distributed mode, which stores its connectors, their status and their offsets in topics. */
import { appendFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createClient } from '@stratalog/client'
import type { Report } from '../report.ts'
import { type StratalogServer, startStratalog } from '../servers.ts'
import { BackgroundProgram } from './background-program.ts'
import { prepareWorker, STORAGE_TOPICS } from './connect-worker.ts'
import { installConnect } from './java-programs.ts'
import { assertSameElements } from './same-elements.ts'

const LINE_COUNT = 2000
const TOPIC = 'connected'
const FILE_CONNECTOR_PACKAGE = 'org.apache.kafka.connect.file'

export async function checkConnect(report: Report): Promise<void> {
  const jars = await installConnect()
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-connect-'))
  try {
    await using server = await startStratalog(3)
    await report.check('Connect copies a file into a topic and into another file, and resumes after a restart', () =>
      checkCopy(jars, directory, server),
    )
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

async function checkCopy(jars: string, directory: string, { brokers, cluster }: StratalogServer): Promise<void> {
  const { command, configure } = await prepareWorker(jars, directory, brokers)
  const [source, sink] = [join(directory, 'source'), join(directory, 'sink')]
  const lines = Array.from({ length: 2 * LINE_COUNT }, (_, number) => `line ${number}`)
  const readCopiedLines = async () => (await readFile(sink, 'utf8')).split('\n').slice(0, -1)
  const textOf = (part: readonly string[]) => part.map((line) => `${line}\n`).join('')

  await writeFile(source, textOf(lines.slice(0, LINE_COUNT)))
  {
    await using connect = new BackgroundProgram(command)
    await connect.waitUntil('it accepted the connectors', async () => {
      const configs = {
        'file-source': {
          'connector.class': `${FILE_CONNECTOR_PACKAGE}.FileStreamSourceConnector`,
          file: source,
          topic: TOPIC,
        },
        'file-sink': {
          'connector.class': `${FILE_CONNECTOR_PACKAGE}.FileStreamSinkConnector`,
          file: sink,
          topics: TOPIC,
        },
      }
      for (const [name, config] of Object.entries(configs)) await configure(name, config)
      return true
    })
    await connect.waitUntil('all lines were copied', async () => (await readCopiedLines()).length >= LINE_COUNT)
  }
  await using client = createClient({ bootstrap: brokers })
  const [description] = await client.admin.describeTopics([TOPIC])
  await cluster.broker(description?.partitions[0]?.leaderId ?? Number.NaN).kill()
  await appendFile(source, textOf(lines.slice(LINE_COUNT)))
  {
    await using connect = new BackgroundProgram(command)
    await connect.waitUntil('the new lines were copied', async () => (await readCopiedLines()).length >= lines.length)
  }
  assertSameElements(await readCopiedLines(), lines, 'the copied lines')
  for (const topic of Object.values(STORAGE_TOPICS)) {
    const policy = (await client.admin.describeTopicConfig(topic)).find(({ key }) => key === 'cleanup.policy')
    if (policy?.value !== 'compact') throw new Error(`${topic} has the cleanup.policy ${policy?.value}`)
  }
}
