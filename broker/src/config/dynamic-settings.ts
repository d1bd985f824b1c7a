/**
 * The effective settings: the startup configuration, overridden by dynamic settings from the cluster metadata.
 *
 * ```
 *  set for this broker > set for all brokers > agreed by the brokers > flag > environment variable > file > default
 * ```
 * The brokers agree only on the settings of shared-settings.ts.
 * Keep a reference to {@link DynamicSettings.settings} and read the property on each use; a copied value is not
 * updated. A rate that the brokers of a host share has this broker's part.
 */

import { fromStoredSettingName } from '@stratalog/proto/stored-setting-names'
import { describeBrokerSettings } from './broker-settings.ts'
import type { DescribedSetting } from './described-setting.ts'
import { SHARED_RATES } from './host-settings.ts'
import { allSettings, type BrokerConfig } from './load-config.ts'
import type { Settings } from './settings.ts'
import type { SharedSettings } from './shared-settings.ts'
import { sharedSettingsOf, withOwnSettings } from './shared-settings.ts'
import { parseStoredValue, type StoredSettings } from './stored-settings.ts'
import { TOPIC_DEFAULTS_PREFIX, type TopicDefaults } from './topic-config.ts'

/** The settings in the cluster metadata. Each part is the same object until it changes. */
export interface ClusterSettings {
  readonly brokerSettings: StoredSettings
  readonly intent: { readonly settings: SharedSettings | null }
}

const NOTHING_STORED: ClusterSettings = { brokerSettings: new Map(), intent: { settings: null } }

/** The part of {@link DynamicSettings} that the broker core calls. */
export interface RefreshableSettings {
  /** Sets the source of dynamic settings. */
  follow(stored: () => ClusterSettings): void
  /** Checks for changed settings and notifies listeners. */
  refresh(): void
  onChange(listener: () => void): void
}

export class DynamicSettings implements RefreshableSettings {
  readonly settings: Settings
  readonly topicDefaults: TopicDefaults
  readonly #config: BrokerConfig
  readonly #listeners: Array<(settings: Settings) => void> = []
  #readStored: () => ClusterSettings = () => NOTHING_STORED
  #lastStored = NOTHING_STORED
  /** The shared settings in which the cluster differs from this broker's configuration. */
  #agreed: ReadonlyMap<string, string> = new Map()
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
    this.#described ??= describeBrokerSettings(this.#config, this.#lastStored.brokerSettings, this.#agreed)
    return this.#described
  }

  follow(stored: () => ClusterSettings): void {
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
    const { brokerSettings, intent } = this.#readStored()
    if (brokerSettings === this.#lastStored.brokerSettings && intent === this.#lastStored.intent) return this.#overrides
    this.#lastStored = { brokerSettings, intent }
    this.#described = null
    const own = sharedSettingsOf(this.#config)
    const shared = Object.entries(intent.settings ? withOwnSettings(intent.settings, own) : {})
    // A value that only this broker's file omits counts as set, because some defaults depend on that.
    this.#agreed = new Map(shared.filter(([name, value]) => own[name] !== value))
    const brokerId = this.#config.settings['broker.id']
    this.#overrides = parseOverrides([this.#agreed, brokerSettings.get('all'), brokerSettings.get(brokerId)])
    return this.#overrides
  }
}

/**
 * Parses stored settings, of which later ones take precedence. Unknown names and invalid values are ignored, because another
 * release may have stored them.
 */
function parseOverrides(sources: readonly (ReadonlyMap<string, string> | undefined)[]): Map<string, unknown> {
  const table = allSettings()
  const values = new Map<string, unknown>()
  for (const source of sources) {
    for (const [storedName, text] of source ?? []) {
      const name = fromStoredSettingName(storedName)
      const setting = table.get(name)
      const value = setting === undefined ? undefined : parseStoredValue(name, setting, text)
      if (value !== undefined) values.set(name, value)
    }
  }
  return values
}
