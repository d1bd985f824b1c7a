/** Options of `embed`, and their translation into a broker configuration. */
import { type BrokerConfig, checkInitialTopics, type Embedding, type InitialTopic, loadConfig } from '@stratalog/broker'
import { checkedInteger, invalidOption } from '@stratalog/client'
import { checkOptions, type OptionNames } from '@stratalog/proto'

export interface EmbedOptions {
  /** Data directory; created if missing. Only one process can use it at a time. Default: data is kept in memory. */
  readonly directory?: string
  /** Limit of the in-memory data; 16 MiB..64 GiB, default 256 MiB. When it is reached, sending fails with DISK_FULL. */
  readonly memoryBytesMax?: number
  /** Topics to create unless they exist, given as names or as objects with options. */
  readonly topics?: readonly (string | InitialTopic)[]
  /** Also accepts local clients on 127.0.0.1 at this port; 0..65535, 0 picks a free port. Default: no listener. */
  readonly port?: number
  /** Broker settings by name, such as `{ 'log.level': 'info' }`. Logging is off by default. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>
}

export interface ResolvedEmbedOptions {
  readonly config: BrokerConfig
  readonly embedding: Embedding
  readonly topics: readonly InitialTopic[]
}

const OPTIONS: OptionNames<EmbedOptions> = {
  directory: true,
  memoryBytesMax: true,
  topics: 'list',
  port: true,
  settings: true,
}
const UNKNOWN_OPTION_HINTS = {
  data: 'did you mean directory?',
  dataDir: 'did you mean directory?',
  folder: 'did you mean directory?',
  path: 'did you mean directory?',
  listen: `it is a setting: settings: { listen: 'HOST:PORT' }`,
}
/** Rejected settings, with the reason: an option replaces them, or they apply only to multi-broker clusters. */
const UNSUPPORTED_SETTINGS: Readonly<Record<string, string>> = {
  'data.dir': 'use the option directory',
  controllers: 'an embedded broker is standalone',
  join: 'an embedded broker is standalone',
  'peer.listen': 'an embedded broker is standalone',
}

const MIB = 1024 * 1024
const MEMORY_BYTES = { default: 256 * MIB, min: 16 * MIB, max: 64 * 1024 * MIB }
const PORT = { default: 0, min: 0, max: 65_535 }
/** Segment size as a fraction of the memory limit. Retention frees memory in whole segments. */
const SEGMENT_FRACTION = 1 / 64
const SEGMENT_BYTES_MIN = MIB
/** The size of the cache of recent batches for in-memory storage. It is small, because the log is already in memory. */
const MEMORY_CACHE_BYTES = 4 * MIB

/** Validates the options and applies defaults. Errors: INVALID_CONFIG for an option; ConfigError for a setting. */
export function resolveEmbedOptions(options: EmbedOptions): ResolvedEmbedOptions {
  checkOptions('embed', options, OPTIONS, UNKNOWN_OPTION_HINTS)
  const { directory, port, settings = {} } = options
  if (directory !== undefined && (typeof directory !== 'string' || directory === '')) {
    throw invalidOption('directory', directory, 'the path of a directory')
  }
  if (directory !== undefined && options.memoryBytesMax !== undefined) {
    throw invalidOption(
      'memoryBytesMax',
      options.memoryBytesMax,
      'omitted when directory is set, because the data is then on disk',
    )
  }
  for (const [name, reason] of Object.entries(UNSUPPORTED_SETTINGS)) {
    if (settings[name] !== undefined) throw invalidOption(`settings['${name}']`, settings[name], `omitted: ${reason}`)
  }
  const memoryBytesMax = checkedInteger('memoryBytesMax', options.memoryBytesMax, MEMORY_BYTES)
  const flags = {
    'log.level': 'silent',
    'reflection.enabled': false,
    ...(directory === undefined ? memorySettings(memoryBytesMax) : diskSettings(directory)),
    ...(port === undefined ? {} : { listen: `127.0.0.1:${checkedInteger('port', port, PORT)}` }),
    ...settings,
  }
  return {
    config: loadConfig({ flags }),
    embedding: {
      isListening: port !== undefined || settings['listen'] !== undefined,
      memoryBytesMax: directory === undefined ? memoryBytesMax : null,
    },
    topics: checkInitialTopics(options.topics ?? []),
  }
}

/**
 * The settings for storage on disk. Delivery counts are stored durably, because a job that crashes its worker takes the
 * embedded broker down too, and the attempt must still count after the restart.
 */
function diskSettings(directory: string): Readonly<Record<string, string | boolean>> {
  return { 'data.dir': directory, 'queue.deliveries.durable': true }
}

function memorySettings(bytesMax: number): Readonly<Record<string, string | number>> {
  return {
    'tail.cache.bytes': MEMORY_CACHE_BYTES,
    'topic.defaults.segment.bytes': Math.max(SEGMENT_BYTES_MIN, Math.floor(bytesMax * SEGMENT_FRACTION)),
    'topic.defaults.flush.policy': 'replicated',
  }
}
