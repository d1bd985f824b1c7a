/**
 * Feature levels, which control the formats and messages that brokers may write and send.
 *
 * During a rolling upgrade, brokers of two releases run together, and may be rolled back. Anything that the older
 * release cannot read (a metadata record or field, a group record, a topic setting, a file format, a peer message) is
 * therefore written only once the cluster's level allows it. An operator raises the level when every broker supports
 * it; it is never lowered.
 *
 * To add a feature, give it the unreleased level in {@link FEATURES}, and check {@link allows} wherever its data is
 * written. Reading requires no check. The feature and its checks are deleted when {@link FEATURE_LEVEL_MIN} reaches its
 * level.
 */

/** The release that introduced each level; index 0 is level 1. */
export const RELEASES: readonly string[] = ['0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0', '0.7.0']

export type Feature = keyof typeof FEATURES

/** The level that each feature needs. */
export const FEATURES = {} as const

/** The highest feature level that this release supports. A broker does not join a cluster with a higher level. */
export const FEATURE_LEVEL_MAX: number = RELEASES.length

/**
 * The lowest level at which a broker serves: that of the previous release. A peer that supports less is refused, and a
 * cluster below it is raised by controller/level-migration.ts.
 */
export const FEATURE_LEVEL_MIN = 6

export function levelOf(feature: Feature): number {
  return FEATURES[feature]
}

export function allows({ featureLevel }: { readonly featureLevel: number }, feature: Feature): boolean {
  return featureLevel >= levelOf(feature)
}

/** Names the releases that support `level`, for example `release 0.2.0 or later`. */
export function releaseFor(level: number): string {
  const release = RELEASES[level - 1]
  return release === undefined ? 'the release that the other brokers run' : `release ${release} or later`
}
