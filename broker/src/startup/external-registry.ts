/** Reads the files that the settings of an external schema registry name. */
import { readFileSync } from 'node:fs'
import { messageOf } from '@stratalog/proto'
import type { SchemaRegistryOptions } from '@stratalog/registry/client'
import type { SchemaRegistrySettings } from '../config/schema-registry-settings.ts'
import { StartupError } from '../runtime/startup-error.ts'

/** Returns null if the broker uses the built-in registry. Errors: StartupError (`CONFIG_INVALID`). */
export function externalRegistryOf(settings: SchemaRegistrySettings): SchemaRegistryOptions | null {
  const url = settings['schema.registry.url']
  if (url === '') return null
  const basic = readSetting(settings, 'schema.registry.credentials.file', /^([^:\n]+):(.*)$/, 'USER:PASSWORD')
  const token = readSetting(settings, 'schema.registry.token.file', /^[!-~]+$/, 'one token')
  const ca = readSetting(settings, 'schema.registry.ca.file', /-----BEGIN.*/s, 'PEM certificates')
  return {
    url,
    ...(basic !== null && { auth: { user: basic[1]!, password: basic[2]! } }),
    ...(token !== null && { auth: { token: token[0] } }),
    ...(ca !== null && { tls: { ca: ca[0] } }),
  }
}

/** Matches the content of the setting's file; null if the setting is empty. */
function readSetting(
  settings: SchemaRegistrySettings,
  name: keyof SchemaRegistrySettings,
  pattern: RegExp,
  expected: string,
): RegExpExecArray | null {
  const file = settings[name]
  if (file === '') return null
  let text: string
  try {
    text = readFileSync(file, 'utf8')
  } catch (cause) {
    throw new StartupError('CONFIG_INVALID', `${name} cannot be read: ${messageOf(cause)}`, { cause })
  }
  const match = pattern.exec(text.replace(/\r?\n$/, ''))
  if (match === null) throw new StartupError('CONFIG_INVALID', `${name} ${file} must contain ${expected}`)
  return match
}
