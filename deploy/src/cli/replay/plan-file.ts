/** Files with a replay's plan: written by `--save-plan`, read by `--plan`. */
import { readFile, writeFile } from 'node:fs/promises'
import { parseManifest, type ReplayManifest } from '@stratalog/consumer'
import { decodeText } from '@stratalog/proto'
import { CommandError, fileError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'

/**
 * Writes the plan. Does nothing if the file already holds the same plan, as when a replay is resumed.
 * Errors: `USAGE` if the file holds anything else.
 */
export async function savePlan(path: string, manifest: ReplayManifest): Promise<void> {
  try {
    await writeFile(path, `${JSON.stringify(manifest, null, 2)}\n`, { flag: 'wx' })
  } catch (cause) {
    if (!(cause instanceof Error && 'code' in cause && cause.code === 'EEXIST')) throw fileError(path, cause)
    const existingPlan = await readPlan(path).catch(() => null)
    if (existingPlan?.id === manifest.id) return
    const message = `${path} already exists, and is ${existingPlan === null ? 'not a plan' : 'another plan'}`
    throw new CommandError('USAGE', message, 'give another file', EXIT_STATUS.alreadyExists)
  }
}

/**
 * Reads a plan file.
 * Errors: `FILE_NOT_FOUND`, `FILE_UNREADABLE`, `INPUT_INVALID` for invalid JSON, `INVALID_REQUEST` for an invalid plan.
 */
export async function readPlan(path: string): Promise<ReplayManifest> {
  const bytes = await readFile(path).catch((cause: unknown) => {
    throw fileError(path, cause)
  })
  let content: unknown
  try {
    content = JSON.parse(decodeText(bytes))
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new CommandError('INPUT_INVALID', `${path} is not JSON: ${why}`, 'give a file that --save-plan wrote')
  }
  return parseManifest(content)
}
