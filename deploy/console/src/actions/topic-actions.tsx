/** Dialogs that create, change and delete topics. */
import type { Setting, Topic } from '@stratalog/proto/http-api'
import { useState } from 'preact/hooks'
import { callApi } from '../api/client.ts'
import { bytesText, counted, integerText, perSecond } from '../format/numbers.ts'
import { formatWithUnit, toBaseUnit } from '../format/setting-values.ts'
import { openDialog } from '../frame/dialog.tsx'
import { navigate, pageUrl, topicPageUrl } from '../frame/router.ts'
import { Action, Field, type Preview } from './action.tsx'

const DEFAULT_PARTITIONS = '3'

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
        ...['topic', 'create', name, '--partitions', partitions],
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
      cliArgs={['topic', 'add-partitions', name, '--partitions', total]}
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

function ChangeSetting({ topic, setting }: { readonly topic: string; readonly setting: Setting }) {
  const { name, value, inherited, unit, type, choices, text, allowed, source } = setting
  const displayValue = (each: string): string => formatWithUnit(each, unit) ?? (each || 'empty')
  const [inputText, setInputText] = useState(formatWithUnit(value, unit) ?? value)
  const [isUnset, setIsUnset] = useState(false)
  const newValue = toBaseUnit(inputText, unit)
  const request = isUnset ? { unset: [name] } : { set: { [name]: newValue } }
  const preview = async (): Promise<Preview> => {
    const { deletedBytes } = await callApi('changeTopicSettings', { topic, dryRun: true }, request)
    const effectiveValue = isUnset ? inherited : newValue
    if (effectiveValue === value && !isUnset) return { text: 'No change.', isSubmitDisabled: true }
    if (deletedBytes !== null && deletedBytes > 0) {
      return {
        text: `Deletes about ${bytesText(deletedBytes)} of records in all replicas together. This cannot be undone.`,
        tone: 'bad',
        confirm: topic,
      }
    }
    return {
      text: `Changes from ${displayValue(value)} to ${displayValue(effectiveValue)}, immediately, for all partitions.`,
    }
  }
  const list = type === 'boolean' ? ['true', 'false'] : choices
  return (
    <Action
      previewKey={JSON.stringify(request)}
      preview={preview}
      cliArgs={['topic', 'alter', topic, ...(isUnset ? ['--unset', name] : ['--config', `${name}=${newValue}`])]}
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
        <label class="option">
          <input type="checkbox" checked={isUnset} onChange={(event) => setIsUnset(event.currentTarget.checked)} /> Back
          to {displayValue(inherited)}, the broker default
        </label>
      )}
    </Action>
  )
}

function producersText(recordsInPerSecond: number | null): string {
  if (recordsInPerSecond === null) return 'Its write rate is unknown.'
  return recordsInPerSecond === 0
    ? 'No records were written in the last few seconds.'
    : `Producers still write ${perSecond(recordsInPerSecond).text} records/s.`
}

export function openDeleteTopic(topic: Topic): void {
  openDialog(`Delete ${topic.name}`, () => <DeleteTopic topic={topic} />)
}

function DeleteTopic({ topic: { name, topicId } }: { readonly topic: Topic }) {
  const preview = async (): Promise<Preview> => {
    const { logBytes, recordsInPerSecond, groups } = await callApi('deleteTopic', {
      topic: name,
      topicId,
      dryRun: true,
    })
    const size = logBytes === null ? 'all its records' : `all ${bytesText(logBytes)} of records`
    return {
      text: `Deletes ${size}. This cannot be undone.`,
      tone: 'bad',
      confirm: name,
      details: (
        <p>
          {producersText(recordsInPerSecond)}{' '}
          {groups.length > 0 &&
            `${integerText(groups.length)} ${groups.length === 1 ? 'group reads' : 'groups read'} it: ${groups.join(', ')}.`}
        </p>
      ),
    }
  }
  return (
    <Action
      previewKey=""
      preview={preview}
      cliArgs={['topic', 'delete', name]}
      submitLabel="Delete topic"
      onSubmit={async () => {
        await callApi('deleteTopic', { topic: name, topicId })
        navigate(pageUrl(['topics']))
      }}
    />
  )
}
