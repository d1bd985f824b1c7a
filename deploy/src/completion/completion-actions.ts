/** `stratalog completion`: scripts for shells, and what they ask for at each Tab. */

import type { Command } from 'commander'
import { writeOutput } from '../output/standard-streams.ts'
import { ProfileStore } from '../profile/profile-store.ts'
import { completeWords, type GivenOptions, type Named } from './complete-words.ts'
import { SHELL_SCRIPTS, type Shell } from './shell-scripts.ts'

/** Nobody waits longer for a list of names. */
const NAMES_TIMEOUT_MS = 1500

export function printScript(shell: Shell): void {
  writeOutput(SHELL_SCRIPTS[shell])
}

/** Prints one candidate a line. Without an answer from the cluster there are none of its names. */
export async function printCandidates(words: readonly string[], _: object, command: Command): Promise<void> {
  let program = command
  while (program.parent !== null) program = program.parent
  const found = await completeWords(program, words, (kind, options) => namesOf(kind, options).catch(() => []))
  writeOutput(found.map((each) => `${each}\n`).join(''))
}

async function namesOf(kind: Named, options: GivenOptions): Promise<readonly string[]> {
  if (kind === 'profiles') return new ProfileStore(process.env).names()
  // Loaded for names only: the rest must not wait for it.
  const { withClient } = await import('../cluster/connect.ts')
  return await withClient({ ...options, output: 'json', timeout: NAMES_TIMEOUT_MS }, async (client) => {
    const { admin } = client
    if (kind === 'topics') return (await admin.listTopics()).map(({ name }) => name)
    if (kind === 'queues') {
      const { QueueAdminService } = await import('@stratalog/proto')
      return (await client.call(QueueAdminService.listQueues, {})).queues.map(({ queue }) => queue ?? '')
    }
    return (await admin.listGroups()).groups.map(({ groupId }) => groupId)
  })
}
