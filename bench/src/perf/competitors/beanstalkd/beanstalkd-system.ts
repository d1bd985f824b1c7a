/**
 * Installs and starts the work queue Beanstalkd for benchmarks, with its write-ahead log on disk.
 *
 * Durability (beanstalkd(1), `-f 0`): every write of the log is synced before the response. The benchmarks
 * call that durability class single-fsync: one replica, fsynced.
 */
import { join } from 'node:path'
import { freePorts } from 'stratalog'
import type { StartOptions, SystemKind } from '../../systems/system.ts'
import { type RunningCompetitor, startCompetitor } from '../competitor-system.ts'
import type { Recipe } from '../install.ts'
import { findInstallation, readServerVersion } from '../installed.ts'
import type { ServerGroup } from '../server-group.ts'

const SERVER = 'beanstalkd'
const JOB_BYTES_MAX = 8 * 1024 * 1024

/** The installation commands. They need Debian or a derivative, and root. They stop the service that apt starts. */
const recipe: Recipe = {
  commands: ['command -v beanstalkd || (apt-get install -y beanstalkd && service beanstalkd stop)'],
}

export const beanstalkdSystem: SystemKind = {
  name: 'beanstalkd',
  title: 'Beanstalkd',
  classes: ['single-fsync'],
  clients: ['beanstalkd'],
  recipe,
  installation: () => findInstallation('beanstalkd', {}, () => readServerVersion(SERVER, '-v', /^\S+ (\S+)/)),
  start: (options) => startCompetitor('beanstalkd', options, startBeanstalkd),
}

async function startBeanstalkd(servers: ServerGroup, { directory }: StartOptions): Promise<RunningCompetitor> {
  const [port] = (await freePorts(1)) as [number]
  const args = ['-l', '127.0.0.1', '-p', port, '-b', directory, '-f', 0, '-z', JOB_BYTES_MAX].map(String)
  await servers.start({ [SERVER]: { command: SERVER, args, directory, logPath: join(directory, 'server.log'), port } })
  // There is no topic to create, because Beanstalkd creates a tube (its term for a queue) on first use.
  return { address: `127.0.0.1:${port}`, settings: { syncMs: 0 }, createTopic: async () => {} }
}
