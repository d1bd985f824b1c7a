/** Rewrites the hints of the replay library's errors for users of the CLI. */
import { isStratalogError, StratalogError } from '@stratalog/client'

/** Maps library option names in error messages to CLI flags. */
const CLI_FLAGS_BY_OPTION: readonly (readonly [RegExp, string])[] = [
  [/\bonDeleted "skip"/g, '--skip-deleted'],
  [/\bonOutOfRange 'clamp'/g, '--clamp'],
  [/\bskipCorrupt\b/g, '--skip-corrupt'],
  [/\bschemaRegistry\b/g, '--schema-registry'],
  [/\bdecode: false/g, '--no-decode'],
  [/\bclusterId\b/g, '--cluster-id'],
  [/\bunsafeToLogEnd\b/g, '--unsafe-to-log-end'],
]

export function withCliFlags(error: unknown): unknown {
  if (!isStratalogError(error)) return error
  const hint = CLI_FLAGS_BY_OPTION.reduce((text, [pattern, option]) => text.replace(pattern, option), error.hint)
  if (hint === error.hint) return error
  const { code, message, topic, partition, metadata } = error
  return new StratalogError(code, message, {
    hint,
    metadata,
    cause: error,
    ...(topic === null ? {} : { topic }),
    ...(partition === null ? {} : { partition }),
  })
}
