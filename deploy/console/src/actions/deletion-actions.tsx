/** Dialogs that delete, undelete and purge topics. */
import type { DeletedTopic, Topic } from '@stratalog/proto/http-api'
import { useState } from 'preact/hooks'
import { callApi } from '../api/client.ts'
import { bytesText, counted, perSecond } from '../format/numbers.ts'
import { navigate, pageUrl, topicPageUrl } from '../frame/router.ts'
import { Time } from '../parts/basics.tsx'
import { Checkbox } from '../parts/controls.tsx'
import { openAction, openConfirmation, type Preview, useField } from './action.tsx'

export function openDeleteTopic({ name, topicId }: Topic): void {
  openAction(`Delete ${name}`, () => {
    const [permanent, setPermanent] = useState(false)
    const parameters = { topic: name, topicId, permanent }
    const preview = async (): Promise<Preview> => {
      const { logBytes, remoteBytes, recordsInPerSecond, groups, expiresAtMs } = await callApi('deleteTopic', {
        ...parameters,
        dryRun: true,
      })
      const size = deletedText(logBytes, remoteBytes)
      return {
        text:
          expiresAtMs === null ? (
            `Deletes ${size}. This cannot be undone.`
          ) : (
            <>
              Deletes {size}. It can be undeleted until <Time atMs={expiresAtMs} />, unless disk space runs low.
            </>
          ),
        tone: expiresAtMs === null ? 'bad' : 'warn',
        confirm: name,
        details: (
          <p>
            {producersText(recordsInPerSecond)}{' '}
            {groups.length > 0 && `${counted(groups.length, 'group reads', 'groups read')} it: ${groups.join(', ')}.`}
          </p>
        ),
      }
    }
    return {
      preview,
      cliArgs: ['topic', 'delete', [name], permanent && '--permanent'],
      submitLabel: 'Delete topic',
      onSubmit: async () => {
        await callApi('deleteTopic', parameters)
        navigate(pageUrl(['topics']))
      },
      options: <Checkbox label="Delete permanently" isChecked={permanent} onChange={setPermanent} />,
    }
  })
}

function deletedText(logBytes: number | null, remoteBytes: number | undefined): string {
  if (logBytes === null) return 'all its records'
  if (remoteBytes === undefined) return `all ${bytesText(logBytes)} of records`
  return `all its records: ${bytesText(logBytes)} on disk and ${bytesText(remoteBytes)} in the bucket`
}

function producersText(recordsInPerSecond: number | null): string {
  if (recordsInPerSecond === null) return 'Its write rate is unknown.'
  return recordsInPerSecond === 0
    ? 'No records were written in the last few seconds.'
    : `Producers still write ${perSecond(recordsInPerSecond).text} records/s.`
}

export function openUndeleteTopic({ name, topicId, lostBrokerIds }: DeletedTopic): void {
  openAction(`Undelete ${name}`, () => {
    const [newName, newNameField] = useField('Name', name)
    const parameters = { topic: name, topicId, newName }
    const preview = async (): Promise<Preview> => {
      await callApi('undeleteTopic', { ...parameters, dryRun: true })
      const rebuild =
        lostBrokerIds.length === 0 ? '' : ` The replicas on broker ${lostBrokerIds.join(' and ')} are rebuilt.`
      return { text: `Restores its records, settings and group offsets.${rebuild}` }
    }
    return {
      preview,
      cliArgs: ['topic', 'undelete', [name], '--id', topicId, ...(newName === name ? [] : ['--as', newName])],
      submitLabel: 'Undelete',
      onSubmit: async () => {
        await callApi('undeleteTopic', parameters)
        navigate(topicPageUrl(newName))
      },
      fields: newNameField,
    }
  })
}

export function openPurgeTopic({ name, topicId }: DeletedTopic): void {
  openConfirmation(`Purge ${name}`, {
    async preview() {
      await callApi('purgeTopic', { topic: name, topicId, dryRun: true })
      return { text: 'Removes the files of the deleted topic. This cannot be undone.', tone: 'bad', confirm: name }
    },
    cliArgs: ['topic', 'purge', [name], '--id', topicId],
    submitLabel: 'Purge',
    onSubmit: () => callApi('purgeTopic', { topic: name, topicId }),
  })
}
