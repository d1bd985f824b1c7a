/** Every kind of file in a data directory, and the ways in which a disk or an operator can damage one. */
import assert from 'node:assert/strict'
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'

const REPLICA = '(topics|metadata)/[^/]+'

/** Matches the paths of each kind, relative to the data directory. A test damages one file or directory of each. */
export const FILE_KINDS: Readonly<Record<string, RegExp>> = {
  identity: /^meta\.properties$/,
  'process id': /^broker\.pid$/,
  'committed offsets': /^committed-offset-checkpoint$/,
  'store checkpoint': /^store-checkpoint$/,
  'store directory': /^level$/,
  'store log': /^level\/\d+\.log$/,
  'store table': /^level\/\d+\.ldb$/,
  'store manifest': /^level\/MANIFEST-\d+$/,
  'store manifest name': /^level\/CURRENT$/,
  'store lock': /^level\/LOCK$/,
  'store diagnostics': /^level\/LOG(\.old)?$/,
  'metadata directory': /^metadata(\/[^/]+)?$/,
  'metadata segment': /^metadata\/[^/]+\/\d+\.log$/,
  'metadata topic id': /^metadata\/[^/]+\/partition\.metadata$/,
  'metadata checkpoint': /^metadata\/[^/]+\/log-checkpoint$/,
  'topics directory': /^topics$/,
  'partition directory': /^topics\/[^/]+-\d+$/,
  'directory of a deleted topic': /^topics\/[^/]+\.retained$/,
  'first segment': /^topics\/[^_][^/]*\/0+\.log$/,
  'later segment': /^topics\/[^_][^/]*\/0*[1-9]\d*\.log$/,
  'segment of groups': /^topics\/__consumer_offsets-\d+\/\d+\.log$/,
  'segment of transactions': /^topics\/__transaction_state-\d+\/\d+\.log$/,
  'topic id': /^topics\/[^/]+\/partition\.metadata$/,
  'log checkpoint': /^topics\/[^/]+\/log-checkpoint$/,
  'recovery point': new RegExp(`^${REPLICA}/recovery-point$`),
  'shared recovery points': /^recovery-points$/,
  'leader epochs': new RegExp(`^${REPLICA}/leader-epoch-checkpoint$`),
  'offset index': new RegExp(`^${REPLICA}/\\d+\\.index$`),
  'time index': new RegExp(`^${REPLICA}/\\d+\\.timeindex$`),
  'transaction index': new RegExp(`^${REPLICA}/\\d+\\.txnindex$`),
  'producer snapshot': new RegExp(`^${REPLICA}/\\d+\\.snapshot$`),
}

/** Files that a broker never reads: abandoned copies, and those of a replacement or removal in progress. */
const UNREAD = /^(level\.corrupt|set-aside)(\/|$)|\.(stale-g\d+|deleted)(\/|$)|\.(tmp|dbtmp)$/

export const DAMAGES = ['corrupted', 'truncated', 'deleted', 'rolled back'] as const
export type Damage = (typeof DAMAGES)[number]

export function assertAllKindsKnown(dataDir: string): void {
  const patterns = [...Object.values(FILE_KINDS), UNREAD]
  const unknown = pathsIn(dataDir).filter((path) => !patterns.some((pattern) => pattern.test(path)))
  assert.deepEqual(unknown, [], 'add each new kind of file to FILE_KINDS')
}

/**
 * Returns the file to damage: one of the topic `orders` if there is one, and preferably one that has changed.
 * @param older an earlier copy of the data directory.
 */
export function fileOfKind(kind: string, dataDir: string, older: string): string {
  const rank = (path: string): number => {
    const stats = statSync(join(dataDir, path))
    const hasChanged =
      stats.isFile() &&
      existsSync(join(older, path)) &&
      !readFileSync(join(older, path)).equals(readFileSync(join(dataDir, path)))
    return 4 * Number(stats.size > 0) + 2 * Number(path.includes('orders')) + Number(hasChanged)
  }
  const [path] = pathsIn(dataDir)
    .filter((each) => FILE_KINDS[kind]!.test(each))
    .sort((left, right) => rank(right) - rank(left))
  assert.ok(path !== undefined, `the data directory has no ${kind}`)
  return path
}

/** Whether the damage differs from the others and changes something. */
export function isApplicable(damage: Damage, path: string, dataDir: string, older: string): boolean {
  const stats = statSync(join(dataDir, path))
  if (damage === 'deleted') return true
  if (damage !== 'rolled back') return stats.isFile() && (stats.size > 0 || damage === 'corrupted')
  if (!existsSync(join(older, path))) return false
  return stats.isDirectory() || !readFileSync(join(older, path)).equals(readFileSync(join(dataDir, path)))
}

/** @param fraction the position in the file at which a bit flips or the file ends, 0 to 1. */
export function inflict(damage: Damage, path: string, dataDir: string, older: string, fraction: number): void {
  const target = join(dataDir, path)
  const position = Math.floor(statSync(target).size * fraction)
  if (damage === 'truncated') truncateSync(target, position)
  else if (damage === 'corrupted') {
    const bytes = statSync(target).size === 0 ? Buffer.alloc(1) : readFileSync(target)
    bytes[position]! ^= 4
    writeFileSync(target, bytes)
  } else {
    rmSync(target, { recursive: true })
    if (damage === 'rolled back') cpSync(join(older, path), target, { recursive: true })
  }
}

function pathsIn(dataDir: string): string[] {
  const entries = readdirSync(dataDir, { recursive: true, withFileTypes: true })
  return entries.map(({ parentPath, name }) => relative(dataDir, join(parentPath, name))).sort()
}
