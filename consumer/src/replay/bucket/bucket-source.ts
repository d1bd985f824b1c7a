/**
 * A bucket or directory as the source of a replay: the history of tiered topics, or a backup. No broker is needed, and
 * nothing is written.
 *
 * This file must not import `@stratalog/bucket`, which is loaded when a source is first used.
 */
import { resolve } from 'node:path'
import { checkedInteger } from '@stratalog/client'
import { checkOptions, type OptionNames, StratalogError } from '@stratalog/proto'
import { RETRY_TIMEOUT_MS } from '../read-options.ts'
import type { ReplaySource, SourceCallOptions } from '../source.ts'
import type { BucketReader, BucketSpec } from './bucket-reader.ts'
import type { Catalog } from './catalog.ts'

/** `endpoint`, `region` and `credentials` apply to S3. A URL parameter of the same name takes precedence. */
export interface BucketSourceOptions {
  /** The store's `http://` or `https://` address. Default: `AWS_ENDPOINT_URL_S3`, `AWS_ENDPOINT_URL`, or Amazon S3. */
  readonly endpoint?: string | undefined
  /** Default: `AWS_REGION`, `AWS_DEFAULT_REGION`, or `us-east-1`. */
  readonly region?: string | undefined
  /**
   * `env` (default): `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and `AWS_SESSION_TOKEN`. `file:PATH`: the `default`
   * profile of an AWS credentials file. `aws`: the AWS SDK's provider chain, which includes roles.
   */
  readonly credentials?: string | undefined
  /** How S3 requests name the bucket. Default `auto`: path-style with an endpoint. The URL must not contradict it. */
  readonly addressing?: 'auto' | 'path' | 'virtual-hosted' | undefined
  /** The cluster to read. Required if several clusters have history at the URL. */
  readonly clusterId?: string | undefined
  /** How long a request is retried once the store has responded; 0..3,600,000 ms, default 120,000. */
  readonly retryTimeoutMs?: number | undefined
}

const OPTION_NAMES: OptionNames<BucketSourceOptions> = {
  endpoint: true,
  region: true,
  credentials: true,
  addressing: true,
  clusterId: true,
  retryTimeoutMs: true,
}
const URL_SCHEME = /^[a-z][a-z0-9+.-]+:\//i

/**
 * Creates a source that reads tiered history or a backup. The caller must dispose of it.
 *
 * Errors on first use: INVALID_CONFIG for an invalid URL or missing credentials; BUCKET_UNAVAILABLE and
 * BUCKET_REQUEST_REJECTED with the store's own error; RESOURCE_NOT_FOUND if there is neither history nor a backup;
 * INVALID_REQUEST, which lists the choices, if the cluster or a topic name is ambiguous.
 *
 * @param url `s3://BUCKET/PREFIX`, `file:///DIRECTORY` or a path: the brokers' `remote.storage.url`, or a backup.
 */
export function bucketSource(url: string, options: BucketSourceOptions = {}): ReplaySource {
  checkOptions('bucketSource', options, OPTION_NAMES)
  const { retryTimeoutMs, ...texts } = options
  checkText('url', url)
  for (const [field, value] of Object.entries(texts)) if (value !== undefined) checkText(field, value)
  const spec: BucketSpec = {
    kind: 'bucket',
    url: URL_SCHEME.test(url) ? url : resolve(url),
    ...texts,
    retryTimeoutMs: checkedInteger('retryTimeoutMs', retryTimeoutMs, RETRY_TIMEOUT_MS),
  }
  let opening: Promise<BucketReader> | null = null
  const open = (): Promise<BucketReader> => {
    opening ??= import('./bucket-reader.ts').then((module) => new module.BucketReader(spec))
    return opening
  }
  const catalog = async (callOptions: SourceCallOptions): Promise<Catalog> => (await open()).catalog(callOptions)
  return {
    kind: 'bucket',
    spec,
    schemas: async (callOptions = {}) => (await open()).schemas(callOptions),
    clusterId: async (callOptions = {}) => (await catalog(callOptions)).clusterId(),
    topicNames: async (callOptions = {}) => (await catalog(callOptions)).topicNames(callOptions),
    topic: async (name, callOptions = {}) => (await open()).topic(name, callOptions),
    settings: async ({ topicId }, callOptions = {}) => (await catalog(callOptions)).settings(topicId, callOptions),
    omissions: async (topic, selected, callOptions = {}) =>
      (await catalog(callOptions)).omissions(topic, selected, callOptions),
    bounds: async (partitions, callOptions = {}) => (await open()).bounds(partitions, callOptions),
    offsetsForTime: async (queries, callOptions = {}) => (await open()).offsetsForTime(queries, callOptions),
    committedOffsets: async (groupId, partitions, callOptions = {}) =>
      (await open()).committedOffsets(groupId, partitions, callOptions),
    range: async (range, targetBytes, callOptions = {}) => (await open()).range(range, targetBytes, callOptions),
    async *read(split, readOptions) {
      yield* (await open()).read(split, readOptions)
    },
    async [Symbol.asyncDispose]() {
      // If the reader could not be created, its caller has received the error.
      const reader = await opening?.catch(() => null)
      await reader?.close()
    },
  }
}

/** The message omits the value, which may be a secret that was passed by mistake. */
function checkText(field: string, value: unknown): void {
  if (typeof value === 'string' && value !== '') return
  throw new StratalogError('INVALID_CONFIG', `${field} must be a non-empty string`, { metadata: { field } })
}
