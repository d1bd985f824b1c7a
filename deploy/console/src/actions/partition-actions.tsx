/** Dialogs that move partitions and their leadership, and delete their oldest records. */
import type { PartitionDetails } from '@stratalog/proto/http-api'
import { useMemo, useRef } from 'preact/hooks'
import { callApi } from '../api/client.ts'
import { useCluster } from '../api/cluster.ts'
import { bytesText, counted, integerOrUnknown, integerText } from '../format/numbers.ts'
import { type ActionProps, idlePreview, invalidInputPreview, openAction, type Preview, useField } from './action.tsx'
import { replicasPreview } from './topic-actions.tsx'

export interface PartitionProps {
  readonly topic: string
  readonly details: PartitionDetails
}

const FORMS = { 'Transfer leadership': useTransfer, 'Move replicas': useMove, 'Delete records': useDeleteRecords }

export function openPartitionAction(action: keyof typeof FORMS, props: PartitionProps): void {
  openAction(`${action} of ${props.topic}, partition ${props.details.partition}`, () => FORMS[action](props))
}

function useTransfer({ topic, details: { partition, replicas, leaderId } }: PartitionProps): ActionProps {
  const drainedIds = useCluster().data.value?.brokers.flatMap(({ brokerId, isDrained }) => (isDrained ? brokerId : []))
  const followers = replicas.filter(({ role, brokerId }) => role === 'voter' && !drainedIds?.includes(brokerId))
  const [chosen, chosenField] = useField(
    'To broker',
    String((followers.find(({ isCaughtUp }) => isCaughtUp) ?? followers[0])?.brokerId ?? ''),
    { options: followers.map((each) => String(each.brokerId)), hint: `Now broker ${leaderId ?? 'none'}.` },
  )
  const brokerId = Number(chosen)
  const replica = followers.find((each) => each.brokerId === brokerId)
  const preview = async (): Promise<Preview> =>
    replica?.isCaughtUp
      ? { text: `Broker ${brokerId} is in sync and takes over without interruption for clients.` }
      : { text: 'Only a broker that is in sync and not drained can lead.', tone: 'bad', isSubmitDisabled: true }
  return {
    preview,
    cliArgs: ['partition', 'transfer-leader', [topic, partition], '--to', chosen],
    submitLabel: 'Transfer',
    onSubmit: () => callApi('transferLeadership', { topic, partition }, { brokerId }),
    fields: chosenField,
  }
}

function useMove({ topic, details: { partition, replicas, logBytes, tiers } }: PartitionProps): ActionProps {
  const current = replicas.map(({ brokerId }) => brokerId)
  const [brokerIdsText, brokerIdsField] = useField('To brokers', current.join(','), {
    hint: 'The preferred leader comes first.',
  })
  const ids = (brokerIdsText.match(/[^\s,]+/g) ?? []).map(Number)
  const preview = async (): Promise<Preview> => {
    if (!ids.every(Number.isInteger)) return invalidInputPreview('Enter the ids of brokers, such as 1,2,3.')
    await callApi('movePartition', { topic, partition, dryRun: true }, { replicas: ids })
    const { brokers } = await callApi('describeCluster', {})
    const down = brokers.find(({ brokerId, state }) => ids.includes(brokerId) && state === 'unreachable')
    const wait = down === undefined ? '' : ` Broker ${down.brokerId} is unreachable, and the move waits for it.`
    const previewOf = (text: string): Preview =>
      replicasPreview(text + wait, current.length, ids.length, `${topic}-${partition}`)
    const addedBrokerIds = ids.filter((id) => !current.includes(id))
    if (addedBrokerIds.length === 0) return previewOf('Copies nothing.')
    const size = logBytes === null ? 'The log' : bytesText(logBytes * addedBrokerIds.length)
    const atMost = tiers !== undefined && logBytes !== null ? 'At most ' : ''
    return previewOf(
      `${atMost}${size} is copied to broker ${addedBrokerIds.join(' and ')}. Old replicas are removed last.`,
    )
  }
  return {
    preview,
    cliArgs: ['partition', 'move', [topic, partition], '--to', ids.join(',')],
    submitLabel: 'Move replicas',
    onSubmit: () => callApi('movePartition', { topic, partition }, { replicas: ids }),
    fields: brokerIdsField,
  }
}

function useDeleteRecords({
  topic,
  details: { partition, logStartOffset, endOffset, tiers },
}: PartitionProps): ActionProps {
  const [before, beforeField] = useField('All before offset', String(logStartOffset ?? 0), {
    hint: `The log has offsets ${integerOrUnknown(logStartOffset)} to ${integerOrUnknown(endOffset && endOffset - 1)}. For all of them: end`,
  })
  // The first preview fixes the topic and the meaning of `end`, so that no more is deleted than it has shown.
  const identity = useRef<string | undefined>(undefined)
  const parameters = useMemo(() => ({ topic, partition, before: before.replaceAll(',', '').trim() }), [before])
  const preview = async (): Promise<Preview> => {
    identity.current ??= (await callApi('describeTopic', { topic })).topicId
    const response = await callApi('deleteRecords', { ...parameters, topicId: identity.current, dryRun: true })
    if (parameters.before === 'end') parameters.before = String(response.logStartOffset)
    const count = response.logStartOffset - response.previousLogStartOffset
    if (count <= 0)
      return idlePreview(`Nothing to delete: the log starts at ${integerText(response.previousLogStartOffset)}.`)
    const places = tiers === undefined ? 'all replicas' : 'all replicas and the bucket'
    const text = `Deletes ${counted(count, 'offset')} from ${integerText(response.previousLogStartOffset)} on, from ${places}. This cannot be undone.`
    return { text, tone: 'bad', confirm: `${topic}-${partition}` }
  }
  return {
    previewKey: before,
    preview,
    cliArgs: ['topic', 'delete-records', [topic], '--partition', partition, '--before', parameters.before],
    submitLabel: 'Delete records',
    onSubmit: () => callApi('deleteRecords', { ...parameters, topicId: identity.current! }),
    fields: beforeField,
  }
}
