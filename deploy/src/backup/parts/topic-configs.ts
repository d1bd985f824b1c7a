/** Saves and restores the settings of topics, both their own and those that they inherit from the brokers. */
import type { BackupTopic } from '@stratalog/bucket/backup'
import { clusterSource } from '@stratalog/consumer'
import { hasCurrentValues, hasMovedKeysIn } from '@stratalog/consumer/output'
import { type BackupPass, type BackupRun, isTopicDeleted, nonFatalError } from '../backup-run.ts'
import { formatNames } from '../backup-summary.ts'
import type { PlannedTopic } from '../restore-plan.ts'
import { type RestoreRun, restoreItem } from '../restore-run.ts'
import { TABLE_LOCATION } from '../table-settings.ts'

const MIN_INSYNC = 'min.insync.replicas'

/**
 * Saves a topic's settings. If they cannot be read, the settings saved by the previous backup run are kept.
 * @param pass collects the omissions of the current pass over the cluster. A run can make several passes.
 */
export async function saveTopicConfigs(
  { client, options }: BackupRun,
  pass: BackupPass,
  topic: BackupTopic,
): Promise<void> {
  const { name, topicId } = topic
  try {
    const entries = await client.admin.describeTopicConfig(name, { signal: options.signal })
    const valuesOf = (isSetOnTopic: boolean): Record<string, string> =>
      Object.fromEntries(
        entries.filter(({ source }) => (source === 'topic') === isSetOnTopic).map(({ key, value }) => [key, value]),
      )
    topic.configs = valuesOf(true)
    topic.inheritedConfigs = valuesOf(false)
  } catch (error) {
    const cause = nonFatalError(error)
    if (isTopicDeleted(cause)) return
    if (cause.code !== 'TOPIC_AUTHORIZATION_FAILED') return pass.recordFailure(cause, topicId)
    const message = `the settings of ${name} were not saved, so a restore gives it the default retention`
    pass.recordOmission('NOT_AUTHORIZED', topicId, message, 'grant DescribeConfigs on the topic')
  }
}

/**
 * Gives restored topics their original effective settings. If an inherited value differs from the target cluster's
 * default, it is "pinned": set on the topic itself, with a warning.
 */
export class TopicConfigRestore {
  readonly #run: RestoreRun
  /** The names of the topics on which each `key=value` was pinned. */
  readonly #pinned = new Map<string, Set<string>>()
  /** One description for each setting that was not restored, because an existing topic has its own value for it. */
  readonly #kept = new Set<string>()

  constructor(run: RestoreRun) {
    this.#run = run
  }

  /** Applies the saved settings to a topic. Values that are already set on the topic are kept. */
  async apply(topic: PlannedTopic): Promise<void> {
    const { name, saved } = topic
    const { client, options } = this.#run
    const { signal } = options
    const wanted = { ...saved.inheritedConfigs, ...saved.configs }
    if (Object.keys(wanted).length === 0) return
    await restoreItem(this.#run, `the settings of ${name}`, async () => {
      const entries = await client.admin.describeTopicConfig(name, { signal })
      // Some Kafka settings have no effect in Stratalog. `entries` includes those only if they are set on the topic.
      const unlisted = Object.entries(saved.configs).filter(([key]) => entries.every((entry) => entry.key !== key))
      const set: Record<string, string> = Object.fromEntries(unlisted)
      for (const { key, value, source } of entries) {
        const savedValue = wanted[key]
        if (savedValue === undefined) continue
        // The operator has continued the table since an earlier run of this restore.
        if (key === TABLE_LOCATION && source === 'topic') continue
        if (source !== 'topic' && (value !== savedValue || Object.hasOwn(saved.configs, key))) set[key] = savedValue
        else if (value !== savedValue) this.#kept.add(`${name} ${key}=${value} (backup: ${savedValue})`)
      }
      if (Object.keys(set).length === 0) return
      await client.admin.alterTopicConfig(name, { set }, { signal })
      this.recordPinned(topic, Object.keys(set))
    })
  }

  /**
   * Adjusts a topic that has its records: lowers `min.insync.replicas` with the replication factor, and sets
   * `keys.moved` if the topic had grown below feature level 6, as the level migration does.
   */
  async adjust({ name, saved }: PlannedTopic): Promise<void> {
    const { client, options, targets } = this.#run
    const { signal } = options
    const configs = { ...saved.inheritedConfigs, ...saved.configs }
    const { replicationFactor } = targets.get(name)!
    await restoreItem(this.#run, `the settings of ${name}`, async () => {
      if (replicationFactor < Math.min(Number(configs[MIN_INSYNC]), saved.replicationFactor)) {
        await client.admin.alterTopicConfig(name, { set: { [MIN_INSYNC]: String(replicationFactor) } }, { signal })
        const message = `${MIN_INSYNC} of ${name} is now ${replicationFactor}, its replication factor, instead of ${configs[MIN_INSYNC]}`
        options.onWarning({ code: 'SETTING_ADJUSTED', message, hint: 'raise both with `stratalog topic alter`' })
      }
      const mayHaveGrown = configs['keys.moved'] === undefined && hasCurrentValues(configs)
      if (mayHaveGrown && (await hasMovedKeysIn(clusterSource(client), name, configs, signal)))
        await client.admin.alterTopicConfig(name, { set: { 'keys.moved': 'true' } }, { signal })
    })
  }

  /** @param keys settings that the restore has set on the topic. */
  recordPinned({ name, saved }: PlannedTopic, keys: readonly string[]): void {
    for (const key of keys.filter((each) => !Object.hasOwn(saved.configs, each))) {
      const setting = `${key}=${saved.inheritedConfigs[key]}`
      this.#pinned.set(setting, (this.#pinned.get(setting) ?? new Set<string>()).add(name))
    }
  }

  reportWarnings(): void {
    const { onWarning } = this.#run.options
    for (const [setting, topics] of this.#pinned) {
      onWarning({
        code: 'SETTING_PINNED',
        message: `${setting} is now a setting of ${formatNames([...topics])}, because this cluster has a different default`,
        hint: 'to inherit the default, unset it with `stratalog topic alter`',
      })
    }
    if (this.#kept.size === 0) return
    const message = `topics that existed keep their own settings: ${formatNames([...this.#kept])}`
    onWarning({ code: 'SETTINGS_KEPT', message, hint: 'change them with `stratalog topic alter`' })
  }
}
