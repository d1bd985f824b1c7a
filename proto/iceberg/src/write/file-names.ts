/**
 * The names of the files that a writer creates. Each has its *base version*, the table version from which the work
 * began, which tells whether a file that no snapshot names can still be committed (see commit.ts).
 */
import { dateText } from '@stratalog/proto/time-text'
import { METADATA_DIRECTORY } from '../table-head.ts'
import { DAY_PARTITION } from './manifest-schemas.ts'

export const DATA_DIRECTORY = 'data/'
/** Manifests have a directory of their own, which keeps the listing of versions short. */
export const MANIFEST_DIRECTORY: string = `${METADATA_DIRECTORY}manifests/`

export interface OwnFile {
  readonly baseVersion: number
  /** Equal for data files with the same Parquet schema; empty for other files. */
  readonly layout: string
}

/** Also matches the leftovers of interrupted PUTs. */
const OWN_KEY =
  /^(?:data\/_timestamp_day=[^/]+|metadata\/manifests)\/v(\d+)-[0-9a-f]{24}(?:-([0-9a-f]{16})\.parquet|(?:-list)?\.avro)(?:\.\w+\.tmp)?$/

/**
 * @param day days since 1970; null for records without a timestamp.
 * @param id 24 random hexadecimal digits.
 * @param layout 16 hexadecimal digits.
 */
export function dataFileKey(baseVersion: number, id: string, day: number | null, layout: string): string {
  // Years beyond 9999 have a plus sign, which some readers take for an encoded space.
  const directory = `${DAY_PARTITION.name}=${day === null ? 'null' : (dateText(day)?.replace('+', '') ?? day)}`
  return `${DATA_DIRECTORY}${directory}/v${baseVersion}-${id}-${layout}.parquet`
}

export function manifestKey(baseVersion: number, id: string): string {
  return `${MANIFEST_DIRECTORY}v${baseVersion}-${id}.avro`
}

export function manifestListKey(baseVersion: number, id: string): string {
  return `${MANIFEST_DIRECTORY}v${baseVersion}-${id}-list.avro`
}

/** Returns null for a file that another program created. */
export function ownFileOf(key: string): OwnFile | null {
  const [, baseVersion, layout = ''] = OWN_KEY.exec(key) ?? []
  return baseVersion === undefined ? null : { baseVersion: Number(baseVersion), layout }
}

/** Like {@link ownFileOf}, for a path in the metadata. */
export function ownFileAt(path: string): OwnFile | null {
  return ownFileOf(ownKeyAt(path))
}

/** The key of a writer's file is the last three segments of its path, however another engine spells the location. */
export function ownKeyAt(path: string): string {
  return path.split('/').slice(-3).join('/')
}
