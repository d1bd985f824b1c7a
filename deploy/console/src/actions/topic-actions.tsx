/** Dialogs that create and change topics. */
import type { Setting, Topic } from '@stratalog/proto/http-api'
import { useState } from 'preact/hooks'
import { callApi } from '../api/client.ts'
import { bytesText, counted } from '../format/numbers.ts'
import { replicasText } from '../format/replicas.ts'
import { formatWithUnit, settingLoss, toBaseUnit } from '../format/setting-values.ts'
import { navigate, topicPageUrl } from '../frame/router.ts'
import { Checkbox } from '../parts/controls.tsx'
import { idlePreview, invalidInputPreview, lossPreview, openAction, type Preview, useField } from './action.tsx'

const NEEDS_UNIT = 'Enter a duration with its unit, such as 7 d or 12 h, or -1 for no limit.'
const DEFAULT_PARTITIONS = '3'
/** The fewest replicas of which a majority survives a failure. */
const FAULT_TOLERANT_FACTOR_MIN = 3

export function openCreateTopic(): void {
  openAction('Create topic', () => {
    const [name, nameField] = useField('Name', 'access')
    const [partitions, partitionsField] = useField('Partitions', DEFAULT_PARTITIONS, {
      type: 'number',
      hint: 'The maximum number of consumers in a group that can share the work. Can be raised later, not lowered.',
    })
    const [retention, retentionField] = useField('Retention', '', {
      hint: 'Such as 7 d or 12 h. Empty: the broker default.',
    })
    const retentionMs = toBaseUnit(retention, 'ms')
    const request = {
      name,
      partitionCount: Number(partitions),
      ...(retention === '' ? {} : { settings: { 'retention.ms': retentionMs ?? retention } }),
    }
    const preview = async (): Promise<Preview> => {
      if (retention !== '' && retentionMs === null) return invalidInputPreview(NEEDS_UNIT)
      const { partitionCount, replicationFactor } = await callApi('createTopic', { dryRun: true }, request)
      return { text: `${counted(partitionCount, 'partition')} with ${counted(replicationFactor, 'replica')} each.` }
    }
    return {
      previewKey: JSON.stringify([request, retentionMs]),
      preview,
      cliArgs: [
        ...['topic', 'create', [name], '--partitions', partitions],
        ...(retention === '' ? [] : ['--config', `retention.ms=${retentionMs ?? 'MS'}`]),
      ],
      submitLabel: 'Create topic',
      onSubmit: async () => {
        await callApi('createTopic', {}, request)
        navigate(topicPageUrl(name))
      },
      fields: [nameField, partitionsField, retentionField],
    }
  })
}

export function openAddPartitions({ name, partitionCount }: Topic): void {
  openAction(`Add partitions to ${name}`, () => {
    const [total, totalField] = useField('Partitions', String(partitionCount + 1), {
      type: 'number',
      hint: `Now ${partitionCount}.`,
    })
    const request = { total: Number(total) }
    const preview = async (): Promise<Preview> => {
      const response = await callApi('addPartitions', { topic: name, dryRun: true }, request)
      const added = Math.max(0, request.total - Math.min(partitionCount, response.partitionCount))
      return {
        text: `Adds ${counted(added, 'partition')}. Records of a key may then go to another partition than before. Cannot be undone.`,
        tone: 'warn',
      }
    }
    return {
      preview,
      cliArgs: ['topic', 'add-partitions', [name], '--partitions', total],
      submitLabel: 'Add partitions',
      onSubmit: () => callApi('addPartitions', { topic: name }, request),
      fields: totalField,
    }
  })
}

export function openChangeSetting(topic: string, setting: Setting): void {
  openAction(setting.name, () => {
    const { name, value, inherited, unit, type, choices, text, allowed, source } = setting
    const displayValue = (each: string): string => formatWithUnit(each, unit) ?? (each || 'empty')
    const list = type === 'boolean' ? ['true', 'false'] : choices
    const [inputText, inputField] = useField('Value', formatWithUnit(value, unit) ?? value, {
      hint: `${text} Allowed: ${allowed}.`,
      options: list.length === 0 ? undefined : list,
    })
    const [isUnset, setIsUnset] = useState(false)
    const newValue = inputText === value ? value : toBaseUnit(inputText, unit)
    const request = isUnset ? { unset: [name] } : { set: { [name]: newValue ?? 'VALUE' } }
    const preview = async (): Promise<Preview> => {
      const effectiveValue = isUnset ? inherited : newValue
      if (effectiveValue === null) return invalidInputPreview(NEEDS_UNIT)
      const { deletedBytes, deletedRemoteBytes } = await callApi(
        'changeTopicSettings',
        { topic, dryRun: true },
        request,
      )
      // It may have changed since the dialog was opened.
      const { settings } = await callApi('describeTopicSettings', { topic })
      const current = settings.find((each) => each.name === name)?.value ?? value
      if (effectiveValue === current && !isUnset) return idlePreview('No change.')
      const loss = [settingLoss(name, current, effectiveValue), deletionText(deletedBytes, deletedRemoteBytes)]
        .join(' ')
        .trim()
      if (loss !== '') return lossPreview(`${loss} This cannot be undone.`, topic)
      return {
        text: `Changes from ${displayValue(current)} to ${displayValue(effectiveValue)}, immediately, for all partitions.`,
      }
    }
    const unsetLabel = `Back to ${displayValue(inherited)}, the broker default`
    return {
      previewKey: JSON.stringify(request),
      preview,
      cliArgs: [
        'topic',
        'alter',
        [topic],
        ...(isUnset ? ['--unset', name] : ['--config', `${name}=${newValue ?? 'VALUE'}`]),
      ],
      submitLabel: 'Change setting',
      onSubmit: () => callApi('changeTopicSettings', { topic }, request),
      options: source === 'topic' && <Checkbox label={unsetLabel} isChecked={isUnset} onChange={setIsUnset} />,
      fields: inputField,
    }
  })
}

/** Returns null if the change is known to delete nothing now. */
function deletionText(localBytes: number | null, remoteBytes: number | null): string | null {
  const parts = [
    ...(localBytes ? [`about ${bytesText(localBytes)} of records in all replicas together`] : []),
    ...(remoteBytes ? [`about ${bytesText(remoteBytes)} of records in the bucket`] : []),
  ]
  const sentences = [
    ...(parts.length > 0 ? [`Deletes ${parts.join(', and ')}.`] : []),
    ...(localBytes === null
      ? ['It may delete records; the amount is unknown, because a broker does not respond.']
      : []),
    ...(remoteBytes === null ? ['It may delete records in the bucket; the amount is unknown.'] : []),
  ]
  return sentences.length > 0 ? sentences.join(' ') : null
}

/** Asks for a confirmation if fewer replicas remain. */
export function replicasPreview(text: string, count: number, newCount: number, name: string): Preview {
  const risk = newCount < FAULT_TOLERANT_FACTOR_MIN ? ' One broker failure then makes a partition unavailable.' : ''
  if (newCount >= count) return { text: text + risk, tone: risk === '' ? null : 'warn' }
  return lossPreview(`${text} Only ${newCount} of ${counted(count, 'replica')} will remain.${risk}`, name)
}

export function openChangeReplicationFactor(topic: Topic): void {
  openAction(`Change the replication factor of ${topic.name}`, () => {
    const { name } = topic
    const [factor, factorField] = useField('Replicas', String(topic.replicationFactorMax), {
      type: 'number',
      hint: `Now ${replicasText(topic)}.`,
    })
    const request = { replicationFactor: Number(factor) }
    const preview = async (): Promise<Preview> => {
      const { moves } = await callApi('changeReplicationFactor', { topic: name, dryRun: true }, request)
      if (moves.length === 0) return idlePreview('No change.')
      const text = `Changes the replicas of ${counted(moves.length, 'partition')} while the topic stays online.`
      const current = await callApi('describeTopic', { topic: name })
      return replicasPreview(
        text,
        current.replicationFactorMax ?? current.replicationFactor,
        request.replicationFactor,
        name,
      )
    }
    return {
      preview,
      cliArgs: ['topic', 'alter', [name], '--replication-factor', factor],
      submitLabel: 'Change replication factor',
      onSubmit: () => callApi('changeReplicationFactor', { topic: name }, request),
      fields: factorField,
    }
  })
}
