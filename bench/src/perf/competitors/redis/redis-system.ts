/**
 * Runs Redis as a benchmark competitor, with one Redis stream per partition and the append-only file enabled.
 *
 * Durability (redis.conf, `appendfsync`): with `always` the file is synced once per turn of the event loop, before the
 * writes of that turn are acknowledged (durability class single-fsync). With `everysec` it is synced once per second, and
 * acknowledgements do not wait for that (single-memory). Redis keeps all data in memory, so a benchmark's data must fit in RAM.
 */
import { join } from 'node:path'
import { freePorts } from 'stratalog'
import type { StartOptions, SystemKind } from '../../systems/system.ts'
import { type RunningCompetitor, startCompetitor } from '../competitor-system.ts'
import type { Recipe } from '../install.ts'
import { findInstallation, npmInstallCommand, readServerVersion } from '../installed.ts'
import type { ServerGroup } from '../server-group.ts'

const PACKAGES = { bullmq: '6.9.10', ioredis: '6.2.0' }
const SERVER = 'redis-server'

/** Installs Redis and its clients, and stops the service that the package starts. Needs Debian or similar, and root. */
const recipe: Recipe = {
  commands: [
    'command -v redis-server || (apt-get install -y redis-server && service redis-server stop)',
    npmInstallCommand(PACKAGES),
  ],
}

export const redisSystem: SystemKind = {
  name: 'redis',
  title: 'Redis streams',
  classes: ['single-memory', 'single-fsync'],
  clients: ['redis'],
  recipe,
  installation: () => findInstallation('redis', PACKAGES, () => readServerVersion(SERVER, '--version', /v=(\S+)/)),
  start: (options) => startCompetitor('redis', options, startRedis),
}

async function startRedis(
  servers: ServerGroup,
  { directory, durabilityClass }: StartOptions,
): Promise<RunningCompetitor> {
  const [port] = (await freePorts(1)) as [number]
  const settings = {
    appendonly: 'yes',
    appendfsync: durabilityClass === 'single-fsync' ? 'always' : 'everysec',
    // Disable rewrites of the append-only file. The streams only grow, so a rewrite would not shrink it.
    'auto-aof-rewrite-percentage': 0,
    save: '',
  }
  const serverSettings = { port, bind: '127.0.0.1', dir: directory, ...settings }
  const args = Object.entries(serverSettings).flatMap(([name, value]) => [`--${name}`, String(value)])
  await servers.start({ [SERVER]: { command: SERVER, args, directory, logPath: join(directory, 'redis.log'), port } })
  // A stream is created by its first record.
  return { address: `127.0.0.1:${port}`, settings, createTopic: async () => {} }
}
