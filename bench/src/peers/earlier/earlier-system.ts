/**
 * An earlier commit of Stratalog, for targets that ask for a multiple of its speed. It is built from this repository's history, and its
 * own bench starts its brokers and runs its clients.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type { RunningSystem, StartOptions, SystemKind } from '../../systems/system.ts'
import { findInstallation } from '../installed.ts'
import { PEERS_FOLDER } from '../peers-folder.ts'

/** It reads through gRPC only, and syncs each partition by itself. */
const COMMIT = 'f68b3bac'
const ROOT = fileURLToPath(new URL('../../../..', import.meta.url))
const FOLDER = `stratalog-${COMMIT}`
const SYSTEM_PATH = join(PEERS_FOLDER, FOLDER, 'bench', 'dist', 'systems', 'stratalog-system.js')

export const earlierSystem: SystemKind = {
  name: 'earlier',
  title: 'Stratalog at commit',
  classes: ['D1', 'D2', 'D3', 'D4'],
  clients: ['stratalog'],
  recipe: {
    commands: [
      `test -d ${FOLDER} || git clone --quiet --no-checkout ${JSON.stringify(ROOT)} ${FOLDER}`,
      `cd ${FOLDER} && git checkout --quiet ${COMMIT} && npm run build`,
    ],
  },
  installation: () => findInstallation('earlier', {}, async () => (existsSync(SYSTEM_PATH) ? COMMIT : null)),
  start: startEarlier,
}

/** Without its ways to kill servers, whose interface is not that of this bench. */
async function startEarlier(options: StartOptions): Promise<RunningSystem> {
  const { stratalogSystem } = (await import(pathToFileURL(SYSTEM_PATH).href)) as { stratalogSystem: SystemKind }
  const system = await stratalogSystem.start(options)
  return {
    settings: system.settings,
    pids: () => system.pids(),
    createTopic: (topic) => system.createTopic(topic),
    load: (load, signal) => system.load(load, signal),
    [Symbol.asyncDispose]: () => system[Symbol.asyncDispose](),
  }
}
