/**
 * The effective settings: the startup configuration, overridden by dynamic settings from the cluster metadata.
 *
 * ```
 *  set for this broker > set for all brokers > flag > environment variable > file > default
 * ```
 * Keep a reference to {@link DynamicSettings.settings} and read the property on each use; a copied value is not
 * updated. A rate that the brokers of a host share has this broker's part.
 */
import { describeBrokerSettings } from './broker-settings.ts'
import type { DescribedSetting } from './described-setting.ts'
import { SHARED_RATES } from './host-settings.ts'
import { allSettings, type BrokerConfig } from './load-config.ts'
import type { Settings } from './settings.ts'
import { parseStoredValue, type StoredSettings } from './stored-settings.ts'
import { TOPIC_DEFAULTS_PREFIX, type TopicDefaults } from './topic-config.ts'

const NOTHING_STORED: StoredSettings = new Map()

/** The part of {@link DynamicSettings} that the broker core calls. */
export interface RefreshableSettings {
  /**
   * Sets the source of dynamic settings.
   * @param stored returns the settings in the cluster metadata. It must return the same map until a setting changes.
   */
  follow(stored: () => StoredSettings): void
  /** Checks for changed settings and notifies listeners. */
  refresh(): void
}

export class DynamicSettings implements RefreshableSettings {
  readonly settings: Settings
  readonly topicDefaults: TopicDefaults
  readonly #config: BrokerConfig
  readonly #listeners: Array<(settings: Settings) => void> = []
  #readStored: () => StoredSettings = () => NOTHING_STORED
  #lastStored = NOTHING_STORED
  #overrides: ReadonlyMap<string, unknown> = new Map()
  /** The values that listeners were last notified of. */
  #notifiedOverrides = this.#overrides
  #described: readonly DescribedSetting[] | null = null

  constructor(config: BrokerConfig) {
    this.#config = config
    const settings = {}
    for (const name of Object.keys(config.settings) as (keyof Settings)[]) {
      const get = (): unknown => this.#currentOverrides().get(name) ?? config.settings[name]
      const sharedBy = SHARED_RATES.get(name)
      const getShare = (): number => Math.ceil(Number(get()) / config.settings[sharedBy!])
      Object.defineProperty(settings, name, { enumerable: true, get: sharedBy === undefined ? get : getShare })
    }
    this.settings = settings as Settings
    this.topicDefaults = {
      get: (key) => {
        const overrides = this.#currentOverrides().get(TOPIC_DEFAULTS_PREFIX + key) as string | undefined
        return overrides ?? config.topicDefaults.get(key)
      },
    }
  }

  /** All settings as reported to clients, sorted by name. */
  get described(): readonly DescribedSetting[] {
    this.#currentOverrides()
    this.#described ??= describeBrokerSettings(this.#config, this.#lastStored)
    return this.#described
  }

  follow(stored: () => StoredSettings): void {
    this.#readStored = stored
    this.refresh()
  }

  refresh(): void {
    const overrides = this.#currentOverrides()
    if (overrides === this.#notifiedOverrides) return
    this.#notifiedOverrides = overrides
    for (const listener of this.#listeners) listener(this.settings)
  }

  /** Calls `listener` after each change of any setting. */
  onChange(listener: (settings: Settings) => void): void {
    this.#listeners.push(listener)
  }

  /** Returns the parsed dynamic values. */
  #currentOverrides(): ReadonlyMap<string, unknown> {
    const stored = this.#readStored()
    if (stored === this.#lastStored) return this.#overrides
    this.#lastStored = stored
    this.#described = null
    this.#overrides = parseOverrides(stored, this.#config.settings['broker.id'])
    return this.#overrides
  }
}

/**
 * Parses the dynamic settings that apply to this broker. Unknown names and invalid values are ignored, because another
 * release may have stored them.
 */
function parseOverrides(stored: StoredSettings, brokerId: number): Map<string, unknown> {
  const table = allSettings()
  const values = new Map<string, unknown>()
  for (const source of ['all', brokerId] as const) {
    for (const [name, text] of stored.get(source) ?? []) {
      const setting = table.get(name)
      const value = setting === undefined ? undefined : parseStoredValue(name, setting, text)
      if (value !== undefined) values.set(name, value)
    }
  }
  return values
}
