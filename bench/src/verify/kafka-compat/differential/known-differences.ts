/** Deliberate differences from Kafka that random requests can reveal. */

import { RESOURCE_TYPES } from './config-trials.ts'
import type { Setting } from './config-values.ts'
import type { Step } from './trial.ts'

export interface Difference {
  readonly step: Step
  /** The earlier steps of the same trial. */
  readonly earlierSteps: readonly Step[]
  /** Kafka's response to the step, or the error that the step threw. Likewise for `stratalog`. */
  readonly kafka: unknown
  readonly stratalog: unknown
}

export interface KnownDifference {
  /**
   * A phrase from this difference's row in docs/kafka.md. The difference is tolerated only if that page has the phrase.
   */
  readonly docPhrase: string
  readonly matches: (difference: Difference) => boolean
}

const INVALID_CONFIG = 40
const INVALID_REQUEST = 42
const GROUP_ID_NOT_FOUND = 69
const METADATA_CHARS_MAX = 4096

/** The settings that the step sends to a resource of this type. */
function settingsOf({ input }: Step, type: keyof typeof RESOURCE_TYPES): readonly Setting[] {
  const { resourceType = RESOURCE_TYPES.topic, configs = [] } = input as { resourceType?: number; configs?: Setting[] }
  return resourceType === RESOURCE_TYPES[type] ? configs : []
}

function isRejection(outcome: unknown): boolean {
  return outcome === INVALID_CONFIG || outcome === INVALID_REQUEST
}

function acceptedOnlyByStratalog(type: keyof typeof RESOURCE_TYPES, name: RegExp): KnownDifference['matches'] {
  return ({ step, kafka, stratalog }) =>
    isRejection(kafka) && stratalog === 0 && settingsOf(step, type).some((setting) => name.test(setting.name))
}

function brokerSettingRejectedOnlyByStratalog(isSelected: (setting: Setting) => boolean): KnownDifference['matches'] {
  return ({ step, kafka, stratalog }) =>
    kafka === 0 && isRejection(stratalog) && settingsOf(step, 'broker').some(isSelected)
}

function isAfterProduceFollowingDeleteRecords({ step, earlierSteps }: Difference): boolean {
  const apis = [...earlierSteps, step].map(({ api }) => api)
  const isAboutOffsets = ['Produce', 'ListOffsets', 'DeleteRecords'].includes(step.api)
  return isAboutOffsets && apis.includes('DeleteRecords') && apis.lastIndexOf('Produce') > apis.indexOf('DeleteRecords')
}

/**
 * Matches a group whose first commit was rejected. Kafka keeps that group in memory without writing a record, so only
 * some requests see it.
 */
function isAfterRejectedFirstCommit({ step, earlierSteps, kafka, stratalog }: Difference): boolean {
  const isMissingOnlyInStratalog = [stratalog].flat()[0] === GROUP_ID_NOT_FOUND && [kafka].flat()[0] === 0
  return isMissingOnlyInStratalog && step.api !== 'OffsetCommit' && earlierSteps.some(hasOversizedMetadata)
}

function hasOversizedMetadata({ input }: Step): boolean {
  const { topics } = input as { topics?: { partitions?: { committedMetadata?: string | null }[] }[] }
  return (topics?.[0]?.partitions?.[0]?.committedMetadata?.length ?? 0) > METADATA_CHARS_MAX
}

export const KNOWN_DIFFERENCES: readonly KnownDifference[] = [
  { docPhrase: 'DeleteRecords may also leave a gap', matches: isAfterProduceFollowingDeleteRecords },
  { docPhrase: 'a first commit whose partitions are all rejected', matches: isAfterRejectedFirstCommit },
  {
    docPhrase: 'session timeouts and heartbeat intervals of groups have wider ranges',
    matches: acceptedOnlyByStratalog(
      'group',
      /^(consumer|share)\.(session\.timeout|heartbeat\.interval|record\.lock\.duration)\.ms$/,
    ),
  },
  {
    docPhrase: 'unknown names are rejected',
    matches: brokerSettingRejectedOnlyByStratalog(({ name }) => name === 'no.such.setting' || !/[a-z]/.test(name)),
  },
  {
    docPhrase: 'cannot be changed through the Kafka protocol',
    matches: brokerSettingRejectedOnlyByStratalog(({ name }) =>
      /^(ssl|sasl|listeners?|principal|advertised)\b/.test(name),
    ),
  },
  {
    docPhrase: 'values that cannot take effect are rejected',
    matches: brokerSettingRejectedOnlyByStratalog(
      ({ name, value }) => /^(max\.connections|log\.)/.test(name) && Number(value) <= 0,
    ),
  },
  { docPhrase: 'checked by type and range only', matches: acceptedOnlyByStratalog('broker', /./) },
]
