/** A topic or broker setting as reported to clients. */

export type SettingType = 'boolean' | 'string' | 'int' | 'long' | 'double' | 'list'

/**
 * Where a value was set. `dynamic-broker` means at runtime for this broker, `dynamic-default` at runtime for all
 * brokers, and `broker` at startup.
 */
export type SettingSource = 'topic' | 'group' | 'dynamic-broker' | 'dynamic-default' | 'broker' | 'default'

export interface SettingOrigin {
  /**
   * Name of the setting that provides the value. It can differ from the name of the described setting, because topic
   * defaults are broker settings.
   */
  readonly name: string
  readonly value: string
  readonly source: SettingSource
}

export interface DescribedSetting {
  readonly name: string
  /** Null when it is a secret. */
  readonly value: string | null
  readonly source: SettingSource
  readonly isReadOnly: boolean
  readonly type: SettingType
  readonly documentation: string
  /** All configured values, the effective one first. */
  readonly origins: readonly SettingOrigin[]
}
