/** The settings that a checkpoint records, and that a later run must repeat in order to resume or to append. */
import { isDeepStrictEqual } from 'node:util'
import type { ReplayManifest } from '../manifest.ts'
import { COMPRESSIONS, type FileFormat } from '../sinks/file-format.ts'
import { requestedForm } from '../sinks/form-options.ts'
import { checkpointMismatch, type JournalHeader } from './journal.ts'
import { withoutDecimals } from './record-filter.ts'
import type { ReplayOptions } from './replay-options.ts'

type Settings = Readonly<Record<string, unknown>>

/** @param decode undefined for a checkpoint of a release that did not decode. */
export function requestedSettings(options: ReplayOptions, decode: boolean | undefined): Settings {
  const { sink, filter, request, schemaRegistry } = options
  return {
    sink: sink.kind === 'records' ? (sink.name ?? sink.kind) : sink.kind === 'module' ? sink.url : sink.kind,
    ...(sink.kind === 'files' || sink.kind === 'text' ? requestedForm(sink) : {}),
    filter: (filter && decode === undefined ? withoutDecimals(filter) : filter) ?? null,
    request: request ?? {},
    decode,
    // The URL may contain credentials, and may change between runs.
    schemaRegistry: decode === true && schemaRegistry !== undefined ? 'given' : undefined,
  }
}

/**
 * Checks that a checkpoint belongs to this replay. Errors: CHECKPOINT_MISMATCH naming the difference.
 * @param manifest null for an append, which has a plan of its own.
 */
export function checkSameReplay(
  directory: string,
  header: JournalHeader,
  manifest: ReplayManifest | null,
  settings: unknown,
): void {
  if (manifest !== null && manifest.id !== header.manifest.id) {
    const currentTopics = topicsOf(manifest)
    const checkpointTopics = topicsOf(header.manifest)
    throw checkpointMismatch(
      directory,
      currentTopics === checkpointTopics
        ? `of ${checkpointTopics}, but with other offsets or splits`
        : `of ${checkpointTopics}, not ${currentTopics}`,
    )
  }
  const isAppended = manifest === null || header.earlier !== undefined
  const previous = withResolvedCompression(header.asked as Settings)
  const current = withResolvedCompression(JSON.parse(JSON.stringify(settings)) as Settings)
  for (const name of new Set([...Object.keys(previous), ...Object.keys(current)])) {
    if (isDeepStrictEqual(previous[name], current[name])) continue
    // A resumed run may leave `request` empty, because the checkpoint's manifest determines which records are read.
    if (name === 'request' && isDeepStrictEqual(current[name], {})) continue
    // An append may read from a source that lacks the schemas.
    if (name === 'schemaRegistry' && isAppended && previous[name] === undefined) continue
    throw checkpointMismatch(
      directory,
      `${name} was ${JSON.stringify(previous[name]) ?? 'not given'}, and is ${JSON.stringify(current[name]) ?? 'not given'}`,
      isAppended
        ? 'Repeat the output options and filters of the first run, or export to another directory.'
        : undefined,
    )
  }
}

function withResolvedCompression(settings: Settings): Settings {
  if (settings['compression'] !== 'default') return settings
  return { ...settings, compression: COMPRESSIONS[settings['format'] as FileFormat]?.[0] }
}

function topicsOf({ topics }: ReplayManifest): string {
  return topics.map(({ topic, topicId }) => `${topic} (${topicId})`).join(', ')
}
