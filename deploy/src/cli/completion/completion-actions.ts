/** `stratalog completion`: prints the shell scripts, and the candidates that they request on each Tab. */

import type { Command } from 'commander'
import { writeOutput } from '../output/standard-streams.ts'
import { ProfileStore } from '../profile/profile-store.ts'
import { completeWords, type GivenOptions, type NameKind } from './complete-words.ts'
import { SHELL_SCRIPTS, type Shell } from './shell-scripts.ts'

/** The timeout for fetching names from the cluster. It is short, so that completion stays responsive. */
const NAMES_TIMEOUT_MS = 1500

export function printScript(shell: Shell): void {
  writeOutput(SHELL_SCRIPTS[shell])
}

/** Prints one candidate per line. If the cluster does not respond, the names in it are omitted. */
export async function printCandidates(words: readonly string[], _: object, command: Command): Promise<void> {
  let program = command
  while (program.parent !== null) program = program.parent
  const found = await completeWords(program, words, (kind, options) => namesOf(kind, options).catch(() => []))
  writeOutput(found.map((each) => `${each}\n`).join(''))
}

async function namesOf(kind: NameKind, options: GivenOptions): Promise<readonly string[]> {
  if (kind === 'profiles') return new ProfileStore(process.env).names()
  const connection = { ...options, output: 'json', timeout: NAMES_TIMEOUT_MS } as const
  // Imported lazily, so that other completions stay fast.
  if (kind === 'subjects') {
    const { withRegistry } = await import('../schema/open-registry.ts')
    return await withRegistry(connection, (registry) => registry.subjects())
  }
  const { withClient } = await import('../cluster/connect.ts')
  return await withClient(connection, async (client) => {
    const { admin } = client
    if (kind === 'topics') return (await admin.listTopics()).map(({ name }) => name)
    if (kind === 'tables') return (await admin.tables.list()).map(({ topic }) => topic)
    if (kind === 'queues') {
      const { QueueAdminService } = await import('@stratalog/proto')
      return (await client.call(QueueAdminService.listQueues, {})).queues.map(({ queue }) => queue ?? '')
    }
    return (await admin.listGroups({ retryTimeoutMs: 0 })).groups.map(({ groupId }) => groupId)
  })
}
