/**
 * Encodes and decodes a backup manifest. The second-to-last line is the SHA-256 of all preceding lines, which detects
 * corruption and edits: `head -n -2 backup.json | sha256sum`.
 */
import { createHash } from 'node:crypto'
import { CommandError } from '../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../diagnostics/exit-status.ts'
import { BACKUP_FORMAT, BACKUP_VERSION, type BackupManifest } from './manifest.ts'
import { checkManifest, fieldsOf, type Reject } from './manifest-check.ts'
import { upgradeManifest } from './manifest-upgrade.ts'

const CHECKSUM_PREFIX = ' "sha256": "'
const CHECKSUM_SUFFIX = '"\n}\n'

export function encodeManifest(manifest: BackupManifest): string {
  const content = `${JSON.stringify(manifest, null, 1).slice(0, -2)},\n`
  return `${content}${CHECKSUM_PREFIX}${sha256Of(content)}${CHECKSUM_SUFFIX}`
}

/**
 * Parses and validates a manifest. Errors: BACKUP_DAMAGED; UNSUPPORTED_BACKUP for a later version.
 * @param path the file's path, for error messages.
 */
export function decodeManifest(text: string, path: string): BackupManifest {
  const reject = (reason: string): never => {
    throw corruptBackupError(`${path} is corrupt: ${reason}`)
  }
  const checksumStart = text.lastIndexOf(`\n${CHECKSUM_PREFIX}`) + 1
  if (checksumStart === 0 || !text.endsWith(CHECKSUM_SUFFIX))
    reject('it has no checksum, so it is truncated or not a manifest')
  const expectedSha256 = text.slice(checksumStart + CHECKSUM_PREFIX.length, -CHECKSUM_SUFFIX.length)
  const actualSha256 = sha256Of(text.slice(0, checksumStart))
  const json = parseJson(text, reject)
  const { format, version } = fieldsOf(json, 'the file', reject)
  if (format === BACKUP_FORMAT && Number(version) > BACKUP_VERSION) {
    const message = `${path} has version ${version} of the format; this release reads ${BACKUP_VERSION}`
    throw new CommandError('UNSUPPORTED_BACKUP', message, 'use the release that wrote the backup, or a later one')
  }
  if (expectedSha256 !== actualSha256) reject(`its lines have the SHA-256 ${actualSha256}, not ${expectedSha256}`)
  checkManifest(json, reject)
  const { sha256: _, ...manifest } = json as BackupManifest & { readonly sha256: string }
  return version === BACKUP_VERSION ? manifest : upgradeManifest(manifest)
}

export function corruptBackupError(message: string, hint = 'use another copy of the backup'): CommandError {
  return new CommandError('BACKUP_DAMAGED', message, hint, EXIT_STATUS.unhealthy)
}

export function isCorruptBackupError(error: unknown): error is CommandError {
  return error instanceof CommandError && error.code === 'BACKUP_DAMAGED'
}

function sha256Of(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}

function parseJson(text: string, reject: Reject): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    return reject(error instanceof Error ? error.message : String(error))
  }
}
