/** Rewrites the hints of the replay library's errors for users of the CLI. */
import { isStratalogError, StratalogError } from '@stratalog/client'
import { REPLAY_FLAGS } from '../commands/replay-flags.ts'

/** Maps library option names in error messages to CLI flags. */
const CLI_FLAGS_BY_OPTION: readonly (readonly [RegExp, string])[] = [
  ...toggleReplacements(),
  [/\bschemaRegistry\b/g, '--schema-registry'],
  [/\bdecode: false/g, '--no-decode'],
  [/\bthe option partitions\b/g, '--partition'],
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

/** Matches `skipCorrupt` or `onDeleted "skip"`, but no name such as `append`, which a hint may use as a plain word. */
function toggleReplacements(): (readonly [RegExp, string])[] {
  return Object.values(REPLAY_FLAGS).flatMap(({ createOption, sets }) => {
    const option = createOption()
    const options = option.required ? {} : (sets?.(!option.negate as never) ?? {})
    return Object.entries(options)
      .filter(([name]) => /[A-Z]/.test(name))
      .map(([name, value]) => {
        const pattern = value === true ? `\\b${name}\\b` : `\\b${name}:? ['"]?${value}['"]?`
        return [new RegExp(pattern, 'g'), option.long!] as const
      })
  })
}
