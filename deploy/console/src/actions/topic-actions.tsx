/** Dialogs that create and change topics. */
import type { Setting, Topic } from '@stratalog/proto/http-api'
import { useState } from 'preact/hooks'
import { callApi } from '../api/client.ts'
import { bytesText, counted } from '../format/numbers.ts'
import { replicasText } from '../format/replicas.ts'
import { formatWithUnit, toBaseUnit } from '../format/setting-values.ts'
import { openDialog } from '../frame/dialog.tsx'
import { navigate, topicPageUrl } from '../frame/router.ts'
import { Action, Checkbox, Field, type Preview } from './action.tsx'

const DEFAULT_PARTITIONS = '3'
/** The fewest replicas of which a majority survives a failure. */
const FAULT_TOLERANT_FACTOR_MIN = 3

export function openCreateTopic(): void {
  openDialog('Create topic', CreateTopic)
}

function CreateTopic() {
  const [name, setName] = useState('access')
  const [partitions, setPartitions] = useState(DEFAULT_PARTITIONS)
  const [retention, setRetention] = useState('')
  const retentionMs = toBaseUnit(retention, 'ms')
  const request = {
    name,
    partitionCount: Number(partitions),
    ...(retention === '' ? {} : { settings: { 'retention.ms': retentionMs } }),
  }
  const preview = async (): Promise<Preview> => {
    const { partitionCount, replicationFactor } = await callApi('createTopic', { dryRun: true }, request)
    return { text: `${counted(partitionCount, 'partition')} with ${counted(replicationFactor, 'replica')} each.` }
  }
  return (
    <Action
      previewKey={JSON.stringify(request)}
      preview={preview}
      cliArgs={[
        ...['topic', 'create', [name], '--partitions', partitions],
        ...(retention === '' ? [] : ['--config', `retention.ms=${retentionMs}`]),
      ]}
      submitLabel="Create topic"
      onSubmit={async () => {
        await callApi('createTopic', {}, request)
        navigate(topicPageUrl(name))
      }}
    >
      <div class="form">
        <Field label="Name" value={name} onInput={setName} />
        <Field
          label="Partitions"
          type="number"
          value={partitions}
          onInput={setPartitions}
          hint="The maximum number of consumers in a group that can share the work. Can be raised later, not lowered."
        />
        <Field
          label="Retention"
          value={retention}
          onInput={setRetention}
          hint="Such as 7 d or 12 h. Empty: the broker default."
        />
      </div>
    </Action>
  )
}

export function openAddPartitions(topic: Topic): void {
  openDialog(`Add partitions to ${topic.name}`, () => <AddPartitions topic={topic} />)
}

function AddPartitions({ topic: { name, partitionCount } }: { readonly topic: Topic }) {
  const [total, setTotal] = useState(String(partitionCount + 1))
  const request = { total: Number(total) }
  const preview = async (): Promise<Preview> => {
    const response = await callApi('addPartitions', { topic: name, dryRun: true }, request)
    const added = Math.max(0, request.total - Math.min(partitionCount, response.partitionCount))
    return {
      text: `Adds ${counted(added, 'partition')}. Records of a key may then go to another partition than before. Cannot be undone.`,
      tone: 'warn',
    }
  }
  return (
    <Action
      previewKey={total}
      preview={preview}
      cliArgs={['topic', 'add-partitions', [name], '--partitions', total]}
      submitLabel="Add partitions"
      onSubmit={() => callApi('addPartitions', { topic: name }, request)}
    >
      <div class="form">
        <Field label="Partitions" type="number" value={total} onInput={setTotal} hint={`Now ${partitionCount}.`} />
      </div>
    </Action>
  )
}

export function openChangeSetting(topic: string, setting: Setting): void {
  openDialog(setting.name, () => <ChangeSetting topic={topic} setting={setting} />)
}

/** Returns null if the change is not known to delete anything. */
function deletionText(localBytes: number | null, remoteBytes: number | null): string | null {
  const parts = [
    ...(localBytes ? [`about ${bytesText(localBytes)} of records in all replicas together`] : []),
    ...(remoteBytes ? [`about ${bytesText(remoteBytes)} of records in the bucket`] : []),
  ]
  const sentences = [
    ...(parts.length > 0 ? [`Deletes ${parts.join(', and ')}.`] : []),
    ...(remoteBytes === null ? ['It may delete records in the bucket; the amount is unknown.'] : []),
  ]
  return sentences.length > 0 ? sentences.join(' ') : null
}

function ChangeSetting({ topic, setting }: { readonly topic: string; readonly setting: Setting }) {
  const { name, value, inherited, unit, type, choices, text, allowed, source } = setting
  const displayValue = (each: string): string => formatWithUnit(each, unit) ?? (each || 'empty')
  const [inputText, setInputText] = useState(formatWithUnit(value, unit) ?? value)
  const [isUnset, setIsUnset] = useState(false)
  const newValue = toBaseUnit(inputText, unit)
  const request = isUnset ? { unset: [name] } : { set: { [name]: newValue } }
  const preview = async (): Promise<Preview> => {
    const { deletedBytes, deletedRemoteBytes } = await callApi('changeTopicSettings', { topic, dryRun: true }, request)
    const effectiveValue = isUnset ? inherited : newValue
    if (effectiveValue === value && !isUnset) return { text: 'No change.', isSubmitDisabled: true }
    const deletion = deletionText(deletedBytes, deletedRemoteBytes)
    if (deletion !== null) return { text: `${deletion} This cannot be undone.`, tone: 'bad', confirm: topic }
    return {
      text: `Changes from ${displayValue(value)} to ${displayValue(effectiveValue)}, immediately, for all partitions.`,
    }
  }
  const list = type === 'boolean' ? ['true', 'false'] : choices
  return (
    <Action
      previewKey={JSON.stringify(request)}
      preview={preview}
      cliArgs={['topic', 'alter', [topic], ...(isUnset ? ['--unset', name] : ['--config', `${name}=${newValue}`])]}
      submitLabel="Change setting"
      onSubmit={() => callApi('changeTopicSettings', { topic }, request)}
    >
      <div class="form">
        <Field
          label="Value"
          value={inputText}
          onInput={setInputText}
          hint={`${text} Allowed: ${allowed}.`}
          {...(list.length === 0 ? {} : { options: list })}
        />
      </div>
      {source === 'topic' && (
        <Checkbox
          label={`Back to ${displayValue(inherited)}, the broker default`}
          isChecked={isUnset}
          onChange={setIsUnset}
        />
      )}
    </Action>
  )
}

export function openChangeReplicationFactor(topic: Topic): void {
  openDialog(`Change the replication factor of ${topic.name}`, () => <ChangeReplicationFactor topic={topic} />)
}

function ChangeReplicationFactor({ topic }: { readonly topic: Topic }) {
  const { name } = topic
  const [factor, setFactor] = useState(String(topic.replicationFactorMax))
  const request = { replicationFactor: Number(factor) }
  const preview = async (): Promise<Preview> => {
    const { moves } = await callApi('changeReplicationFactor', { topic: name, dryRun: true }, request)
    if (moves.length === 0) return { text: 'No change.', isSubmitDisabled: true }
    const text = `Changes the replicas of ${counted(moves.length, 'partition')} while the topic stays online.`
    if (request.replicationFactor >= FAULT_TOLERANT_FACTOR_MIN) return { text }
    return { text: `${text} One broker failure then makes a partition unavailable.`, tone: 'warn' }
  }
  return (
    <Action
      previewKey={factor}
      preview={preview}
      cliArgs={['topic', 'alter', [name], '--replication-factor', factor]}
      submitLabel="Change replication factor"
      onSubmit={() => callApi('changeReplicationFactor', { topic: name }, request)}
    >
      <div class="form">
        <Field label="Replicas" type="number" value={factor} onInput={setFactor} hint={`Now ${replicasText(topic)}.`} />
      </div>
    </Action>
  )
}
