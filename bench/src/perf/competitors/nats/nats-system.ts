/**
 * NATS JetStream: one server or a cluster, with one file-backed stream per partition.
 *
 * Durability (configuration reference, `jetstream.sync_interval`): by default files are synced every two minutes, so an
 * acknowledged record is in the memory of one replica (durability class single-memory) or of a majority (majority-memory). With `always`, each
 * write is synced before it is acknowledged (single-fsync, majority-fsync).
 */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { freePorts } from 'stratalog'
import { WINDOW_MAX } from '../../clients/nats-client.ts'
import { isFsynced, type StartOptions, type SystemKind } from '../../systems/system.ts'
import { type RunningCompetitor, startCompetitor } from '../competitor-system.ts'
import type { Recipe } from '../install.ts'
import { COMPETITORS_DIRECTORY } from '../install-directory.ts'
import { findInstallation, npmInstallCommand, readServerVersion } from '../installed.ts'
import type { ServerGroup } from '../server-group.ts'
import { NatsAdmin } from './nats-admin.ts'
import { type NatsNode, renderNatsConfig } from './nats-config.ts'

const PACKAGES = { '@nats-io/jetstream': '3.4.0', '@nats-io/kv': '3.4.0', '@nats-io/transport-node': '3.5.0' }
const SERVER = join(COMPETITORS_DIRECTORY, 'bin/nats-server')

/** The commands that install the server and its client packages. They need the Go toolchain. */
const recipe: Recipe = {
  commands: ['GOBIN="$PWD/bin" go install github.com/nats-io/nats-server/v2@v2.14.5', npmInstallCommand(PACKAGES)],
}

export const natsSystem: SystemKind = {
  name: 'nats',
  title: 'NATS JetStream',
  classes: ['single-memory', 'single-fsync', 'majority-memory', 'majority-fsync'],
  clients: ['nats'],
  recipe,
  installation: () => findInstallation('nats', PACKAGES, () => readServerVersion(SERVER, '--version', /v(\d\S*)/)),
  start: (options) => startCompetitor('nats', options, startNats),
}

async function startNats(servers: ServerGroup, options: StartOptions): Promise<RunningCompetitor> {
  const { brokerCount, directory, durabilityClass } = options
  const ports = await freePorts(2 * brokerCount)
  const nodes = Array.from({ length: brokerCount }, (_, index) => ({
    name: `server-${index + 1}`,
    port: ports[2 * index]!,
    clusterPort: ports[2 * index + 1]!,
    dataDirectory: join(directory, `server-${index + 1}`),
  }))
  const isSynced = isFsynced(durabilityClass)
  for (const node of nodes) await writeFile(configPath(node), renderNatsConfig(node, nodes, isSynced))
  const serverOptionsOf = (node: NatsNode) => ({
    command: SERVER,
    args: ['--config', configPath(node)],
    directory,
    logPath: `${node.dataDirectory}.log`,
    port: node.port,
  })
  await servers.start(Object.fromEntries(nodes.map((node) => [node.name, serverOptionsOf(node)])))
  const address = nodes.map(({ port }) => `127.0.0.1:${port}`).join(',')
  const admin = new NatsAdmin(address, brokerCount)
  return {
    address,
    settings: {
      sync_interval: isSynced ? 'always' : '2m',
      replicas: brokerCount,
      unansweredPublishesPerStream: WINDOW_MAX,
    },
    createTopic: (topic) => admin.createTopic(topic),
    leaderOf: (topic) => admin.leaderOf(topic),
    untilReplicated: (topic) => admin.untilReplicated(topic),
  }
}

function configPath({ dataDirectory }: NatsNode): string {
  return `${dataDirectory}.conf`
}
