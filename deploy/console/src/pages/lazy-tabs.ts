/** The tabs of a topic that are built into a script that is loaded on first use. */
export { TopicKeys } from './keys/topic-keys.tsx'
export { TopicSettings } from './topic-settings.tsx'
export { TopicTiers } from './topic-tiers.tsx'
